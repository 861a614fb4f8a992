/** Damage to a store's folder costs only the updates that it hits. They are listed as lost, and never sent in another form. */

import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type Cluster, connect, startCluster } from '../../src/index.js';
import { FOLDER_ROWS, openFolder } from '../../src/offline/storage/folder.js';
import { keyAt } from '../../src/offline/storage/folder-keys.js';
import { entryText } from '../../src/offline/log/format.js';
import { closing } from '../../src/offline/storage/row-platform.js';
import { openStore, type Store, type StoreStatus } from '../../src/offline-node.js';
import { openLevel } from '../../src/platform/journal/level-database.js';
import { badSector, SECTOR_BYTES } from '../platform/files/bad-sector.js';
import { SHOP, type Shop } from './shop.js';

const NOWHERE = 'ws://127.0.0.1:1';

const itemsOf = (updates: readonly { args: object }[]): string[] =>
  updates.map(({ args }) => (args as { item: string }).item);

const countLost = ({ lost }: StoreStatus<Shop>): number =>
  lost.reduce((sum, { count }) => sum + count, 0);

describe('a store whose folder is damaged', () => {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-store-damage-'));
  let cluster: Cluster;
  let storage: string;

  before(async () => (cluster = await startCluster({ service: SHOP, replicas: 1 })));
  beforeEach(() => (storage = mkdtempSync(join(root, 'storage-'))));
  after(async () => {
    await cluster.close();
    rmSync(root, { recursive: true, force: true });
  });

  async function visit(
    work: (store: Store<Shop>) => Promise<unknown> = async () => {},
    isOnline = false,
  ) {
    const store = await openStore<typeof SHOP>(isOnline ? cluster.frontends : NOWHERE, {
      storage,
      user: 'ann',
    });
    return closing(
      store,
      work(store).then(() => store.status.get()),
    );
  }

  const sell = (items: readonly string[]) => async (store: Store<Shop>) => {
    for (const item of items) await store.update('sell', { item });
  };

  const drain = (store: Store<Shop>) =>
    new Promise((resolve) =>
      store.status.subscribe(({ pending }) => pending.length === 0 && resolve(null)),
    );

  const folder = (): string => join(storage, String(readdirSync(storage)[0]));

  const filesLike = (pattern: RegExp): string[] =>
    readdirSync(folder()).flatMap((name) => (pattern.test(name) ? [join(folder(), name)] : []));

  /** Flips a bit in the last occurrence of a text in each file. */
  function flip(text: string): void {
    const files = filesLike(/\.(log|ldb)$/).filter((file) => readFileSync(file).includes(text));
    expect(files, `files with ${text}`).to.not.be.empty;
    for (const file of files) {
      const bytes = readFileSync(file);
      const at = bytes.lastIndexOf(text) + text.length - 1;
      bytes.writeUInt8(bytes.readUInt8(at) ^ 8, at);
      writeFileSync(file, bytes);
    }
  }

  async function sold(items: readonly string[]): Promise<number[]> {
    const client = await connect<typeof SHOP>(cluster.frontends, { user: 'bob' });
    const answers = Promise.all(items.map((item) => client.query('item', { item })));
    return (await closing(client, answers)).map(({ value }) => value.sold);
  }

  it('lists a damaged update as lost, refuses its dependant, and sends the others once', async () => {
    const ids: string[] = [];
    await visit(async (store) => {
      for (const item of ['before', 'EUR 10', 'after'])
        ids.push(await store.update('sell', { item }));
      await store.update('sell', { item: 'dependant' }, { dependsOn: String(ids[1]) });
    });
    await visit();
    flip('EUR 1');
    const status = await visit();
    expect(status.pending.map(({ id }) => id)).to.deep.equal([ids[0], ids[2]]);
    expect(status.lost).to.have.length(1);
    expect(status.lost[0]).to.include({ id: ids[1], count: 1 });
    expect(status.failed.map(({ outcome }) => outcome)).to.deep.equal(['refused']);
    expect(String(status.error)).to.include('damaged disk');
    await visit(drain, true);
    expect(await sold(['before', 'EUR 10', 'EUR 90', 'after', 'dependant'])).to.deep.equal([
      1, 0, 0, 1, 0,
    ]);
    expect((await visit((store) => store.dismiss(String(ids[1])))).error).to.equal(null);
  });

  it('loses at most one update to a flipped bit anywhere, and counts it', async () => {
    const items = ['a', 'b', 'c', 'd'];
    await visit(sell(items.slice(0, 2)));
    await visit(sell(items.slice(2)));
    const pristine = `${storage}-pristine`;
    cpSync(storage, pristine, { recursive: true });
    const losses = new Set<number>();
    for (const file of filesLike(/\.log|\.ldb|MANIFEST|CURRENT|tail/)) {
      const bytes = readFileSync(file);
      for (let at = 4; at < bytes.length; at += 37) {
        const flipped = Buffer.from(bytes);
        flipped.writeUInt8(bytes.readUInt8(at) ^ (1 << (at % 8)), at);
        writeFileSync(file, flipped);
        const status = await visit();
        const [left, what] = [itemsOf(status.pending), `byte ${at} of ${file}`];
        expect(left, what).to.deep.equal(items.filter((item) => left.includes(item)));
        expect([left.length + countLost(status), status.failed], what).to.deep.equal([
          items.length,
          [],
        ]);
        losses.add(countLost(status));
        rmSync(storage, { recursive: true });
        cpSync(pristine, storage, { recursive: true });
      }
    }
    expect([...losses]).to.have.members([0, 1]);
  });

  it('loses only the updates in a bad sector, also at the end of the log', async () => {
    for (const sector of [2, 4]) {
      storage = mkdtempSync(join(root, 'storage-'));
      await visit(sell(Array.from({ length: 85 }, (_, index) => `item ${index}`)));
      const [log = ''] = filesLike(/\.log$/);
      expect(Math.floor(readFileSync(log).length / SECTOR_BYTES)).to.equal(4);
      using _ = await badSector(log, sector * SECTOR_BYTES);
      const status = await visit();
      expect(countLost(status)).to.be.within(1, 22);
      expect(status.pending).to.have.length(85 - countLost(status));
    }
  });

  it('notices a log whose end is gone', async () => {
    await visit(sell(['a', 'b']));
    truncateSync(String(filesLike(/\.log$/)[0]), 0);
    expect(countLost(await visit())).to.equal(2);
  });

  it('reports nothing if a power cut has torn its last write', async () => {
    let tail = Buffer.alloc(0);
    await visit(async (store) => {
      await sell(['stored'])(store);
      tail = readFileSync(join(folder(), 'tail'));
      await Promise.all(['whole', 'torn', 'behind'].map((item) => store.update('sell', { item })));
    });
    writeFileSync(join(folder(), 'tail'), tail);
    flip('torn');
    const status = await visit();
    expect([itemsOf(status.pending), status.error]).to.deep.equal([['stored', 'whole'], null]);
  });

  it('keeps the updates of a damaged summary', async () => {
    await visit(async (store) => {
      await sell(['summarized'])(store);
      await store.erase();
    });
    await visit(sell(['later']));
    flip('summarized');
    const status = await visit();
    expect([itemsOf(status.pending), status.lost, status.failed]).to.deep.equal([
      ['summarized', 'later'],
      [],
      [],
    ]);
  });

  it('sends no update whose withdrawal may be lost', async () => {
    await visit(async (store) => {
      await store.withdraw(await store.update('sell', { item: 'withdrawn' }));
      await sell(['later'])(store);
    });
    flip('"withdraw"');
    const { pending, failed } = await visit();
    expect([itemsOf(pending), itemsOf(failed), failed[0]?.outcome]).to.deep.equal([
      ['later'],
      ['withdrawn'],
      'unknown',
    ]);
  });

  it('calls no update refused whose retry may be lost', async () => {
    await visit(async (store) => {
      const basis = await store.update('sell', { item: 'basis' });
      const id = await store.update('sell', { item: 'retried' }, { dependsOn: basis });
      await store.withdraw(basis);
      await store.close();
      const raw = await openFolder(storage, 'ann');
      await closing(raw, raw.exchange(0, [entryText({ kind: 'retry', id })]));
    });
    flip('"retry"');
    const { failed } = await visit();
    expect([itemsOf(failed), failed[0]?.outcome]).to.deep.equal([['retried'], 'unknown']);
  });

  for (const hit of ['"claim":1', '"report"', '"open"', '"cluster"', '"item":"second']) {
    it(`sends no update twice after the loss of ${hit}`, async () => {
      const items = ['first', 'second', 'third', 'unsent'].map(
        (name) => `${name} ${hit.replaceAll(/\W/g, '')}`,
      );
      await visit(async (store) => {
        for (const item of items.slice(0, 3))
          await store.outcome(await store.update('sell', { item }));
      }, true);
      await visit(sell(items.slice(3)));
      flip(hit);
      const status = await visit(drain, true);
      expect(await sold(items)).to.deep.equal([1, 1, 1, 1]);
      expect(status.lost).to.deep.equal([]);
      expect(status.failed.every(({ outcome }) => outcome === 'unknown')).to.equal(true);
    });
  }

  it('drops a damaged answer in silence', async () => {
    const read = (store: Store<Shop>) => store.query('item', { item: 'cached' });
    await visit(async (store) => {
      await new Promise((resolve) => read(store).subscribe(({ value }) => value && resolve(null)));
    }, true);
    await visit(sell(['kept']));
    flip('sold');
    const status = await visit(async (store) =>
      expect(read(store).get().value).to.equal(undefined),
    );
    expect([itemsOf(status.pending), status.failed, status.error]).to.deep.equal([
      ['kept'],
      [],
      null,
    ]);
  });

  it('takes no changed record for one of an earlier release, even if the checksums of LevelDB hold', async () => {
    await visit(sell(['EUR 10']));
    const level = await openLevel(folder(), false);
    const entry = { kind: 'queue', operation: 'sell', args: { item: 'EUR 90' }, dependsOn: null };
    await closing(level, level.put(keyAt(2), Buffer.from(JSON.stringify([1, entry, 0]))));
    // A compaction would have removed the original too.
    flip('EUR 10');
    const status = await visit();
    expect([status.pending, countLost(status)]).to.deep.equal([[], 1]);
  });

  it('returns no damaged rows', async () => {
    const exchange = async (changes: { key: string; text: string }[] = []) => {
      const texts = await FOLDER_ROWS.openTexts(storage, 'ann');
      const [found] = await closing(
        texts,
        texts.exchange({ changes, reads: [{ prefix: '', hasTexts: true }] }),
      );
      return [...(found ?? [])];
    };
    const rows = [{ key: 'a', text: 'EUR 10' }];
    await exchange(rows);
    expect(await exchange()).to.deep.equal([['a', 'EUR 10']]);
    flip('EUR 1');
    expect(await exchange()).to.deep.equal([]);
    await exchange(rows);
    const level = await openLevel(folder(), false);
    await closing(level, level.put(keyAt(1), Buffer.from('#a\nEUR 90')));
    expect(await exchange()).to.deep.equal([]);
  });
});
