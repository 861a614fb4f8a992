/** Reading command lines: tables of words, and the command or the message that comes of them. */

import { expect } from 'chai';
import { readValues } from '../../../src/platform/flags/options.js';
import { tableOf } from '../../../src/tools/cli/command.js';
import { defaultsFor, upCommand } from '../../../src/tools/commands/up.js';
import { kv } from '../../../src/services/kv/kv.js';
import { optionsOf } from './command-line.js';

const UP = {
  service: 'movies',
  importFrom: null,
  ephemeral: false,
  administrator: 'admin',
  settings: {},
  withClient: true,
  restart: true,
  gossipLog: 'on',
  page: true,
  slowMs: 0,
  json: false,
  screen: true,
};

/** The cluster that runs on this machine, whichever it is. */
const HERE = {};

const OPERATION = {
  operation: 'average',
  words: [],
  user: '',
  cluster: HERE,
  json: false,
  consistency: 'auto',
  minCopies: 1,
  minZones: 1,
  copies: 2,
};

const PLAIN = 'replica --name rm-1 --listen 127.0.0.1:7200 --service kv';
const REPLICA = `${PLAIN} --members`;
const FRONTEND = 'frontend --name fe-1 --listen 127.0.0.1:7100 --service kv';
const HUNGRY = 'frontend --name fe-1 --listen 127.0.0.1:7100 --service hungry';

/** What a replica is told of its cluster where nothing is said. */
const CLUSTER = {
  members: [],
  join: [],
  discover: null,
  init: false,
  replace: false,
  clusterId: null,
};

const FOUNDED = {
  name: 'rm-1',
  listen: '127.0.0.1:7200',
  advertise: null,
  service: 'kv',
  data: null,
  importFrom: null,
  ...CLUSTER,
  gossip: 'on',
  gossipIntervalMs: 1000,
  logDirectory: null,
  gossipLog: 'on',
  clockOffsetMs: 0,
};

