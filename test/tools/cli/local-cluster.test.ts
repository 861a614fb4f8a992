/** Which parts a local cluster has, and how its start gets round what stands in the way. */

import { expect } from 'chai';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import { HearsayError } from '../../../src/base/errors.js';
import { SeededRandom } from '../../../src/base/random.js';
import { commandLineOf } from '../../../src/tools/cluster/child-process.js';
import {
  LocalCluster,
  type LocalClusterOptions,
} from '../../../src/tools/cluster/local-cluster.js';
import { type ClusterPlan, Founding } from '../../../src/tools/cluster/plan.js';
import { type Obstacle, type Runner, StartError } from '../../../src/tools/cluster/runner.js';
import { ProcessSupervisor } from '../../../src/tools/cluster/supervisor.js';
import { retireSurplus } from '../../../src/tools/commands/up.js';
import { firstPortsOf, type PortsWanted } from '../../../src/tools/cli/ports.js';
import { optionsOf } from './command-line.js';
import { FakeParts, settle } from './fake-parts.js';
import { fakeClient, FakeSurroundings } from './fake-surroundings.js';

const founding = new Founding({ clusterId: 'c', founder: 'rm-1', founded: true }, null);

type Init = LocalClusterOptions & ClusterPlan;

const INIT: Init = {
  frontends: 1,
  replicas: ['rm-1', 'rm-2'],
  founding: () => founding,
  service: 'kv',
  data: '/d',
  founderImport: null,
  administrator: 'admin',
  settings: {},
  gossipLog: 'on',
  page: true,
  surplus: [],
  stateBytes: 0,
};

/** Starts a cluster whose runner only records the command lines and the exits that it is asked to await. */
async function recorded(
  change: Partial<Init>,
  world = new FakeSurroundings(),
  events: string[] = [],
) {
  const lines: string[][] = [];
  const runner: Runner = {
    start: async (specs) => void lines.push(...specs.map(commandLineOf)),
    removed: async (name) => void events.push(`${name} ended`),
    stop: async () => {},
  };
  const init = { ...INIT, ...change };
  const { connect, random, scheduler } = world;
  const cluster = new LocalCluster(init, init, {
    connect,
    random,
    scheduler,
    newRunner: () => runner,
    firstPorts: firstPortsOf(world.environment),
    ports: {
      release() {},
      find: async (_host, wanted) =>
        wanted.map(({ from, count }) => Array.from({ length: count }, (_, at) => from + 3 * at)),
    },
  });
  await cluster.start();
  return { cluster, lines };
}

describe('the processes of a local cluster', () => {
  async function parts(change: Partial<Init>, begun: Founding | null = founding) {
    const { lines } = await recorded({ ...change, founding: () => begun });
    return Promise.all(lines.map((line) => optionsOf(line)));
  }

  it('are started with command lines that the program understands', async () => {
    const join = ['127.0.0.1:7200', '127.0.0.1:7203'];
    const logs = { gossipLog: 'on' };
    const cluster = { service: 'kv', clusterId: 'c', members: [], join, discover: null };
    const common = { ...cluster, ...logs, advertise: null, clockOffsetMs: 0 };
    const own = { data: '/d', importFrom: null, gossip: 'on', gossipIntervalMs: 1000 };
    const replica = { ...common, ...own, init: false, replace: true, ownsAll: true };
    const [first, second, frontend] = await parts({});
    expect(first).to.deep.include({ ...replica, name: 'rm-1', listen: '127.0.0.1:7200' });
    expect(second).to.deep.include({ ...replica, name: 'rm-2', listen: '127.0.0.1:7203' });
    expect(frontend).to.deep.include({
      ...common,
      administrator: 'admin',
      settings: {},
      page: true,
      name: 'fe-1',
      listen: '127.0.0.1:7100',
      logDirectory: '/d/log',
    });
  });

  it('listen from HEARSAY_FIRST_PORT, and replicas 100 ports higher', async () => {
    const world = new FakeSurroundings();
    world.environment['HEARSAY_FIRST_PORT'] = '9000';
    const { cluster } = await recorded({ replicas: ['rm-1'] }, world);
    await cluster.addReplica();
    const ports = cluster.processes.map(({ address }) => address.split(':')[1]);
    expect(ports).to.deep.equal(['9100', '9101', '9000']);
  });

  it('have the numbers that they are given', async () => {
    const names = (await parts({ replicas: ['rm-2', 'rm-5'] })).map(({ name }) => name);
    expect(names).to.deep.equal(['rm-2', 'rm-5', 'fe-1']);
  });

  it('found a cluster once, all under its id: later starts of the founder join like any other', async () => {
    const begun = new Founding({ clusterId: 'c', founder: 'rm-1', founded: false }, null);
    const { cluster, lines } = await recorded({ founding: () => begun });
    const [founder = [], other = []] = lines;
    const [founderAgain = []] = cluster.processes.map(commandLineOf);
    const joins = { init: false, clusterId: 'c', replace: true };
    expect(await optionsOf(founder)).to.include({ init: true, clusterId: 'c', replace: false });
    expect(await optionsOf(other)).to.include(joins);
    expect(await optionsOf(founderAgain)).to.include(joins);
  });

  it('go on with the members that --members gave', async () => {
    const members = [
      { name: 'rm-1', address: '127.0.0.1:7200' },
      { name: 'rm-2', address: '127.0.0.1:7203' },
    ];
    for (const command of await parts({}, null)) {
      expect(command).to.deep.include({ members, join: [] });
    }
  });

  it('that keep nothing write no logs, and begin with an import once: who founds has it', async () => {
    const begun = new Founding({ clusterId: 'c', founder: 'rm-1', founded: false }, null);
    const none = { data: null, logDirectory: null, gossipLog: 'off' };
    const told = () => parts({ data: null, founderImport: '/ml', gossipLog: 'off' }, begun);
    const [founder, other, frontend] = await told();
    expect(founder).to.include({ ...none, importFrom: '/ml' });
    expect(other).to.include({ ...none, importFrom: null });
    expect(frontend).to.include({ logDirectory: null });
    expect((await told())[0]).to.include({ ...none, importFrom: null });
  });

  it('are told what front ends are to know, whatever is in it', async () => {
    const settings = { postcodesIo: 'http://h:1/?a=b' };
    const told = { service: 'hungry', administrator: '--the boss', settings };
    const frontend = (await parts(told)).at(-1);
    expect(frontend).to.deep.include(told);
  });
});

