/** If rows can enter and leave a scope, each row owns its file (rules P1, P3, P8). */

import { expect } from 'chai';
import { z } from 'zod';
import { FILE } from '../../src/base/file-reference.js';
import { inputOfService } from '../../src/engine/service/define.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import {
  type Client,
  defineService,
  describeFile,
  downloadFile,
  file,
  uploadFile,
} from '../../src/index.js';
import { userAt } from './either-store.js';
import { cleanUp, closedLater, expectSame, photo, start } from './support.js';

const [text, int] = [z.string(), z.int()];
const scan = file({ maxBytes: 1e6 });
const allow = (_db: unknown, key: { user: string }, { user }: { user: string }) =>
  key.user === user;

const service = defineService({
  name: 'scans',
  tables: {
    docs: { key: { id: int }, columns: { owner: text, scan } },
    shares: { key: { user: text, doc: int } },
  },
  scopes: {
    mine: {
      by: ['user'],
      tables: [
        'shares',
        'SELECT * FROM docs WHERE owner = :user OR id IN (SELECT doc FROM shares)',
      ],
      queries: [],
      allow,
    },
    since: {
      by: ['user', 'id'],
      tables: ['SELECT * FROM docs WHERE owner > :user AND id >= :id'],
      queries: [],
      allow: (_db, _key, { user }) => user === 'clerk',
    },
  },
  queries: {},
  updates: {
    put: {
      ordering: 'causal',
      args: z.object({ id: int, owner: text, scan, from: int.optional() }),
      apply(db, { from, ...row }) {
        if (from !== undefined) db.remove('docs', { id: from });
        db.put('docs', row);
      },
    },
    share: {
      ordering: 'causal',
      args: z.object({ user: text, doc: int }),
      apply: (db, row) => db.put('shares', row),
    },
  },
});

async function withScan() {
  const { url, ann } = await start({ replicas: 1, service });
  const blob = photo(99);
  const reference = await describeFile(blob);
  // The row leaves her scope before the upload.
  await ann.update('put', { id: 5, owner: 'bob', scan: reference });
  await uploadFile(ann, blob, 'mine', { user: 'ann' });
  const [bob, eve] = [await userAt(url, 'bob'), await userAt(url, 'eve')];
  const expectHeld = async (client: Client, user: string): Promise<void> =>
    expectSame(await downloadFile(client, reference, 'mine', { user }), blob);
  return { url, bob, eve, reference, expectHeld };
}

describe('the file of a selected row', function () {
  this.timeout(60_000);
  afterEach(cleanUp);

  it('opens for the holders of its row, and is neither opened nor hidden by a planted row', async () => {
    const { url, bob, eve, reference, expectHeld } = await withScan();
    await eve.update('put', { id: 1, owner: 'eve', scan: reference });
    await eve.update('share', { user: 'bob', doc: 1 });
    await expectHeld(bob, 'bob');
    for (const user of ['ann', 'eve']) {
      const own = `${url.replace('ws', 'http')}/v1/files/mine/${reference.hash}?user=${user}&args={"user":"${user}"}`;
      expect((await fetch(own)).status, user).to.equal(user === 'ann' ? 404 : 503);
    }
    await bob.update('share', { user: 'eve', doc: 5 });
    await expectHeld(eve, 'eve');
  });

  it("stops a release that would take a table's files from their scope to their rows, or back", async () => {
    const all = { by: [], tables: ['docs'], queries: [], allow: () => true };
    const plain = defineService({ ...inputOfService(service), scopes: { all } });
    for (const [earlier, later, owner] of [
      [plain, service, 'the scope all'],
      [service, plain, 'their rows'],
    ] as const) {
      const db = closedLater(await openSqlDatabase());
      earlier.createTables(db);
      expect(() => later.bringForward(db)).to.throw(`the files of docs are stored under ${owner}`);
    }
  });

  it('follows its row to another key, if the caller has held the row', async () => {
    const { bob, eve, reference, expectHeld } = await withScan();
    await bob.update('put', { id: 6, owner: 'eve', scan: reference, from: 5 });
    await expectHeld(eve, 'eve');
  });

  it('counts as named only for its holders, also in a scope with a range', async () => {
    const { url, bob, eve, reference } = await withScan();
    const clerk = await userAt(url, 'clerk');
    const isNamed = async (client: Client, id: number): Promise<boolean> => {
      const args = {
        unnamedOf: [reference.hash],
        heldIn: [{ scope: 'since', key: { user: 'a', id } }],
      };
      return ((await client.query(FILE.name, args)).value as string[]).length === 0;
    };
    const named = await Promise.all([
      isNamed(bob, 9),
      isNamed(eve, 1),
      isNamed(clerk, 1),
      isNamed(clerk, 9),
    ]);
    expect(named).to.deep.equal([true, false, true, false]);
  });
});
