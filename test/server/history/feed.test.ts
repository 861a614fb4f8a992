/** The change feed of simulated clusters, in scenes that seeds rarely reach (rule A30). */

import { expect } from 'chai';
import { boards } from '../../../lab/sim/components.js';
import type { Client } from '../../../src/client/api.js';
import type { Change } from '../../../src/wire/history/change.js';
import { between, cut } from '../../world/crowd.js';
import { sessionNumber } from '../../world/raw-frontend.js';
import { inWorlds, type World } from '../../world/world.js';

const HOUR_MS = 3_600_000;

function read(world: World, client: Client, after?: string): Promise<Change[]> {
  const readAll = async (): Promise<Change[]> => {
    const changes: Change[] = [];
    for await (const change of client.changes({ after })) changes.push(change);
    return changes;
  };
  return world.until(readAll());
}

async function write(world: World, client: Client, keys: readonly string[]): Promise<void> {
  for (const key of keys) await world.until(client.update('set', { key, value: 1 }));
}

const keysOf = (changes: readonly Change[]): unknown[] => changes.map(({ args }) => args['key']);

describe('the change feed of a simulated cluster', function () {
  this.timeout(60_000);

  it('holds back a record until a second member has it', () =>
    inWorlds([1], { keepHistoryMs: HOUR_MS }, async (world) => {
      const client = await world.client();
      const lone = await world.rawFrontend('rm-1');
      cut(world, between(['rm-1'], ['rm-2', 'rm-3']), null);
      await world.until(
        lone.update('set', { key: 'lone', value: 1 }, { session: sessionNumber(1) }),
      );
      const next = client.changes({ follow: true }).next();
      expect(await world.until(Promise.race([next, world.pause(3000)]))).to.equal(undefined);
      world.network.mendAll();
      expect((await world.until(next)).value).to.deep.include({ args: { key: 'lone', value: 1 } });
    }));

  it('lists no keys for a forced update that wrote none, although the next update writes a row', () =>
    inWorlds([1], { service: boards, keepHistoryMs: HOUR_MS }, async (world) => {
      const client = await world.client([], { user: 'ann' });
      const writes = [{ method: 'remove', table: 'notes', id: 'a', values: {} }];
      await world.until(
        client.update('pay', { board: 1, tag: 'x', writes: [], isDeclined: false }),
      );
      await world.until(client.update('edit', { board: 1, tag: 'y', writes }));
      expect((await read(world, client)).map(({ keys }) => keys)).to.deep.equal([
        [],
        [
          { table: 'edits', key: { board: 1, tag: 'y' } },
          { table: 'notes', key: { board: 1, list: 'a', id: 'a' } },
        ],
      ]);
    }));

  it('accepts a cursor as a file holds it, with a byte order mark and a line end', () =>
    inWorlds([1], { keepHistoryMs: HOUR_MS }, async (world) => {
      const client = await world.client();
      await write(world, client, ['a', 'b']);
      const [first] = await read(world, client);
      expect(keysOf(await read(world, client, `\ufeff${first?.cursor}\r\n`))).to.deep.equal(['b']);
    }));

  it('fails if its client is closed before the last change, unless it follows', () =>
    inWorlds([1], { keepHistoryMs: HOUR_MS, replicas: 1 }, async (world) => {
      const client = await world.client();
      await write(world, client, ['a']);
      const ends = [false, true].map((follow) => client.changes({ follow }).next().catch(String));
      await world.until(client.close());
      const [finite, following] = await world.until(Promise.all(ends));
      expect(finite).to.match(/the client was closed before the last change/);
      expect(following).to.include({ done: true });
    }));

  it('keeps a cursor valid while all replicas are rebuilt, and stays short through restarts', () =>
    inWorlds([1], { keepHistoryMs: HOUR_MS, snapshotEvery: 2 }, async (world) => {
      const client = await world.client();
      await write(world, client, ['a', 'b', 'c', 'd', 'e']);
      const [first] = await read(world, client);
      for (const [name, from] of [
        ['rm-1', 'rm-2'],
        ['rm-2', 'rm-3'],
        ['rm-3', 'rm-1'],
      ] as const) {
        await world.until(client.rebuild(name, { from }));
        await write(world, client, [name]);
      }
      for (let round = 0; round < 12; round++) {
        const name = `rm-${1 + (round % 3)}`;
        await world.crash(name);
        await world.until(world.startReplica(name));
        await world.run(4000);
        await write(world, client, ['again']);
      }
      const rest = await read(world, client, first?.cursor);
      expect(keysOf(rest)).to.deep.equal([
        'b',
        'c',
        'd',
        'e',
        'rm-1',
        'rm-2',
        'rm-3',
        ...Array<string>(12).fill('again'),
      ]);
      expect(rest.at(-1)?.cursor.length).to.be.below(300);
    }));

  it('keeps the last holder of the history until a new replica has copied it', () =>
    inWorlds([1], { keepHistoryMs: HOUR_MS, snapshotEvery: 2, replicas: 1 }, async (world) => {
      const client = await world.client();
      // Each snapshot closes a segment, and the new replica asks for one segment at a time.
      const keys = Array.from({ length: 400 }, (_, index) => `key ${index}`);
      await write(world, client, keys);
      const [first] = await read(world, client);
      const newcomer = world.addReplica();
      await world.until(newcomer.start());
      await world.until(world.becomes('a second member', 20_000, () => newcomer.isMember));
      expect(newcomer.driver?.report(false)['history']).to.include({ isCopying: true });
      await world.until(client.retire('rm-1'));
      await world.until(world.becomes('rm-1 to exit', 20_000, () => world.replicas.length === 1));
      expect(keysOf(await read(world, client, first?.cursor))).to.deep.equal(keys.slice(1));
    }));

  it('expires an old cursor, but not the cursor of the last update', () =>
    inWorlds([1], { keepHistoryMs: 10_000, replicas: 1 }, async (world) => {
      const client = await world.client();
      await write(world, client, ['a', 'b']);
      const [first, last] = await read(world, client);
      await world.run(15_000);
      expect(await read(world, client)).to.deep.equal([]);
      await write(world, client, ['c']);
      expect(keysOf(await read(world, client, last?.cursor))).to.deep.equal(['c']);
      const error: unknown = await read(world, client, first?.cursor).catch(
        (thrown: unknown) => thrown,
      );
      expect(error).to.have.property('code', 'EXPIRED');
    }));
});
