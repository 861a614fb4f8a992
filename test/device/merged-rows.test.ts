/** An offline edit reaches the row that its user has seen, or is listed (rule N12). */

import { expect } from 'chai';
import { MemoryLogs } from '../../lab/sim/hosts/memory-logs.js';
import { backUp } from '../../lab/sim/scenarios/restore.js';
import { errorOf } from '../offline/scene.js';
import { BOOKMARKS, withPhone } from './bookmarks.js';
import { columnOf, openCounter } from './counter-service.js';
import { recordWarnings, RowScene } from './scene.js';

describe('an edit of a row that the cluster may find in place of creating it', function () {
  this.timeout(60_000);
  recordWarnings();

  for (const [operation, args] of [
    ['save', {}],
    ['save', { isQuiet: true }],
    ['save', { id: 'from the page' }],
    ['saveOnce', { id: 'from the page' }],
  ] as const)
    for (const isKnown of [false, true])
      it(
        `${isKnown ? 'is listed' : 'is sent'} after ${operation} ${JSON.stringify(args)} of a ${isKnown ? 'known' : 'new'} address`,
        withPhone(async (phone, laptop, rows) => {
          if (isKnown) await laptop('save', { url: 'tea' });
          await phone.call(operation, { url: 'tea', ...args });
          const id = phone.value()[0]?.['id'];
          await phone.call('tag', { ids: [id], tag: 'urgent' });
          await phone.call('removeCall', { id });
          await phone.call('remove', { id });
          const failed = (await phone.send()).filter((name) => name !== operation);
          expect(failed).to.deep.equal(isKnown ? ['tag', 'removeCall', 'remove'] : []);
          expect(await rows.query('marks')).to.have.length(isKnown ? 1 : 0);
        }),
      );

  it(
    'is sent if it finds the row itself, or if the key means the same row on each device',
    withPhone(async (phone, laptop, rows) => {
      await laptop('save', { url: 'tea' });
      await laptop('setUp');
      await phone.call('save', { url: 'tea', isQuiet: true });
      await phone.call('save', { url: 'tea', title: 'Second' });
      await phone.call('setUp');
      await phone.call('paintFolder', { name: 'archive' });
      expect(await phone.send()).to.deep.equal([]);
      expect(await columnOf(rows, 'marks', 'title')).to.deep.equal(['Second']);
      expect(await columnOf(rows, 'folders', 'colour')).to.deep.equal(['red', '']);
    }),
  );

  it(
    'is listed if a form has kept the shown key, or if no query is open',
    withPhone(async (phone, laptop, rows) => {
      await laptop('save', { url: 'tea' });
      const id = await phone.call('save', { url: 'tea' });
      phone.tab.crash();
      const reloaded = await openCounter(rows, [], { isOffline: true });
      await reloaded.call('remove', { id });
      expect(await reloaded.send()).to.deep.equal(['remove']);
      await rows.agrees(reloaded.watch('marks'), 'marks');
      await reloaded.call('tag', { ids: [id], tag: 'late' });
      await reloaded.call('star', { id });
      expect(await reloaded.send()).to.deep.equal(['remove', 'tag', 'star']);
    }),
  );
});

