/** In a service of release 0.6.0, no column accepts copies. Its log shows everybody a file's reference, but never the bytes. */

import { join } from 'node:path';
import { expect } from 'chai';
import { z } from 'zod';
import { until } from '../../lab/processes/until.js';
import { onDevice } from '../../src/device-node.js';
import { defineService, describeFile, downloadFile, file, uploadFile } from '../../src/index.js';
import { addFile, keepFile, openStore, watchFile, withFiles } from '../../src/offline-node.js';
import { urlOf, userAt } from './either-store.js';
import {
  ANN,
  cleanUp,
  closedLater,
  expectSame,
  newFolder,
  photo,
  relayTo,
  start,
} from './support.js';

const key = { team: z.string(), id: z.string() };
const columns = { image: file({ maxBytes: 1e6 }) };
const args = z.object({ ...key, ...columns, to: z.string().default('') });

const service = defineService({
  name: 'photos',
  tables: {
    photos: { key, columns: { image: columns.image.nullable() } },
    log: { key, columns },
    posts: { key, columns: { image: file({ maxBytes: 1e6, acceptsCopies: true }) } },
  },
  scopes: {
    ofTeam: {
      by: ['team'],
      tables: ['photos', 'log', 'posts'],
      queries: [],
      allow: (_db, { team }, { user }) => team.split('+').includes(user),
    },
  },
  queries: {},
  updates: {
    copyBeside: {
      ordering: 'causal',
      args: args.extend({ removes: z.boolean() }),
      apply(db, { team, id, image, to, removes }) {
        db.put('photos', { team: to, id, image });
        if (removes) db.remove('photos', { team, id: 'other' });
        else db.put('photos', { team, id: 'other', image: null });
      },
    },
    write: {
      ordering: 'causal',
      args: args.extend({ table: z.enum(['photos', 'log', 'posts']), removes: z.boolean() }),
      apply(db, { team, id, image, to, table, removes }) {
        if (removes) db.remove('photos', { team, id });
        db.put(table, { team: to, id, image });
      },
    },
  },
});

async function withPhoto() {
  const { url, ann } = await start({ replicas: 1, service });
  const blob = photo(99);
  const row = { team: 'ann', id: 'a', image: await describeFile(blob) };
  await ann.update('write', { ...row, table: 'photos', to: 'ann', removes: false });
  await uploadFile(ann, blob, ...ANN);
  return { url, ann, blob, row, shared: urlOf(url, row.image.hash, 'ann+eve', 'eve') };
}

const WRITES = [
  ['a copy within the table', 'photos', false, false],
  ['a copy into a log', 'log', false, false],
  ["a removal's entry in a log", 'log', true, false],
  ['a moved row', 'photos', true, true],
  ['a copy into a column that accepts copies', 'posts', false, true],
  ['a move into a column that accepts copies', 'posts', true, true],
] as const;

describe('a reference in another scope', function () {
  this.timeout(60_000);
  afterEach(cleanUp);

  for (const [title, table, removes, follows] of WRITES)
    it(`${follows ? 'brings its bytes' : 'opens nothing'} after ${title}`, async () => {
      const { url, blob, row, shared } = await withPhoto();
      const relay = await relayTo(url);
      const options = { storage: join(newFolder(), 'ann'), user: 'ann', files: withFiles() };
      const store = closedLater(
        await openStore(relay.url, { ...options, device: onDevice(service) }),
      );
      await keepFile(store, row.image, ...ANN);
      relay.set(false);
      const id = await store.update('write', { ...row, table, removes, to: 'ann+eve' });
      expect(store.status.get().files?.unsent).to.have.length(follows ? 1 : 0);
      relay.set(true);
      expect(await store.outcome(id)).to.include({ outcome: 'done' });
      const response = await fetch(shared);
      if (follows) await expectSame(response, blob);
      else expect(response.status).to.equal(503);
    });

  for (const isUploaded of [false, true])
    it(`stays unsent if its ${isUploaded ? 'uploaded' : 'unsent'} file has left the old scope, until it is added again`, async () => {
      const { url, blob: uploaded } = await withPhoto();
      const blob = isUploaded ? uploaded : photo(99);
      const relay = await relayTo(url);
      const options = { storage: join(newFolder(), 'ann'), user: 'ann', files: withFiles() };
      const first = closedLater(await openStore(relay.url, options));
      const row = { team: 'ann', id: isUploaded ? 'a' : 'b', image: await describeFile(blob) };
      if (isUploaded) await keepFile(first, row.image, ...ANN);
      relay.set(false);
      if (!isUploaded) {
        await addFile(first, blob, ...ANN);
        await first.update('write', { ...row, table: 'photos', removes: false, to: 'ann' });
      }
      await first.update('write', { ...row, table: 'log', removes: true, to: 'ann+eve' });
      relay.set(true);
      await until('the report', async () => first.status.get().error?.code === 'REFUSED');
      await first.close();

      const store = closedLater(await openStore(relay.url, options));
      const target = ['ofTeam', { team: 'ann+eve' }] as const;
      const shown = watchFile(store, row.image, ...target);
      closedLater({ close: shown.subscribe(() => {}) });
      await until('the state unsent', async () => shown.get().state === 'unsent');
      expect(store.status.get().files?.unsent[0]?.error?.message).to.match(
        /"ann\+eve".*acceptsCopies/,
      );
      const shared = urlOf(url, row.image.hash, 'ann+eve', 'eve');
      expect((await fetch(shared)).status).to.equal(503);

      await addFile(store, blob, ...target);
      await until('the upload', async () => store.status.get().files?.unsent.length === 0);
      await expectSame(await fetch(shared), blob);
      expect(shown.get().error).to.equal(null);
    });

  it('gets its bytes by an upload to that scope', async () => {
    const { ann, blob, row, shared } = await withPhoto();
    await ann.update('write', { ...row, table: 'log', removes: false, to: 'ann+eve' });
    await uploadFile(ann, blob, 'ofTeam', { team: 'ann+eve' });
    await expectSame(await fetch(shared), blob);
  });

  it('brings its bytes if a colleague has moved the same row first', async () => {
    const { url, ann, blob, row } = await withPhoto();
    for (const to of ['ann+bob', 'ann+eve'])
      await ann.update('write', { ...row, table: 'photos', removes: true, to });
    const eve = await userAt(url, 'eve');
    await expectSame(await downloadFile(eve, row.image, 'ofTeam', { team: 'ann+eve' }), blob);
  });

  for (const removes of [false, true])
    it(`opens nothing if its update also ${removes ? 'removes' : 'writes'} an empty row beside the original`, async () => {
      const { ann, row, shared } = await withPhoto();
      await ann.update('copyBeside', { ...row, removes, to: 'ann+eve' });
      expect((await fetch(shared)).status).to.equal(503);
    });

  it('opens nothing if its update writes an empty row, and the original has gone', async () => {
    const { ann, row, shared } = await withPhoto();
    await ann.update('write', { ...row, table: 'log', removes: true, to: 'bob' });
    await ann.update('copyBeside', { ...row, removes: false, to: 'ann+eve' });
    expect((await fetch(shared)).status).to.equal(503);
  });

  it("opens nothing if its update also removes another scope's row", async () => {
    const { ann, row, shared } = await withPhoto();
    const other = { ...row, team: 'ann+bob' };
    await ann.update('write', { ...other, table: 'photos', removes: true, to: 'ann+eve' });
    expect((await fetch(shared)).status).to.equal(503);
  });
});
