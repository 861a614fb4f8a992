/** Runs the cluster of a fixture inside this process, at new addresses. */

import { Socket } from 'node:net';
import { join } from 'node:path';
import { reservePorts } from '../../../lab/processes/ports.js';
import type { Service } from '../../../src/engine/service/define.js';
import { parseUserClaims } from '../../../src/platform/access/user-claims.js';
import { withDefaults } from '../../../src/platform/flags/options.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS } from '../../../src/server/flags.js';
import { runFrontend } from '../../../src/server/process/frontend.js';
import { runReplica } from '../../../src/server/process/replica.js';
import { runBoth } from '../../../src/server/process/serve.js';
import type { Running } from '../../../src/server/shared/options.js';
import { keptKeysIn } from '../../../src/tools/commands/serve.js';
import { until } from '../../tools/cli/hearsay-process.js';
import { type Fixture, keyFileOf, type Logins } from './fixture.js';
import { run } from './recording.js';

const TEN_YEARS_MS = 3650 * 86_400_000;

/** Data remember their old addresses, at which another cluster may run. This sends those dials to a closed port. */
export function pinDials(ports: readonly number[], closedPort: number): () => void {
  const connect = Reflect.get(Socket.prototype, 'connect');
  Socket.prototype.connect = function (this: Socket, ...given: unknown[]): Socket {
    const [target] = given.flat() as [{ port?: unknown }];
    if (target.port !== undefined && !ports.includes(Number(target.port)))
      Object.assign(target, { host: '127.0.0.1', port: closedPort });
    return Reflect.apply(connect, this, given) as Socket;
  };
  return () => void (Socket.prototype.connect = connect);
}

type Use = (url: string) => Promise<void>;

/** Each method starts its processes, runs `use`, and stops them. */
export interface FixtureCluster {
  /** Converts all replicas with the old service. In edition 2, the branches keep their identities. */
  upgrade(serviceFile: string, edition: 1 | 2): Promise<void>;
  /** `beforeBranches` runs while only the members and the front end have started. */
  whole(use: Use, beforeBranches?: Use): Promise<void>;
  /** One branch with its own front end, as `hearsay serve` runs it. */
  branchAlone(logins: Logins, use: Use): Promise<void>;
}

const CALLBACKS = { onHalt: console.error, onRemoved: () => {} };

export async function clusterOf(
  fixture: Fixture,
  service: Service,
  data: string,
  postgresUrl?: string,
): Promise<FixtureCluster> {
  const names = Object.keys(fixture.states);
  const [closedPort = 0, ...ports] = await reservePorts(names.length + 2);
  const [frontend = '', ...addresses] = ports.map((port) => `127.0.0.1:${port}`);
  const addressOf = (name: string): string => addresses[names.indexOf(name)] ?? '';
  const { branches = [] } = fixture;
  const members = names
    .filter((name) => !branches.includes(name))
    .map((name) => ({ name, address: addressOf(name) }));
  const clockOffsetMs = fixture.openedAtMs - Date.now();
  const common = (name: string) => ({
    ...{ name, service: service.name, data, clockOffsetMs },
    ...(fixture.isStatic ? { members } : { join: members.map(({ address }) => address) }),
    ...(fixture.hasKeys && { clusterKey: join(data, keyFileOf(name, branches.includes(name))) }),
  });
  const replicaOptions = (name: string) => ({
    ...withDefaults(REPLICA_FLAGS, {
      ...common(name),
      listen: addressOf(name),
      state: postgresUrl ?? fixture.states[name] ?? '',
      init: fixture.identity === undefined && !branches.includes(name),
      keepHistoryMs: TEN_YEARS_MS,
    }),
    ...{ service, branch: branches.includes(name) },
  });
  const frontendOptions = (name: string) => ({
    ...withDefaults(FRONTEND_FLAGS, { ...common(name), listen: frontend }),
    service,
    // A front end runs the lookup of an unsigned result again, and refuses other values (rule A50).
    settings: fixture.device?.storage === 'lost.tar.gz' ? { site: 'old' } : {},
    userClaims: fixture.userClaims && parseUserClaims(fixture.userClaims, 'userClaims'),
  });
  const url = `ws://${frontend}`;
  const untilReady = (running: readonly Running[]): Promise<unknown> =>
    until('the cluster to be ready', () => running.every((each) => each.isReady()) || null);

  return {
    async upgrade(serviceFile, edition) {
      await run(
        ...['upgrade', '--service', serviceFile, '--data', data, `--clock-offset=${clockOffsetMs}`],
        ...['--keep-history', '3650d', ...(postgresUrl ? ['--state', postgresUrl] : [])],
        ...(edition === 2 ? ['--keep-identity'] : []),
      );
    },

    async whole(use, beforeBranches) {
      const release = pinDials(ports, closedPort);
      const replicas: Running[] = [];
      let door: Running | undefined;
      try {
        for (const { name } of members)
          replicas.push(await runReplica(replicaOptions(name), CALLBACKS));
        door = await runFrontend(frontendOptions('fe-1'));
        await untilReady([door, ...replicas]);
        await beforeBranches?.(url);
        for (const name of branches)
          replicas.push(await runReplica(replicaOptions(name), CALLBACKS));
        await untilReady(replicas);
        await use(url);
      } finally {
        await door?.close();
        await Promise.all(replicas.map((each) => each.close()));
        release();
      }
    },

    async branchAlone({ branch, identityProvider }, use) {
      const release = pinDials(ports, closedPort);
      const replica = replicaOptions(branch);
      let both: Running | undefined;
      try {
        const options = {
          ...{ ...frontendOptions(branch), ...replica, identityProvider },
          ...{ tokenKey: replica.clusterKey, keptKeys: keptKeysIn(data, branch) },
          ...{ clientListen: frontend, clientAdvertise: null },
        };
        both = await runBoth(options, CALLBACKS);
        await untilReady([both]);
        await use(url);
      } finally {
        await both?.close();
        release();
      }
    },
  };
}