describe('an upsert', function () {
  this.timeout(60_000);
  recordWarnings();

  it(
    'changes only the given columns of the row that it finds, and returns its key',
    withPhone(async (_, laptop, rows) => {
      const id = await laptop('upsert', { url: 'tea', title: 'Tea' });
      await laptop('tag', { ids: [id], tag: 'kept' });
      expect(await laptop('upsert', { url: 'tea' })).to.equal(id);
      expect(await laptop('upsert', { url: 'jam' })).not.to.equal(id);
      expect(await columnOf(rows, 'marks', 'title')).to.deep.equal(['', 'Tea']);
      await laptop('upsert', { url: 'tea', title: 'Green' });
      expect(await rows.query('marks')).to.deep.include({
        ws: 'w',
        user: 'ann',
        id,
        url: 'tea',
        title: 'Green',
        tag: 'kept',
      });
    }),
  );

  it(
    'names the mistake in its columns, or in its ordering',
    withPhone(async (_, laptop) => {
      for (const by of [[], ['adress'], ['url', 'url']])
        expect(await errorOf(laptop('upsertBy', { by }))).to.include(
          'needs { by: […] } with some of ws, user, id',
        );
      expect(await errorOf(laptop('upsertCausally', { url: 'tea' }))).to.include(
        "declare `ordering: 'forced'`",
      );
    }),
  );

  it(
    'takes the offline edits to the rows of another device, through a crash',
    withPhone(async (phone, laptop, rows) => {
      const tea = await laptop('upsert', { url: 'tea' });
      for (const url of ['jam', 'nuts']) await laptop('upsert', { url });
      const ids = [
        await phone.call('upsert', { url: 'tea' }),
        await phone.call('upsert', { url: 'new' }),
        'nuts from the page',
      ];
      await phone.call('upsert', { url: 'nuts', id: ids[2] });
      await phone.call('tag', { ids, tag: 'urgent' });
      await phone.call('note', { about: ids[0] });
      await phone.call('remove', { id: await phone.call('upsert', { url: 'jam' }) });
      phone.tab.crash();
      const reloaded = await openCounter(rows, []);
      expect(await reloaded.send()).to.deep.equal([]);
      expect(await columnOf(rows, 'marks', 'url')).to.deep.equal(['new', 'nuts', 'tea']);
      expect(await columnOf(rows, 'marks', 'tag')).to.deep.equal(['urgent', 'urgent', 'urgent']);
      expect(await columnOf(rows, 'notes', 'about')).to.deep.equal([tea]);
    }),
  );

  it(
    'takes the edit of a form that has kept the shown key, but not a key within a text',
    withPhone(async (phone, laptop, rows) => {
      await laptop('upsert', { url: 'tea' });
      const id = await phone.call('upsert', { url: 'tea' });
      await phone.call('removeLink', { link: `/${id}` });
      expect(await phone.send()).to.deep.equal(['removeLink']);
      await rows.agrees(phone.states(), 'marks');
      await phone.call('tag', { ids: [id], tag: 'late' });
      expect(await phone.send()).to.deep.equal(['removeLink']);
      expect(await columnOf(rows, 'marks', 'tag')).to.deep.equal(['late']);
    }),
  );

  it(
    'takes a child along that a page adds before any query is open',
    withPhone(async (phone, laptop, rows) => {
      const real = await laptop('upsert', { url: 'tea' });
      const id = await phone.call('upsert', { url: 'tea' });
      phone.tab.crash();
      const reloaded = await openCounter(rows, [], { isOffline: true });
      await reloaded.call('star', { id });
      expect(await reloaded.send()).to.deep.equal([]);
      expect(await columnOf(rows, 'stars', 'id')).to.deep.equal([real]);
    }),
  );

  it('finds another row after a restore, and so does the retry of its edit', async () => {
    const logs = new MemoryLogs();
    let restored = {};
    await withPhone(async (_, laptop, rows) => {
      const { world } = rows.scene;
      const backup = await backUp(world);
      const ann = await openCounter(rows, ['marks'], { logs });
      await laptop('upsert', { url: 'tea', id: 'lost' });
      await ann.call('tag', { ids: [await ann.call('upsert', { url: 'tea' })], tag: 'urgent' });
      expect(await ann.send()).to.deep.equal([]);
      restored = { ...backup, wallStartMs: world.scheduler.wallMs() + 60_000 };
    })();
    await RowScene.playIn({ ...restored, service: BOOKMARKS, seed: 2 }, async (rows) => {
      await (await rows.scene.client('ann')).update('upsert', { ws: 'w', url: 'tea', id: 'later' });
      const ann = await openCounter(rows, [], { logs });
      ann.tab.goOnline();
      await rows.scene.becomes('the lost updates', () => ann.failed().length === 2);
      for (const { id } of ann.failed())
        await ann.store.outcome((await ann.store.retry(id)) as string);
      expect(ann.failed()).to.deep.equal([]);
      expect(await columnOf(rows, 'marks', 'id')).to.deep.equal(['later']);
    });
  });
});

describe('an edit that could reach the row of another user', function () {
  this.timeout(60_000);
  recordWarnings();

  for (const isTaken of [false, true]) {
    const outcome = isTaken ? 'is listed' : 'is sent';
    it(
      `${outcome} if it finds its row by a predicted number that is ${isTaken ? 'taken' : 'free'}`,
      withPhone(async (phone, _, rows) => {
        if (isTaken) await rows.update('sell');
        await phone.call('sell');
        // This argument equals the number by chance.
        await phone.call('sell', { count: 1 });
        await phone.call('cancel', { number: 1 });
        await phone.call('cancel', { number: 2, isNoted: true });
        expect(await phone.send()).to.deep.equal(isTaken ? ['cancel', 'cancel'] : []);
        expect(await columnOf(rows, 'receipts', 'cents')).to.deep.equal(
          isTaken ? [5, 5, 5] : [0, 5],
        );
        expect(await rows.query('notes')).to.have.length(isTaken ? 0 : 1);
      }),
    );

    it(
      `${outcome} if the check of a causal update finds the name ${isTaken ? 'taken' : 'free'}`,
      withPhone(async (phone, _, rows) => {
        if (isTaken) await rows.update('claim', { name: 'plans' });
        await phone.call('claim', { name: 'plans' });
        await phone.call('paintBoard', { name: 'plans' });
        expect(await phone.send()).to.deep.equal(isTaken ? ['claim', 'paintBoard'] : []);
        expect(await columnOf(rows, 'boards', 'colour')).to.deep.equal([isTaken ? '' : 'red']);
      }),
    );
  }

  it(
    'is listed if no result confirms the number by which it finds its row',
    withPhone(async (phone, _, rows) => {
      await rows.update('sell');
      await phone.call('sell', { isSilent: true });
      await phone.call('cancel', { number: 1 });
      expect(await phone.send()).to.deep.equal(['cancel']);
      expect(phone.failed()[0]?.message).to.include('has not returned the value');
    }),
  );

  it(
    'is listed although the last query of its row has ended minutes ago',
    withPhone(async (_, __, rows) => {
      const ann = await openCounter(rows, [], { logs: new MemoryLogs() });
      ann.tab.goOnline();
      const query = ann.store.query('marks', { ws: 'w' });
      const end = query.subscribe(() => {});
      await rows.scene.becomes('the rows', () => query.get().value !== undefined);
      ann.tab.goOffline();
      await rows.update('sell');
      await ann.call('sell');
      end();
      await rows.scene.world.pause(130_000);
      await ann.call('cancel', { number: 1 });
      expect(await ann.send()).to.deep.equal(['cancel']);
    }),
  );
});
