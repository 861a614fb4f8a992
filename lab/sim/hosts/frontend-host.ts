/** A front end's machine. It keeps nothing that outlives the process. */

import { keyOf, sealsOf } from '../../../src/platform/access/shared-keys.js';
import { frontendName, type Name } from '../../../src/base/ids.js';
import type { WrapTransport } from '../../../src/server/process/both-servers.js';
import type { Scheduler } from '../../../src/platform/ports/scheduler.js';
import type { Visitor } from '../../../src/platform/ports/visitor.js';
import { FrontendDriver } from '../../../src/server/frontend/driver.js';
import type { FrontendInit } from '../../../src/server/frontend/parts.js';
import { Host, type Surroundings } from './host.js';
import { SimulatedWatchdog } from './simulated-watchdog.js';

const SHARED_KEYS = [keyOf('simulated')];

export class FrontendHost extends Host {
  readonly address: string;
  #driver: FrontendDriver | null = null;

  constructor(surroundings: Surroundings, name: Name) {
    super(surroundings, name);
    this.address = frontendAddressOf(name);
  }

  /** The process that runs, or null. */
  get driver(): FrontendDriver | null {
    return this.#driver;
  }

  async start(): Promise<void> {
    this.#driver = newFrontend(this.surroundings, this, this.begin());
    await this.#driver.start();
  }

  /** The process dies. */
  crash(): void {
    this.end();
    void this.#driver?.close();
    this.#driver = null;
  }

  /** The process ends as on SIGTERM. */
  async shutDown(): Promise<void> {
    const driver = this.#driver;
    this.#driver = null;
    await driver?.close();
    this.end();
  }
}

export const frontendAddressOf = (machine: Name): string => `${machine}:7100`;

const withTurnsOf = (turnMs: number, scheduler: Scheduler): Scheduler => ({
  monotonicMs: () => scheduler.monotonicMs(),
  wallMs: () => scheduler.wallMs(),
  after: (delayMs, run) => scheduler.after(delayMs, run),
  soon: (run) => void scheduler.after(turnMs, run),
});

/** Replaces the token gate, whose signatures take real time. A renewal reads the machine's token again. */
function visitorFrom({ tokens }: Surroundings, machine: string): Visitor | null {
  const token = tokens.get(machine);
  if (token === undefined) return null;
  const visitor = {
    ...token,
    isAdministrator: false,
    renewToken: async () => void Object.assign(visitor, tokens.get(machine)),
  };
  return visitor;
}

/** Builds the front end of a process. The last three arguments are those of `serve`. */
export function newFrontend(
  surroundings: Surroundings,
  host: Host,
  scheduler: Scheduler,
  wrap?: WrapTransport,
  {
    ownReplica,
    branch = false,
    clientClocks,
  }: Pick<FrontendInit, 'ownReplica' | 'branch' | 'clientClocks'> = {},
): FrontendDriver {
  const { name: machine, service } = host;
  const { random, outside, members, discoveryOf, trace, minZones } = surroundings;
  const name = ownReplica === undefined ? machine : (frontendName(ownReplica.name) as Name);
  const transport = surroundings.transportOf(machine, wrap, name);
  // A runner of jobs draws session ids, which must differ from those of the previous process.
  const needsNewIds = surroundings.jobsOf !== undefined && host.restarts > 0;
  return new FrontendDriver(
    {
      ...{ transport, service, outside },
      // Like a branch with a credential, every third front end lacks the shared key.
      seals: sealsOf(() => (/[0369]$/.test(name) ? [] : SHARED_KEYS)),
      scheduler: withTurnsOf(surroundings.frontendTurnMs, scheduler),
      random: random.child(needsNewIds ? `${name} ${host.restarts}` : name),
      keepConnected: surroundings.keepConnected(name, transport, scheduler),
      discovery: discoveryOf(name, scheduler),
      sink: surroundings.sinkOf(name),
      jobCode: surroundings.jobsOf?.(host, scheduler),
      watchdog: new SimulatedWatchdog(host),
      visitorAt: ({ remote }) => visitorFrom(surroundings, remote.split(':')[0] ?? ''),
    },
    {
      ...{ name, members, trace, minZones, branch, pid: 1, administrator: 'admin' },
      clientClocks,
      listen: frontendAddressOf(machine),
      ...(ownReplica === undefined ? {} : { ownReplica }),
      ...surroundings.zoneFlagOf(machine),
    },
  );
}
