/** Forced updates that read, and forced tables, in a cluster (rules N10, N11). */

import { expect } from 'chai';
import type { WorldInit } from '../../../lab/sim/world.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { library } from '../../engine/recorded/library-service.js';
import { expectRest } from '../crowd.js';
import { World } from '../world.js';

const input = inputOfService(library);
const ANN = { id: 'a', email: 'ann@example.org' };

const without = <Of extends object>(of: Of, ...names: string[]) =>
  Object.fromEntries(Object.entries(of).filter(([name]) => !names.includes(name))) as Of;

/** The library before its tables were forced. */
function withoutRules(): Service {
  const tables = Object.entries(input.tables as TableDefinitions).map(
    ([name, table]) => [name, without(table, 'ordering', 'unique')] as const,
  );
  return defineService({ ...input, tables: Object.fromEntries(tables) });
}

describe('a transaction', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  async function begin(init: Partial<WorldInit> = {}, prepare = () => {}): Promise<void> {
    world = new World({
      seed: 1,
      service: library,
      replicas: 3,
      frontends: 2,
      trace: false,
      ...init,
    });
    prepare();
    await world.start();
    await world.run(3000);
  }

  async function restart(names: string, service: Service = library): Promise<void> {
    for (const name of names.split(' ')) {
      const host = name.startsWith('rm') ? world.replica(name) : world.frontend(name);
      await world.until(host.shutDown());
      host.service = service;
      await world.until(host.start());
      await world.run(3000);
    }
  }

  const connect = (frontend = 'fe-1') => world.client([frontend], { user: 'ann' });
  const outcomeOf = (call: Promise<unknown>) => world.until(call.catch((error: unknown) => error));
  const call = async (operation: string, args = {}) =>
    outcomeOf((await connect()).update(operation, args));
  const rowsOf = async (query: string) =>
    (await world.until((await connect()).query(query, {}))).value;

  it("reads another session's acknowledged price without gossip", async () => {
    await begin({ tuning: { gossip: 'off' } });
    for (let book = 1; book <= 9; book++) {
      await call('price', { book, cents: 10 * book });
      expect(await call('lend', { book })).to.deep.include({
        result: { cents: 10 * book, receipt: book },
      });
    }
  });

  it('wins over a write that is later than its call', async () => {
    await begin();
    const client = await connect();
    const early = await world.until(client.prepare('double', {}));
    await world.run(1000);
    await call('price', { book: 1, cents: 5 });
    expect(await outcomeOf(client.send(early))).to.include({ result: 10 });
    await expectRest(world, 20_000);
    expect(await rowsOf('books')).to.deep.equal([{ book: 1, cents: 10 }]);
  });

  it('depends on all that the primary has executed', async () => {
    await begin();
    await call('price', { book: 1, cents: 5 });
    await expectRest(world, 20_000);
    const { timestamp } = await world.until(
      (await connect()).update('register', { members: [ANN] }),
    );
    expect(JSON.stringify(timestamp)).to.include('rm-');
  });

  it('names the columns of a duplicate, also in a retry after all replicas have restarted', async () => {
    await begin({ snapshotEvery: 1 });
    expect(await call('register', { members: [ANN] })).to.include({ result: null });
    const client = await connect();
    const twin = await world.until(client.prepare('register', { members: [{ ...ANN, id: 'b' }] }));
    const refusal = {
      ...{ code: 'REFUSED', message: 'another row of members has the same email' },
      issues: [{ path: ['email'], message: 'is already taken' }],
    };
    expect(await outcomeOf(client.send(twin))).to.deep.include(refusal);
    await restart('rm-1 rm-2 rm-3');
    expect(await outcomeOf((await connect('fe-2')).send(twin))).to.deep.include(refusal);
  });

  it('is the remedy for a causal update that reads, or that writes a forced table', async () => {
    await begin();
    for (const operation of ['peek', 'sneak'])
      expect(await call(operation))
        .to.have.property('message')
        .that.includes("`ordering: 'forced'`");
  });

  it('leaves the duplicates of an earlier build to status, until they are repaired', async () => {
    const duplicates = async () =>
      (await world.until((await connect()).status())).members[0]?.duplicates;
    await begin({ service: withoutRules() });
    await call('register', { members: [ANN, { ...ANN, id: 'b' }] });
    await restart('rm-1 rm-2 rm-3 fe-1');
    expect(await duplicates()).to.deep.equal([{ table: 'members', columns: ['email'], values: 1 }]);
    await call('register', { members: [{ id: 'b', email: null }] });
    await world.run(3000);
    expect(await duplicates()).to.deep.equal([]);
  });
});
