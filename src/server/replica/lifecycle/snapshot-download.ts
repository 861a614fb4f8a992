/**
 * Downloads a snapshot piece by piece, and verifies its hash. The download resumes with any member that has the same
 * snapshot, and restarts otherwise.
 */

import { type ByteSource, describeProgress, type Spool } from '../../../base/byte-source.js';
import { RunningHash } from '../../../base/digest.js';
import { HearsayError } from '../../../base/errors.js';
import type { GetSnapshot, SnapshotPart } from '../../../wire/messages/membership.js';

interface Underway {
  readonly hash: string;
  readonly size: number;
  readonly spool: Spool;
  readonly running: RunningHash;
}

export class SnapshotDownload {
  readonly #newSpool: () => Spool;
  #spool: Spool | null = null;
  #underway: Underway | null = null;

  constructor(newSpool: () => Spool) {
    this.#newSpool = newSpool;
  }

  /** The next question. */
  get request(): GetSnapshot {
    const at = this.#underway;
    return {
      kind: 'get-snapshot',
      isStreamed: true,
      resume: at === null ? null : { hash: at.hash, offset: at.spool.length },
    };
  }

  /** For people: `3 of 12 MB`. */
  get progress(): string {
    if (this.#underway === null) return 'nothing yet';
    return describeProgress(this.#underway.spool.length, this.#underway.size);
  }

  /**
   * Adds a piece, and returns the snapshot once it is complete. If the piece does not fit or the hash is wrong,
   * discards the download and throws INVALID.
   */
  take({ hash, size, offset, bytes, digest }: SnapshotPart): ByteSource | null {
    // A member that has another snapshot starts at offset 0.
    if (offset === 0) {
      this.close();
      this.#spool = this.#newSpool();
      this.#underway = { hash, size, spool: this.#spool, running: new RunningHash() };
    }
    const at = this.#underway;
    const fits = at !== null && at.hash === hash && at.size === size && at.spool.length === offset;
    if (!fits || bytes.length === 0 || offset + bytes.length > size) {
      this.#underway = null;
      throw new HearsayError('INVALID', 'received a snapshot piece that does not fit');
    }
    at.spool.append(bytes);
    at.running.update(bytes);
    if (at.spool.length < size) return null;
    this.#underway = null;
    const found = at.running.finish();
    if (found === digest) return at.spool;
    throw new HearsayError(
      'INVALID',
      `received a snapshot with hash ${found}, announced as ${digest}`,
    );
  }

  /** Frees the downloaded bytes, including a snapshot that `take` has returned. */
  close(): void {
    this.#spool?.close();
    this.#underway = null;
  }
}
