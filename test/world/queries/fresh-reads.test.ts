/** Rule A10 in whole clusters: how often a fresh read runs, and how long it takes without its executor. */

import { expect } from 'chai';
import * as z from 'zod';
import { type Tap, TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { Client } from '../../../src/client/api.js';
import { defineService } from '../../../src/engine/service/define.js';
import { Regions } from '../network/regions.js';

let runs = 0;

const service = defineService({
  name: 'rows',
  version: 1,
  schema: { causal: 'CREATE TABLE rows (id TEXT PRIMARY KEY) WITHOUT ROWID' },
  visibleState: ['SELECT * FROM rows ORDER BY id'],
  queries: {
    count: {
      about: 'the rows, plus a number',
      anonymous: true,
      args: z.object({ plus: z.int().default(0) }),
      run(db, { plus }) {
        runs++;
        return Number(db.get('SELECT count(*) AS n FROM rows')?.['n']) + plus;
      },
    },
  },
  updates: {
    add: {
      about: 'adds a row',
      ordering: 'causal',
      logs: 'call',
      anonymous: true,
      args: z.object({}),
      apply: (db, _, { id }) => void db.run('INSERT INTO rows VALUES (?)', [id]),
    },
  },
});

const ONE_SITE = [1, 1, 1];
const THREE_SITES = [1, 1, 2, 2, 3, 3];

const tapping = (prefix: string, tap: Tap): Partial<WorldInit> => ({
  wrapTransport: (host, transport) =>
    host.startsWith(prefix) ? new TappedTransport(transport, tap) : transport,
});

describe('a fresh read in a cluster', function () {
  this.timeout(60_000);
  let world: Regions;
  let reader: Client;
  let writer: Client;

  async function start(layout: readonly number[], init: Partial<WorldInit> = {}): Promise<void> {
    world = new Regions(layout, { service, ...init });
    await world.start();
    await world.run(2000);
    reader = await world.clientIn(1, { consistency: 'fresh' });
    writer = await world.clientIn(world.numbers.length);
    await world.until(writer.update('add', {}));
    await world.run(1000);
    runs = 0;
  }
  afterEach(() => world.close());

  const count = async (): Promise<unknown> => (await world.until(reader.query('count', {}))).value;

  /** Starts 50 different watches, and returns their latest values. */
  async function watchMany(): Promise<unknown[]> {
    const shown: unknown[] = [];
    const follow = async (plus: number): Promise<void> => {
      for await (const { value } of reader.watchQuery('count', { plus }))
        shown[plus] = Number(value) - plus;
    };
    for (let plus = 0; plus < 50; plus++) follow(plus).catch(() => {});
    await world.run(1000);
    return shown;
  }

  for (const layout of [ONE_SITE, [1, 1, 1, 1, 1], [1, 2, 3], THREE_SITES]) {
    it(`runs once at the sites ${layout.join(' ')}`, async () => {
      await start(layout);
      for (let n = 0; n < 10; n++) expect(await count()).to.equal(1);
      await world.run(1000);
      expect(runs).to.equal(10);
    });
  }

  it('runs about once while all sites write', async () => {
    await start(THREE_SITES);
    let acknowledged = 1;
    const stops = [];
    for (const region of world.numbers) {
      const client = await world.clientIn(region);
      stops.push(world.repeat(() => client.update('add', {}).then(() => acknowledged++), 5));
    }
    for (let n = 0; n < 10; n++) {
      const before = acknowledged;
      expect(await count()).to.be.at.least(before);
    }
    await world.until(Promise.all(stops.map((stop) => stop())));
    expect(runs).to.be.within(10, 13);
  });

  for (const layout of [ONE_SITE, THREE_SITES]) {
    it(`serves all watches of a change with one quorum read at the sites ${layout.join(' ')}`, async () => {
      const quorumReads = new Set<number>();
      const onSend: Tap['onSend'] = (messages) => {
        for (const each of messages)
          if (each.kind === 'query' && each.collect) quorumReads.add(each.requestId);
        return true;
      };
      await start(layout, tapping('fe-1', { onSend }));
      const shown = await watchMany();
      quorumReads.clear();
      runs = 0;
      await world.until(writer.update('add', {}));
      await world.run(1000);
      expect(shown).to.deep.equal(Array(50).fill(2));
      expect(quorumReads.size).to.be.within(1, 2);
      expect(runs).to.equal(50 * quorumReads.size);
    });
  }

  it('waits one hedge delay at most, whichever replica is paused', async () => {
    await start(ONE_SITE);
    for (const replica of world.replicas) {
      replica.freeze();
      expect(await world.until(world.timeMs(() => reader.query('count', {})))).to.be.below(220);
      replica.thaw();
      await world.run(1000);
    }
  });

  it('falls back for a watch while the replicas cannot reach each other', async () => {
    await start(ONE_SITE);
    for (const from of world.replicas) {
      for (const to of world.replicas)
        if (from !== to) world.network.cut(from.name, to.name, { breakAfterMs: null });
    }
    await world.until(writer.update('add', {}));
    const watch = reader.watchQuery('count', {}, { consistency: 'auto' });
    const first = () => watch[Symbol.asyncIterator]().next();
    expect(await world.until(world.timeMs(first))).to.be.below(2000);
  });
});
