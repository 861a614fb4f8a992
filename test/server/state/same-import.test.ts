import { expect } from 'chai';
import { z } from 'zod';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { kv } from '../../../src/services/kv/kv.js';
import { compareImport, type Import } from '../../../src/server/shared/initial-hash.js';
import { LifecycleWorld, listing, type Machine } from '../lifecycle/lifecycle-world.js';

describe('an import beside a cluster', () => {
  const VERDICTS = [
    ['a', 'f', 'a+g', 'c', 'same state'],
    ['a', 'f', 'a', 'c', 'same state'],
    ['b', 'f', 'a+f', 'c', 'same files'],
    [null, 'f', 'a+f', 'c', 'same files'],
    ['b', 'g', 'a+f', 'c', 'other'],
    ['b', 'f', 'a+none', 'c', 'other'],
    ['b', 'f', 'a', 'c.restored', 'other'],
    ['b', null, 'a', 'c', 'other'],
    ['b', 'f', 'a', 'c', 'unknown'],
    [null, null, 'a', 'c', 'unknown'],
    [null, 'g', 'a+f', 'c', 'unknown'],
  ] as const;
  for (const [stateHash, filesHash, initialHash, clusterId, verdict] of VERDICTS) {
    it(`state ${stateHash} from files ${filesHash}, for ${clusterId} from ${initialHash}: ${verdict}`, () => {
      expect(compareImport({ stateHash, filesHash }, { initialHash, clusterId })).to.equal(verdict);
    });
  }
});

describe('a replica with --import', () => {
  let world: LifecycleWorld;
  beforeEach(() => {
    world = new LifecycleWorld();
  });
  afterEach(() => world.close());

  const SEEDED = { stateHash: 'then', filesHash: 'files' };
  const LATER = { stateHash: 'now', filesHash: 'files' };
  const ignoring = (lines: readonly string[]) =>
    lines.filter((line) => line.startsWith("keeps the cluster's data"));

  async function founder(imported: Import | string): Promise<Machine> {
    const machine = world.machine('rm-1');
    await world.start(machine, { founds: true }, imported);
    await world.until('rm-1 is a member', () => machine.isMember);
    return machine;
  }

  async function joiner(imported: Import | string): Promise<Machine> {
    const machine = world.machine('rm-2');
    await world.start(machine, {}, imported);
    await world.until('rm-2 is done', () => machine.isMember || machine.halted !== null);
    return machine;
  }

  it('joins and restarts, although its release reads the files differently', async () => {
    await founder(SEEDED);
    const second = await joiner(LATER);
    expect(second.isMember).to.equal(true);
    await world.kill(second);
    await world.start(second, {}, LATER);
    await world.until('rm-2 is back', () => second.isMember);
    expect(ignoring(second.words)).to.have.length(2);
    expect(ignoring(second.warnings)).to.deep.equal([]);
  });

  it('neither joins nor restarts with other files', async () => {
    const first = await founder(SEEDED);
    const other = { stateHash: 'other', filesHash: 'other files' };
    const { halted } = await joiner(other);
    expect(halted).to.include({ code: 'INVALID' });
    expect(halted?.message).to.include(
      'was given the initial state other, the cluster began with then:',
    );
    await world.kill(first);
    const failure = await world.start(first, {}, other).catch(String);
    expect(failure).to.include('began with another initial state (then)');
  });

  it('joins with a warning if an earlier release has founded the cluster', async () => {
    await founder('then');
    const second = await joiner(LATER);
    expect(second.isMember).to.equal(true);
    expect(ignoring(second.warnings)).to.have.length(1);
  });

  /** Forms a cluster of listed members, and returns its flags once rm-3 is dead. */
  async function listedWithoutThird(imported: Import | string, service: Service = kv) {
    const names = ['rm-1', 'rm-2', 'rm-3'];
    const machines = names.map((name) => Object.assign(world.machine(name), { service }));
    for (const machine of machines)
      await world.start(machine, listing(machine.name, names), imported);
    await world.until('the cluster has formed', () =>
      machines.every(({ lifecycle }) => lifecycle?.waitsFor === null),
    );
    await world.passMs(5000);
    for (const machine of machines.slice(2)) await world.kill(machine);
    return listing('rm-3', names);
  }

  it('returns to its listed members with an empty disk', async () => {
    const cluster = await listedWithoutThird(SEEDED);
    const empty = world.machine('rm-3');
    await world.start(empty, cluster, LATER);
    await world.until('rm-3 is ready', () => empty.lifecycle?.waitsFor === null);
    expect(ignoring(empty.words)).to.have.length(1);
  });

  for (const [what, release] of Object.entries({
    'a later service': { version: 2, migrations: { 2: '' } },
    'an edited service': {},
  })) {
    it(`returns without --import too, if ${what} begins with another state`, async () => {
      const service = defineService({
        ...{ name: 'later', ...release },
        ...{ tables: { rows: { key: { id: z.string() } } }, queries: {}, updates: {} },
      });
      const cluster = await listedWithoutThird('then', service);
      const empty = Object.assign(world.machine('rm-3'), { service });
      await world.start(empty, cluster);
      await world.until('rm-3 is ready', () => empty.lifecycle?.waitsFor === null);
      expect(empty.warnings.join()).not.to.include('began with');
    });
  }
});
