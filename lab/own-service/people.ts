/**
 * Clients of the service that is tried: each draws updates, and asks the queries that it can ask with
 * arguments that were in updates before. What it is answered is its past, as in real life.
 */

import type { Claims } from '../../src/base/claims.js';
import { HearsayError } from '../../src/base/errors.js';
import type { Random } from '../../src/base/random.js';
import {
  type DoneUpdate,
  type DoneUpdates,
  type RandomUpdate,
  type UpdateSource,
  type WorkloadNotes,
} from '../../src/tools/kit/earlier-updates.js';
import type { Service } from '../../src/engine/service/define.js';
import type { ClientHost } from '../sim/hosts/client-host.js';
import type { Movable } from '../sim/scene.js';
import type { World } from '../sim/world.js';

export interface PersonInit {
  readonly world: World;
  readonly service: Service;
  readonly workload: UpdateSource;
  /** The updates of all clients that have succeeded, by operation. */
  readonly done: Map<string, DoneUpdate[]>;
  readonly notes: WorkloadNotes;
  readonly random: Random;
  readonly number: number;
  readonly thinkMs: number;
  readonly isOver: () => boolean;
  readonly counts: Counts;
  /** Arguments of all updates so far, by their names. */
  readonly seen: Map<string, unknown[]>;
}

export interface Counts {
  updates: number;
  /** Updates that failed with UNAUTHORIZED. */
  denied: number;
  queries: number;
  /** Why an update was not done, for want of one that was. */
  refusal: string | null;
}

const TIMEOUT_MS = 3000;

/** Clocks are right, or behind, or a little ahead, as people leave them, ms. */
const CLOCK_ERRORS_MS = [0, 0, -40, -3000, 3000];

export class Person implements Movable {
  /** By user, claims and branch: one person may act as several. */
  readonly #hosts = new Map<string, ClientHost>();
  readonly #init: PersonInit;
  readonly #clockErrorMs: number;
  #host: ClientHost;

  constructor(init: PersonInit) {
    this.#init = init;
    this.#clockErrorMs = init.random.pick(CLOCK_ERRORS_MS);
    this.#host = this.#hostOf('');
  }

  get host(): ClientHost {
    return this.#host;
  }

  vanish(): void {
    this.#host.vanish();
  }

  async play(): Promise<void> {
    const { world, random, thinkMs, isOver, workload } = this.#init;
    while (!isOver()) {
      await world.pause(random.below(thinkMs));
      if (random.chance(1, 3)) await this.#ask();
      else await this.write(workload.makeUpdate(random, this.done));
    }
  }

  readonly done: DoneUpdates = (operation) => this.#init.done.get(operation) ?? [];

  /** Resolves with the reason why the update has not succeeded, or with null. */
  async write({ operation, args, user = '', claims }: RandomUpdate): Promise<string | null> {
    const { service, seen, counts, done, notes } = this.#init;
    checkDrawn(service, operation, args, user);
    for (const [name, value] of Object.entries(args)) {
      seen.set(name, [...(seen.get(name) ?? []), value].slice(-SEEN_MOST));
    }
    const { client } = (this.#host = this.#hostOf(user, claims, this.#branchFor(operation, args)));
    try {
      const { id, result } = await client.update(operation, args, { timeoutMs: TIMEOUT_MS });
      counts.updates++;
      done.set(operation, [...this.done(operation), { args, user, id, result }]);
      notes.onOutcome(operation, true);
      return null;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (error.code === 'UNAUTHORIZED') counts.denied++;
      counts.refusal ??= `${operation} ${JSON.stringify(args)}: ${error.message}`;
      // A fault of the simulation says nothing of the workload.
      if (['REFUSED', 'UNAUTHORIZED'].includes(error.code)) notes.onOutcome(operation, false);
      return error.message;
    }
  }

  async #ask(): Promise<void> {
    const { service, random, seen, counts } = this.#init;
    const queries = service.operations.filter(({ kind }) => kind === 'query');
    if (queries.length === 0) return;
    const query = random.pick(queries);
    const given = query.arguments.flatMap(({ name }) => {
      const values = seen.get(name);
      return values === undefined ? [] : [[name, random.pick(values)] as const];
    });
    const args = Object.fromEntries(given);
    const { client } = this.#host;
    const consistency = random.pick(['auto', 'causal', 'fresh'] as const);
    try {
      service.parse('query', query.name, args, client.user);
      await client.query(query.name, args, { consistency, timeoutMs: TIMEOUT_MS });
      counts.queries++;
    } catch (error) {
      // One that needs what no update has is not asked.
      if (!(error instanceof HearsayError)) throw error;
    }
  }

  #branchFor(operation: string, args: RandomUpdate['args']): string | undefined {
    const { service, world } = this.#init;
    const home = service.recording.homes.homeOf(operation, args);
    return world.branches.find(({ name }) => name === home)?.name;
  }

  #hostOf(user: string, claims?: Claims, branch?: string): ClientHost {
    const key = JSON.stringify([user, claims, branch]);
    const known = this.#hosts.get(key);
    if (known?.isUp === true) return known;
    const { world, number } = this.#init;
    const label = `client-${number}${this.#hosts.size === 0 ? '' : `-${this.#hosts.size}`}`;
    if (claims === undefined) world.tokens.delete(label);
    else world.tokens.set(label, { user, claims });
    const host = world.newClient(branch ? [branch] : world.officeFrontends, { user }, label);
    host.stepClock(this.#clockErrorMs);
    this.#hosts.set(key, host);
    return host;
  }
}

const SEEN_MOST = 20;

/** Throws HearsayError INVALID where the workload draws what the service does not know. */
function checkDrawn(service: Service, operation: string, args: unknown, user: string): void {
  try {
    service.parse('update', operation, args, user);
  } catch (cause) {
    if (!(cause instanceof HearsayError)) throw cause;
    const what = `makeUpdate drew ${operation} ${JSON.stringify(args)}`;
    throw new HearsayError(
      'INVALID',
      `${what}, which the service does not take: ${cause.message}`,
      {
        cause,
      },
    );
  }
}
