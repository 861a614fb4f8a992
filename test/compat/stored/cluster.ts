/** Runs the cluster of a fixture inside this process, at new addresses. */

import { Socket } from 'node:net';
import { reservePorts } from '../../../lab/processes/ports.js';
import type { Service } from '../../../src/engine/contract/define.js';
import { parseUserClaims } from '../../../src/platform/access/user-claims.js';
import { withDefaults } from '../../../src/platform/flags/options.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS } from '../../../src/server/flags.js';
import { runFrontend } from '../../../src/server/process/frontend.js';
import { runReplica } from '../../../src/server/process/replica.js';
import type { Running } from '../../../src/server/shared/options.js';
import { until } from '../../tools/cli/hearsay-process.js';
import type { Fixture } from './fixture.js';

const TEN_YEARS_MS = 3650 * 86_400_000;

/** Data remember their old addresses, at which another cluster may run. This sends those dials to a closed port. */
export function confineDials(ports: readonly number[], closedPort: number): () => void {
  const connect = Reflect.get(Socket.prototype, 'connect');
  Socket.prototype.connect = function (this: Socket, ...given: unknown[]): Socket {
    const [target] = given.flat() as [{ port?: unknown }];
    if (target.port !== undefined && !ports.includes(Number(target.port)))
      Object.assign(target, { host: '127.0.0.1', port: closedPort });
    return Reflect.apply(connect, this, given) as Socket;
  };
  return () => void (Socket.prototype.connect = connect);
}

/** Starts the cluster, runs `use`, and stops the cluster. */
export type WithCluster = (use: (url: string) => Promise<void>) => Promise<void>;

export async function clusterOf(
  fixture: Fixture,
  service: Service,
  data: string,
  postgresUrl?: string,
): Promise<WithCluster> {
  const names = Object.keys(fixture.states);
  const [closedPort = 0, ...ports] = await reservePorts(names.length + 2);
  const [frontend = '', ...addresses] = ports.map((port) => `127.0.0.1:${port}`);
  const replicas = names.map((name, index) => ({ name, address: addresses[index] ?? '' }));
  const isBranch = (name: string): boolean => fixture.branches?.includes(name) === true;
  const members = replicas.filter(({ name }) => !isBranch(name));
  const join = members.map(({ address }) => address);
  const common = {
    service: service.name,
    data,
    clockOffsetMs: fixture.openedAtMs - Date.now(),
    ...(fixture.isStatic ? { members } : { join }),
  };
  const userClaims = fixture.userClaims && parseUserClaims(fixture.userClaims, 'userClaims');

  return async (use) => {
    const release = confineDials(ports, closedPort);
    const running: Running[] = [];
    try {
      for (const { name, address } of replicas) {
        const flags = withDefaults(REPLICA_FLAGS, {
          ...common,
          name,
          listen: address,
          state: postgresUrl ?? fixture.states[name] ?? '',
          init: fixture.identity === undefined,
          keepHistoryMs: TEN_YEARS_MS,
        });
        running.push(
          await runReplica(
            { ...flags, service, branch: isBranch(name) },
            { onHalt: console.error, onRemoved: () => {} },
          ),
        );
      }
      const flags = withDefaults(FRONTEND_FLAGS, { ...common, name: 'fe-1', listen: frontend });
      running.push(await runFrontend({ ...flags, service, settings: {}, userClaims }));
      await until('the cluster to be ready', () => running.every((each) => each.isReady()) || null);
      await use(`ws://${frontend}`);
    } finally {
      await running.pop()?.close();
      await Promise.all(running.map((each) => each.close()));
      release();
    }
  };
}