describe('starting a local cluster', () => {
  const scheduler = new VirtualScheduler();
  let parts: FakeParts;
  let nextPort: number;
  let said: string[];

  beforeEach(() => {
    parts = new FakeParts();
    nextPort = 9000;
    said = [];
  });

  const find = async (_host: string, wanted: readonly PortsWanted[]) =>
    wanted.map(({ count }) => Array.from({ length: count }, () => nextPort++));

  function makeCluster(change: Partial<Init> = {}): LocalCluster {
    const init = { ...INIT, ...change };
    const { connect, random } = new FakeSurroundings();
    const newRunner = () =>
      new ProcessSupervisor(
        {
          spawnChild: parts.spawnChild,
          checkReadiness: async () => null,
          scheduler,
          say: (line) => said.push(line),
        },
        { restart: true },
      );
    const ports = { ports: { find, release() {} }, firstPorts: firstPortsOf({}) };
    return new LocalCluster(init, init, { connect, random, scheduler, newRunner, ...ports });
  }

  /** The first replica fails to start this many times. */
  function obstruct(kind: Obstacle['kind'], times: number): void {
    let left = times;
    parts.onStart = (process) => {
      if (process.part.name !== 'rm-1' || left === 0) {
        process.observer.onMessage({ kind: 'listening' });
        return;
      }
      left -= 1;
      process.observer.onMessage({ kind: 'cannot-start', obstacle: { kind, message: 'taken' } });
      process.end({ exitStatus: 4, signal: null });
    };
  }

  async function passTime(): Promise<void> {
    for (let i = 0; i < 20; i++) {
      await settle();
      scheduler.runUntil(scheduler.monotonicMs() + 1000);
    }
    await settle();
  }

  it('gives the URLs of the front ends', async () => {
    expect(await makeCluster().start()).to.deep.equal(['ws://127.0.0.1:9000']);
  });

  it('starts the founder of a new cluster alone, until that is noted', async () => {
    const begun = new Founding({ clusterId: 'c', founder: 'rm-1', founded: false }, null);
    const seen: (readonly [string, boolean])[] = [];
    parts.onStart = (process) => {
      seen.push([process.part.name, begun.isDone]);
      process.observer.onMessage({ kind: 'listening' });
    };
    await makeCluster({ founding: () => begun }).start();
    expect(seen).to.deep.equal([
      ['rm-1', false],
      ['rm-2', true],
      ['fe-1', true],
    ]);
  });

  it('founds a cluster of one replica, after which no other has to start', async () => {
    const begun = new Founding({ clusterId: 'c', founder: 'rm-1', founded: false }, null);
    parts.onStart = (process) => process.observer.onMessage({ kind: 'listening' });
    const cluster = makeCluster({ replicas: ['rm-1'], founding: () => begun });
    expect(await cluster.start()).to.deep.equal(['ws://127.0.0.1:9000']);
  });

  it('founds anew on another try where nothing is kept', async () => {
    const begun: Founding[] = [];
    const makeFounding = (): Founding => {
      const next = Founding.ephemeral(new SeededRandom(begun.length));
      begun.push(next);
      return next;
    };
    let left = 1;
    parts.onStart = (process) => {
      if (process.part.name !== 'rm-2' || left === 0) {
        process.observer.onMessage({ kind: 'listening' });
        return;
      }
      left -= 1;
      const obstacle = { kind: 'address-in-use', message: 'taken' } as const;
      process.observer.onMessage({ kind: 'cannot-start', obstacle });
      process.end({ exitStatus: 4, signal: null });
    };
    const started = makeCluster({ data: null, founding: makeFounding }).start();
    await passTime();
    await started;
    expect(begun.map(({ isDone }) => isDone)).to.deep.equal([true, true]);
    const founders = parts.started.filter(({ part }) => part.name === 'rm-1');
    expect(founders).to.have.length(2);
    const announced = said.map((line) => line.replace(/ pid .*:/, ' '));
    expect(announced).to.deep.equal(['rm-1 9004', 'rm-2 9005', 'fe-1 9003']);
  });

  for (const kind of ['address-in-use', 'directory-in-use'] as const) {
    it(`begins again on other ports, with no part left of before: ${kind}`, async () => {
      obstruct(kind, 3);
      const started = makeCluster().start();
      await passTime();
      expect(await started).to.deep.equal(['ws://127.0.0.1:9009']);
      const living = parts.started.slice(-3).map(({ part }) => part.address);
      expect(living).to.deep.equal(['127.0.0.1:9010', '127.0.0.1:9011', '127.0.0.1:9009']);
      for (const process of parts.started.slice(0, -3)) {
        if (process.part.name !== 'rm-1') expect(process.asked).to.deep.equal(['terminate']);
      }
      expect(said.join('\n')).not.to.contain('taken');
    });
  }

  it('gives up on an obstacle that stays, and says which it is', async () => {
    obstruct('directory-in-use', 1000);
    const failed = makeCluster()
      .start()
      .catch((error: unknown) => error);
    await passTime();
    const error = await failed;
    expect(error).to.be.instanceOf(StartError).with.property('exitStatus', 4);
    expect(error).to.have.property('message').that.contains('taken');
    expect(parts.started.filter(({ part }) => part.name === 'rm-1')).to.have.length(16);
  });

  it('does not begin again after it was stopped', async () => {
    obstruct('address-in-use', 1000);
    const cluster = makeCluster();
    const failed = cluster.start().catch((error: unknown) => error);
    await settle();
    await cluster.stop();
    await passTime();
    expect(await failed).to.be.instanceOf(StartError);
    expect(parts.started.filter(({ part }) => part.name === 'rm-1')).to.have.length(1);
  });
});

