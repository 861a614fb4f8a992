/** Collects the errors of service code that the replicas and the page's front end remember. */

import type { ServiceFault } from '../../../base/service-fault.js';
import { type ClusterStatus, HearsayError } from '../../../browser.js';
import type { ConsoleClient } from '../../../client/api.js';
import { operableIn } from '../../../client/status/member-notes.js';

export interface ListedFault extends ServiceFault {
  readonly processes: readonly string[];
}

export class ServiceFaults {
  /** Why the user may not see the errors, or null. */
  refusal: string | null = null;
  readonly #byProcess = new Map<string, readonly ServiceFault[]>();
  readonly #asking = new Set<string>();

  /** Newest first. Several replicas run one call, so an error has the highest of their counts. */
  get all(): ListedFault[] {
    const merged = new Map<string, ListedFault>();
    for (const [name, faults] of this.#byProcess) {
      for (const fault of faults) {
        const key = JSON.stringify([fault.operation, fault.message, fault.frames]);
        const { count = 0, atMs = 0, processes = [] } = merged.get(key) ?? {};
        merged.set(key, {
          ...fault,
          count: Math.max(count, fault.count),
          atMs: Math.max(atMs, fault.atMs),
          processes: [...processes, name].sort(),
        });
      }
    }
    return [...merged.values()].sort((one, other) => other.atMs - one.atMs);
  }

  /** Returns the frames of the error that this text of a failure quotes. */
  framesOf(operation: string, failure: string): readonly string[] {
    const isQuoted = (fault: ServiceFault): boolean =>
      fault.operation === operation && failure.includes(fault.message.replace(/…$/, ''));
    return this.all.find(isQuoted)?.frames ?? [];
  }

  async look(client: ConsoleClient, status: ClusterStatus): Promise<void> {
    if (this.refusal !== null) return;
    const replicas = operableIn(status).filter((each) => each.status.value !== 'UNREACHABLE');
    const names = [
      ...replicas.map(({ name }) => name),
      ...(client.frontendName === null ? [] : [client.frontendName]),
    ];
    for (const name of this.#byProcess.keys())
      if (!names.includes(name)) this.#byProcess.delete(name);
    await Promise.all(
      names.filter((name) => !this.#asking.has(name)).map((name) => this.#ask(client, name)),
    );
  }

  async #ask(client: ConsoleClient, name: string): Promise<void> {
    this.#asking.add(name);
    try {
      this.#byProcess.set(name, await client.faultsAt(name));
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (error.code === 'UNAUTHORIZED') this.refusal = error.message;
    } finally {
      this.#asking.delete(name);
    }
  }
}