describe('reading a command line', () => {
  const understood: Readonly<Record<string, object>> = {
    up: UP,
    'up --user 42': { ...UP, user: '42' },
    'up 2 4 42': { ...UP, frontends: 2, replicas: 4, userArgument: '42' },
    'up 16 16': { ...UP, frontends: 16, replicas: 16 },
    'up 1 3 anna --service kv': {
      ...UP,
      frontends: 1,
      replicas: 3,
      userArgument: 'anna',
      service: 'kv',
    },
    'up 1 3 anna --service hungry --admin boss --postcodes-io http://h:1 --getthedata=http://h:2': {
      ...UP,
      frontends: 1,
      replicas: 3,
      userArgument: 'anna',
      service: 'hungry',
      administrator: 'boss',
      settings: { postcodesIo: 'http://h:1', getthedata: 'http://h:2' },
    },
    'up --data d 2 --import=m': {
      ...UP,
      frontends: 2,
      data: 'd',
      importFrom: 'm',
    },
    'up --ephemeral --no-client --no-restart --slow 200 --gossip-log off --no-page --json': {
      ...UP,
      ephemeral: true,
      withClient: false,
      restart: false,
      gossipLog: 'off',
      page: false,
      slowMs: 200,
      json: true,
    },
    'query average movieId=1': { ...OPERATION, words: ['movieId=1'] },
    'update add key=a amount=-5 --min-copies 2 --timeout 60000 --user u --json': {
      ...OPERATION,
      operation: 'add',
      words: ['key=a', 'amount=-5'],
      user: 'u',
      json: true,
      consistency: 'auto',
      minCopies: 2,
      timeoutMs: 60_000,
    },
    'query get key=a --consistency fresh --frontend ws://127.0.0.1:7101,[::1]:7102': {
      ...OPERATION,
      operation: 'get',
      words: ['key=a'],
      cluster: { frontends: ['ws://127.0.0.1:7101', 'ws://[::1]:7102'] },
      consistency: 'fresh',
      minCopies: 1,
      minZones: 1,
      copies: 2,
    },
    'query get -- key=--x': { ...OPERATION, operation: 'get', words: ['key=--x'] },
    client: { cluster: HERE, json: false, screen: true },
    'client --user 42 --no-screen': {
      user: '42',
      cluster: HERE,
      json: false,
      screen: false,
    },
    'client 42 --frontend h:1 --json': {
      userArgument: '42',
      cluster: { frontends: ['ws://h:1'] },
      json: true,
      screen: true,
    },
    status: { cluster: HERE, json: false },
    'status rm-2 offline --json': {
      name: 'rm-2',
      value: 'OFFLINE',
      cluster: HERE,
      json: true,
    },
    'status rm-2 random': {
      name: 'rm-2',
      value: 'random',
      cluster: HERE,
      json: false,
    },
    'status --discover dns://h:7100': {
      cluster: { discover: ['dns://h:7100'] },
      json: false,
    },
    'client --discover h:1,h:2': {
      cluster: { discover: ['ws://h:1', 'ws://h:2'] },
      json: false,
      screen: true,
    },
    'retire rm-3': {
      name: 'rm-3',
      force: false,
      cluster: HERE,
      json: false,
    },
    'retire rm-3 --force --json --frontend h:1': {
      name: 'rm-3',
      force: true,
      cluster: { frontends: ['ws://h:1'] },
      json: true,
    },
    'recover --abort plan-1': {
      survivors: [],
      lost: [],
      abort: 'plan-1',
      cluster: HERE,
      json: false,
    },
    'recover --abort plan-1 --survivors rm-1': {
      survivors: ['rm-1'],
      lost: [],
      abort: 'plan-1',
      cluster: HERE,
      json: false,
    },
    'trace --service kv --data d': {
      id: null,
      cluster: { service: 'kv', data: 'd' },
      json: false,
    },
    'log --format shiviz': {
      cluster: HERE,
      format: 'shiviz',
      hosts: [],
      kinds: [],
      id: null,
      sinceAgoMs: null,
      follow: 'on',
    },
    'log --from rm-1,rm-2 --kind gossip,fetch --id V1StGX:7 --since 5m --follow off': {
      cluster: HERE,
      format: 'text',
      hosts: ['rm-1', 'rm-2'],
      kinds: ['gossip', 'fetch'],
      id: 'V1StGX:7',
      sinceAgoMs: 300_000,
      follow: 'off',
    },
    'trace V1StGX:7 --json': {
      id: 'V1StGX:7',
      cluster: HERE,
      json: true,
    },
    'import folder --data d': { folder: 'folder', data: 'd', service: 'movies' },
    [`${REPLICA} rm-1=127.0.0.1:7200,rm-2=h:7201 --data d`]: {
      name: 'rm-1',
      listen: '127.0.0.1:7200',
      advertise: null,
      service: 'kv',
      data: 'd',
      importFrom: null,
      ...CLUSTER,
      members: [
        { name: 'rm-1', address: '127.0.0.1:7200' },
        { name: 'rm-2', address: 'h:7201' },
      ],
      gossip: 'on',
      gossipIntervalMs: 1000,
      logDirectory: null,
      gossipLog: 'on',
      clockOffsetMs: 0,
    },
    [`${REPLICA} rm-1=h:1 --ephemeral --advertise h:1 --gossip off --gossip-interval 50 --log-dir l --import m --clock-offset=-3600000`]:
      {
        name: 'rm-1',
        listen: '127.0.0.1:7200',
        advertise: 'h:1',
        service: 'kv',
        data: null,
        importFrom: 'm',
        ...CLUSTER,
        members: [{ name: 'rm-1', address: 'h:1' }],
        gossip: 'off',
        gossipIntervalMs: 50,
        logDirectory: 'l',
        gossipLog: 'on',
        clockOffsetMs: -3_600_000,
      },
    [`${PLAIN} --ephemeral --init`]: { ...FOUNDED, init: true },
    // Its data, if there are any, say to which cluster it belongs.
    [`${PLAIN} --data d --log-dir l`]: { ...FOUNDED, data: 'd', logDirectory: 'l' },
    [`${PLAIN} --data d --log-dir l --state postgres://u@h/d`]: {
      ...FOUNDED,
      data: 'd',
      logDirectory: 'l',
      state: 'postgres://u@h/d',
    },
    [`${PLAIN} --ephemeral --init --join a:1,b:2 --cluster-id c`]: {
      ...FOUNDED,
      init: true,
      join: ['a:1', 'b:2'],
      clusterId: 'c',
    },
    [`${PLAIN} --ephemeral --join a:1 --replace`]: {
      ...FOUNDED,
      join: ['a:1'],
      replace: true,
    },
    // Members that miss it come by themselves.
    [`${PLAIN} --ephemeral --init --replace`]: { ...FOUNDED, init: true, replace: true },
    [`${PLAIN} --ephemeral --discover etcd://h:2379/movies --init`]: {
      ...FOUNDED,
      init: true,
      discover: 'etcd://h:2379/movies',
    },
    [`${FRONTEND} --join a:1,b:2 --gossip-log off --clock-offset 90 --client-rate 500`]: {
      clientRate: 500,
      name: 'fe-1',
      listen: '127.0.0.1:7100',
      advertise: null,
      service: 'kv',
      members: [],
      join: ['a:1', 'b:2'],
      discover: null,
      clusterId: null,
      administrator: 'admin',
      settings: {},
      logDirectory: null,
      gossipLog: 'off',
      page: true,
      clockOffsetMs: 90,
    },
    [`${HUNGRY} --members rm-1=a:1 --advertise h:9 --admin boss --getthedata http://h:1`]: {
      name: 'fe-1',
      listen: '127.0.0.1:7100',
      service: 'hungry',
      members: [{ name: 'rm-1', address: 'a:1' }],
      join: [],
      discover: null,
      clusterId: null,
      advertise: 'h:9',
      administrator: 'boss',
      settings: { getthedata: 'http://h:1' },
      logDirectory: null,
      gossipLog: 'on',
      page: true,
      clockOffsetMs: 0,
    },
  };
  for (const [line, command] of Object.entries(understood)) {
    it(`understands: ${line}`, async () => {
      expect(await optionsOf(line)).to.deep.include(command);
    });
  }

  it('leaves --quota to a service that has a setting of that name', () => {
    const table = tableOf(upCommand, { ...kv, settings: { quota: { default: '1', about: '' } } });
    const options = readValues(table, new Map([['--quota', ['plenty']]]));
    expect(options).to.deep.include({ settings: { quota: 'plenty' } });
    expect(options).not.to.have.property('quotaBytes');
    const both = readValues(
      table,
      new Map([
        ['--quota', ['plenty']],
        ['--hearsay-quota', ['2MiB']],
      ]),
    );
    expect(both).to.deep.include({ settings: { quota: 'plenty' }, quotaBytes: 2 * 1024 * 1024 });
    expect(table['quotaBytes']?.write(1024)[0]).to.equal('--hearsay-quota');
  });

  it('drops the line end of a value that comes from a file', async () => {
    const words = [...FRONTEND.split(' '), '--join', 'h:1\r', '--token-key', 'c\r\n'];
    const options = await optionsOf(words, { HEARSAY_CLUSTER_KEY: 'a\r' });
    expect(options).to.deep.include({ join: ['h:1'], clusterKey: 'a', tokenKey: 'c' });
  });

  it('takes keys from the environment unless a flag names them', async () => {
    const environment = { HEARSAY_CLUSTER_KEY: 'a', HEARSAY_TOKEN_KEY: 'b' };
    const options = await optionsOf(`${FRONTEND} --join h:1 --token-key c`, environment);
    expect(options).to.include({ clusterKey: 'a', tokenKey: 'c', tls: null, insecure: false });
  });
});

describe('the size of a local cluster', () => {
  it('defaults to one front end and three replicas, or to one and two per region', () => {
    expect(defaultsFor({})).to.include({ frontends: 1, replicas: 3 });
    expect(defaultsFor({ regions: 3 })).to.include({ frontends: 3, replicas: 6 });
  });
});
