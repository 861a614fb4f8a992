/** All that has happened to one folder: the runs of processes, and the crashes between them. */

import { type Crash, Disk } from './disk.js';
import type { Image } from './image.js';
import type { Operation } from './recording.js';

/** The processes of one run have worked on a real copy of the files. */
export interface Run {
  /** The crash before the run. */
  readonly crash: Crash;
  /** The inodes of that copy, by path. */
  readonly inodes: ReadonlyMap<string, number>;
  readonly operations: readonly Operation[];
}

export interface Ledger {
  readonly sent: ReadonlySet<string>;
  readonly acknowledged: ReadonlySet<string>;
}

export class History {
  readonly #initial: Image;
  readonly #runs: readonly Run[];

  constructor(initial: Image, runs: readonly Run[] = []) {
    this.#initial = initial;
    this.#runs = runs;
  }

  get lastOperations(): readonly Operation[] {
    return this.#runs.at(-1)?.operations ?? [];
  }

  with(run: Run): History {
    return new History(this.#initial, [...this.#runs, run]);
  }

  /** Ends the last run after so many operations. */
  cutAfter(count: number): History {
    const runs = this.#runs.map((run) =>
      run === this.#runs.at(-1) ? { ...run, operations: run.operations.slice(0, count) } : run,
    );
    return new History(this.#initial, runs);
  }

  imageAfter(last: Crash): Image {
    let disk = new Disk(this.#initial);
    for (const { crash, inodes, operations } of this.#runs) {
      // What a killed process has not synced stays at risk.
      if (crash.kind !== 'kill') disk = new Disk(disk.imageAfter(crash));
      disk.adopt(inodes);
      for (const operation of operations) disk.apply(operation);
    }
    return disk.imageAfter(last);
  }

  get ledger(): Ledger {
    const all = this.#runs.flatMap(({ operations }) => operations);
    const idsOf = (wanted: Operation['kind']): Set<string> =>
      new Set(all.filter(({ kind }) => kind === wanted).map(({ path }) => path));
    return { sent: idsOf('sent'), acknowledged: idsOf('acknowledged') };
  }
}
