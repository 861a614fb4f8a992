/** Gives the convergence kit its databases, the globals of other machines, and a way to stop endless code. */

import { uptime } from 'node:process';
import { assert } from '../../base/assert.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { Environment } from './convergence/variation.js';
import type { Service } from '../../engine/service/define.js';
import { noteFormatters } from '../../engine/environment/index.js';
import { openSqlDatabase } from '../../engine/sqlite/index.js';
import { endsWithin, stepLimitMsOf } from './time-limit.js';
import { withVariedGlobals } from './varied-globals.js';

/** Each timeout starts a thread, so one timeout covers the steps that begin within this time. */
const SLICE_MS = 100;

export class ProcessEnvironment implements Environment {
  readonly under = withVariedGlobals;
  readonly #databases: ReadonlyMap<Service, StateDatabase>;
  readonly #limitMs: number;
  #isInterrupted = false;

  /** Each database has a WebAssembly module of its own, because an interruption damages the module. */
  static async open(
    services: readonly Service[],
    limitMs = Math.max(...services.map(stepLimitMsOf)),
  ): Promise<ProcessEnvironment> {
    noteFormatters();
    const databases = new Map<Service, StateDatabase>();
    for (const service of services)
      databases.set(service, await openSqlDatabase({ isInterruptible: true }));
    return new ProcessEnvironment(databases, limitMs);
  }

  private constructor(databases: ReadonlyMap<Service, StateDatabase>, limitMs: number) {
    this.#databases = databases;
    this.#limitMs = limitMs;
  }

  databaseFor(service: Service): StateDatabase {
    const database = this.#databases.get(service);
    assert(database !== undefined, `no database was opened for ${service.name}`);
    return database;
  }

  finishes(step: () => boolean): boolean {
    let hasMore = true;
    const slice = (): void => {
      const endMs = uptime() * 1000 + SLICE_MS;
      do hasMore = step();
      while (hasMore && uptime() * 1000 < endMs);
    };
    while (endsWithin(this.#limitMs + SLICE_MS, slice)) if (!hasMore) return true;
    this.#isInterrupted = true;
    return false;
  }

  /** Reports that code was stopped outside `finishes`. */
  onInterrupted(): void {
    this.#isInterrupted = true;
  }

  /** Leaves damaged modules to the garbage collector. */
  close(): void {
    if (!this.#isInterrupted) for (const database of this.#databases.values()) database.close();
  }
}
