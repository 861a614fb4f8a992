/**
 * Sequences a journal's writes, on disk and in memory alike. Appends never overlap, and files are written one at a
 * time beside them. After one failed write, every later write fails too (rule A2).
 */

import { assert } from '../../base/assert.js';
import { FatalError } from '../../base/errors.js';
import type { JournalStatistics } from '../ports/journal.js';

type Write = () => Promise<void>;
type DescribeFailure = (what: string, cause: unknown) => string;

export class JournalWrites {
  readonly #describeFailure: DescribeFailure;
  #syncs = 0;
  #bytes = 0;
  #isAppending = false;
  /** Set by the first failed write, or by `end`. */
  #error: FatalError | null = null;
  #lastAppend: Promise<void> = Promise.resolve();
  #lastFileWrite: Promise<void> = Promise.resolve();

  constructor(describeFailure: DescribeFailure) {
    this.#describeFailure = describeFailure;
  }

  get statistics(): JournalStatistics {
    return { syncs: this.#syncs, bytes: this.#bytes };
  }

  get hasEnded(): boolean {
    return this.#error !== null;
  }

  async append(what: string, size: number, write: Write): Promise<void> {
    assert(!this.#isAppending, 'appends must not overlap');
    this.#isAppending = true;
    const appended = this.#run(what, size, write);
    this.#lastAppend = appended;
    try {
      await appended;
    } finally {
      this.#isAppending = false;
    }
  }

  writeFile(what: string, size: number, write: Write): Promise<void> {
    const written = this.#lastFileWrite.then(() => this.#run(what, size, write));
    this.#lastFileWrite = written.catch(() => {});
    return written;
  }

  /** Rejects further writes with `message`. Resolves once no write is under way, so that the next opening finds all of them. */
  async end(message: string): Promise<void> {
    this.#error ??= new FatalError(message);
    await Promise.allSettled([this.#lastAppend, this.#lastFileWrite]);
  }

  async #run(what: string, size: number, write: Write): Promise<void> {
    if (this.#error !== null) throw this.#error;
    try {
      await write();
    } catch (cause) {
      this.#error ??= new FatalError(this.#describeFailure(what, cause), { cause });
      throw this.#error;
    }
    this.#syncs += 1;
    this.#bytes += size;
  }
}
