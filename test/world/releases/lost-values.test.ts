/** No release loses a value silently: by a conversion, a drop or an earlier build's put (rules N22 to N24). */

import { expect } from 'chai';
import { z } from 'zod';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { between, cut, mend } from '../crowd.js';
import { build, Members } from './two-members.js';

const key = { id: z.int() };
const rowsWith = (columns: Record<string, z.ZodType>): TableDefinitions => ({
  rows: { key, columns },
});

describe('a release that could lose values', function () {
  this.timeout(60_000);
  let members: Members;
  afterEach(() => members.world.close());

  const start = async (name: string, service: ReturnType<typeof build>): Promise<string> => {
    const host = members.world.replica(name);
    host.service = service;
    return members.world.until(host.start()).then(() => '', String);
  };

  describe('by a conversion', () => {
    const TEXT = build(1, rowsWith({ price: z.string() }));
    const SQL = 'ALTER TABLE rows CONVERT price FROM TEXT TO REAL ELSE 0';
    const NUMBER = build(2, rowsWith({ price: z.number() }), SQL);

    for (const stop of ['shutDown', 'crash'] as const)
      it(`is refused after a ${stop}, until the earlier build has corrected the row`, async () => {
        members = await Members.start(TEXT, 1);
        await members.put('rm-1', 'rows', { id: 1, price: '12,50' });
        expect(await members.release('rm-1', NUMBER, stop)).to.include(
          'cannot convert "12,50" of rows.price in the row {"id":1}',
        );
        expect(await start('rm-1', TEXT)).to.equal('');
        await members.put('rm-1', 'rows', { id: 1, price: '12.50' });
        expect(await members.release('rm-1', NUMBER, stop)).to.equal('');
        expect(members.rowsAt('rm-1', 'rows')).to.deep.equal([{ id: 1, price: 12.5 }]);
      });

    it('is refused for a value outside its enum, also if its version is skipped', async () => {
      members = await Members.start(TEXT, 1);
      await members.put('rm-1', 'rows', { id: 1, price: 'Low' });
      const levels = rowsWith({ price: z.enum(['low', 'high']) });
      const using = (expression: string) =>
        build(
          3,
          levels,
          `ALTER TABLE rows CONVERT price FROM TEXT TO TEXT USING ${expression} ELSE 'low'`,
          2,
        );
      expect(await members.release('rm-1', using('trim(price)'))).to.match(
        /a value that its schema rejects, .*if version 2 allows that/,
      );
      expect(await start('rm-1', TEXT)).to.equal('');
      expect(await members.release('rm-1', using('lower(price)'))).to.equal('');
    });

    it('lists no value outside its range that was corrected before a crash', async () => {
      members = await Members.start(TEXT, 1);
      for (const price of ['-1', '1']) await members.put('rm-1', 'rows', { id: 1, price });
      const positive = build(2, rowsWith({ price: z.number().min(0) }), SQL);
      expect(await members.release('rm-1', positive, 'crash')).to.equal('');
      expect(members.rowsAt('rm-1', 'sqlite_schema').map(({ name }) => name)).not.to.include(
        'hearsay_failed_updates',
      );
    });

    it('lists a late value, and strands no member', async () => {
      members = await Members.start(TEXT, 2);
      await members.release('rm-2', NUMBER);
      await members.put('rm-1', 'rows', { id: 1, price: '12,50' });
      for (const name of ['rm-2', 'rm-1'])
        expect(await members.release(name, NUMBER, 'crash')).to.equal('');
      const [listed] = members.rowsAt('rm-2', 'hearsay_failed_updates');
      expect(listed?.['error']).to.match(/discard it: \w+ rows \[1\] \{"price":"12,50"\}$/);
      expect(members.rowsAt('rm-1', 'rows')).to.deep.equal([{ id: 1, price: 0 }]);
    });
  });

  describe('by a drop', () => {
    const [euros, cents] = [z.number().optional(), z.int().optional()];
    const [FIRST, BOTH] = [build(1, rowsWith({ euros })), build(2, rowsWith({ euros, cents }))];
    const LAST = build(3, rowsWith({ cents }), 'ALTER TABLE rows DROP COLUMN euros');

    for (const stop of ['shutDown', 'crash'] as const)
      it(`is refused if all members skip a version after a ${stop}`, async () => {
        members = await Members.start(FIRST, 2);
        await members.put('rm-1', 'rows', { id: 1, euros: 2.5 });
        expect(await members.release('rm-1', LAST, stop)).to.match(
          /^refused: .*up to version 2, .* --drop rows.euros$/,
        );
        expect(await start('rm-1', BOTH)).to.equal('');
        expect(members.rowsAt('rm-1', 'rows')).to.deep.equal([{ id: 1, euros: 2.5, cents: null }]);
      });

    it('is refused if the version before was only refused', async () => {
      members = await Members.start(build(1, rowsWith({ euros, size: z.enum(['s']) })), 1);
      await members.put('rm-1', 'rows', { id: 1, euros: 2.5, size: 's' });
      const refused = build(2, rowsWith({ euros, cents, size: z.enum(['small']) }));
      expect(await members.release('rm-1', refused)).to.include('refused: ');
      const last = build(
        3,
        rowsWith({ cents, size: z.enum(['s']) }),
        'ALTER TABLE rows DROP COLUMN euros',
      );
      expect(await start('rm-1', last)).to.include('--drop rows.euros');
    });

    for (const [sql, name] of [
      ['ALTER TABLE rows DROP COLUMN cents', 'rows.cents'],
      ['DROP TABLE notes', 'notes'],
    ] as const)
      it(`is refused if only an undone release has written ${name}`, async () => {
        const notes = { notes: { key } };
        members = await Members.start(FIRST, 1);
        await members.release('rm-1', build(2, { ...rowsWith({ euros, cents }), ...notes }));
        await members.put('rm-1', 'rows', { id: 1, cents: 250 });
        await members.put('rm-1', 'notes', { id: 1 });
        await members.release('rm-1', FIRST);
        const left =
          name === 'notes' ? rowsWith({ euros, cents }) : { ...rowsWith({ euros }), ...notes };
        expect(await members.release('rm-1', build(3, left, sql))).to.include(`--drop ${name}`);
      });

    it('runs at a member that skips a version, once another member serves with it', async () => {
      members = await Members.start(FIRST, 2);
      await members.put('rm-1', 'rows', { id: 1, euros: 2.5 });
      await members.release('rm-2', BOTH);
      await members.put('rm-2', 'rows', { id: 1, euros: 2.5, cents: 250 });
      for (const name of ['rm-2', 'rm-1']) expect(await members.release(name, LAST)).to.equal('');
      expect(members.rowsAt('rm-1', 'rows')).to.deep.equal([{ id: 1, cents: 250 }]);
    });

    it('is refused at a joiner while no member has run the version before', async () => {
      members = await Members.start(FIRST, 1);
      await members.put('rm-1', 'rows', { id: 1, euros: 2.5 });
      const { world } = members;
      const joiner = Object.assign(world.addReplica(), { service: LAST });
      const refusal = await world.until(joiner.start()).then(() => '', String);
      await world.run(10_000);
      expect([refusal, ...world.halted.splice(0)].join()).to.include('--drop rows.euros');
    });

    it('can follow a version that gives a required column a default, and so stops no earlier build', async () => {
      const columns = { phone: z.string().default('') };
      members = await Members.start(build(1, rowsWith({ phone: z.string() })), 2);
      const unused = build(1, { rows: { key, columns, firstDefaults: { phone: undefined } } });
      expect(await members.release('rm-2', unused)).to.equal('');
      await members.put('rm-2', 'rows', { id: 1 });
      expect(members.rowsAt('rm-1', 'rows')).to.deep.equal([{ id: 1, phone: '' }]);
    });

    it('runs if the column has no values', async () => {
      members = await Members.start(FIRST, 1);
      await members.put('rm-1', 'rows', { id: 1 });
      expect(await members.release('rm-1', LAST)).to.equal('');
    });
  });

  describe("by an earlier build's put", () => {
    const stock = z.int();
    const EARLIER = build(1, rowsWith({ stock }));
    const LATER = build(2, rowsWith({ stock, note: z.string().default('') }));

    it('keeps the new column at a member that was cut off during the release', async () => {
      members = await Members.start(EARLIER, 3);
      const { world } = members;
      const links = between(['rm-1'], ['rm-2', 'rm-3']);
      cut(world, links, null);
      await members.release('rm-3', LATER);
      await members.put('rm-3', 'rows', { id: 1, stock: 1, note: 'nuts' });
      await world.run(60_000);
      await members.put('rm-1', 'rows', { id: 1, stock: 2 });
      mend(world, links);
      await world.run(10_000);
      expect(members.rowsAt('rm-3', 'rows')).to.deep.equal([{ id: 1, stock: 2, note: 'nuts' }]);
    });

    for (const [words, majority] of [
      ['the earlier', EARLIER],
      ['the same', LATER],
    ] as const)
      it(`replaces the unseen row of a cut-off site, if the majority runs ${words} build`, async () => {
        members = await Members.start(majority, 3);
        const { world } = members;
        const links = between(['rm-3'], ['rm-1', 'rm-2']);
        cut(world, links, null);
        await members.release('rm-3', LATER);
        await members.put('rm-3', 'rows', { id: 1, stock: 1, note: 'nuts' });
        await members.put('rm-1', 'rows', { id: 1, stock: 2 });
        mend(world, links);
        await world.run(10_000);
        expect(members.rowsAt('rm-3', 'rows')).to.deep.equal([{ id: 1, stock: 2, note: '' }]);
      });

    for (const operation of ['put', 'force']) {
      it(`keeps the new column during a rollout (${operation})`, async () => {
        members = await Members.start(EARLIER, 3);
        await members.release('rm-3', LATER);
        await members.put('rm-3', 'rows', { id: 1, stock: 1, note: 'nuts' });
        await members.put('rm-1', 'rows', { id: 1, stock: 2 }, operation);
        expect(members.rowsAt('rm-3', 'rows')).to.deep.equal([{ id: 1, stock: 2, note: 'nuts' }]);
      });

      it(`keeps it after a rollback, and the later build's put resets it (${operation})`, async () => {
        members = await Members.start(EARLIER, 1);
        await members.release('rm-1', LATER);
        await members.put('rm-1', 'rows', { id: 1, stock: 1, note: 'nuts' });
        await members.release('rm-1', EARLIER);
        await members.put('rm-1', 'rows', { id: 1, stock: 2 }, operation);
        await members.release('rm-1', LATER);
        expect(members.rowsAt('rm-1', 'rows')).to.deep.equal([{ id: 1, stock: 2, note: 'nuts' }]);
        await members.put('rm-1', 'rows', { id: 1, stock: 3 }, operation);
        expect(members.rowsAt('rm-1', 'rows')).to.deep.equal([{ id: 1, stock: 3, note: '' }]);
      });
    }
  });
});