describe('taking out surplus replicas', () => {
  let world: FakeSurroundings;
  /** What happened, in order. */
  let events: string[];

  beforeEach(() => {
    world = new FakeSurroundings();
    events = [];
  });

  async function run(...surplus: string[]): Promise<void> {
    const { cluster } = await recorded({}, world, events);
    await retireSurplus(cluster, surplus, (line) => events.push(line));
  }

  it('happens one by one, each said and ended before the next', async () => {
    world.client = fakeClient({
      retire: async (name) => {
        events.push(`retire ${name}`);
        return { epoch: 2, message: '' };
      },
      close: async () => void events.push('closed'),
    });
    await run('rm-5', 'rm-4');
    expect(events).to.deep.equal([
      ...['retire rm-5', 'rm-5 ended'],
      ...['retire rm-4', 'rm-4 ended'],
      'closed',
    ]);
  });

  it('stops at one that cannot be taken out, and says why', async () => {
    world.client = fakeClient({
      retire: () => Promise.reject(new HearsayError('TIMEOUT', 'no primary')),
    });
    await run('rm-5', 'rm-4');
    expect(events).to.deep.equal(['could not retire all of rm-5, rm-4: no primary']);
  });

  it('says so when no front end answers', async () => {
    world.client = new HearsayError('UNAVAILABLE', 'nobody is there');
    await run('rm-2');
    expect(events).to.deep.equal(['could not retire all of rm-2: nobody is there']);
  });

  it('connects to nobody where there is nothing to do', async () => {
    await run();
    expect(world.connections).to.deep.equal([]);
  });
});
