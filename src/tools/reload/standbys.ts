/** Keeps processes ready for the next reload. Loading Node.js and the library is most of a process's start. */

import type { ChildProcess } from 'node:child_process';
import {
  commandLineOf,
  type LauncherMessage,
  observeChild,
  type SpawnChild,
  spawnChild,
  spawnProgram,
} from '../cluster/child-process.js';
import type { ProcessSpec } from '../cluster/runner.js';
import type { Libraries } from '../service-file/compiled.js';
import { STANDBY } from './standby.js';

export class Standbys {
  readonly #waiting = new Map<string, ChildProcess>();

  /** Spawns a standby for each process that has none. A standby exits with the launcher. */
  prepare(processes: readonly ProcessSpec[], libraries: Libraries): void {
    for (const { name, role } of processes) {
      if (this.#waiting.has(name)) continue;
      const child = spawnProgram([role, STANDBY, JSON.stringify(libraries)]);
      // `spawnChild` replaces a standby that has failed.
      child.on('error', () => {});
      this.#waiting.set(name, child);
    }
  }

  readonly spawnChild: SpawnChild = (spec, observer) => {
    const standby = this.#waiting.get(spec.name);
    this.#waiting.delete(spec.name);
    if (standby?.connected !== true) return spawnChild(spec, observer);
    standby.send({ kind: 'begin', words: commandLineOf(spec) } satisfies LauncherMessage);
    return observeChild(standby, observer);
  };
}
