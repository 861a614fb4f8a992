/** Records the file operations of processes, with the ledger's entries between them. recorder.c does the work. */

import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCE = fileURLToPath(new URL('../../../lab/crash/recorder.c', import.meta.url));

/** recorder.c writes all kinds but the last two. */
const KINDS = [
  ...['create', 'mkdir', 'link', 'rename', 'remove', 'write', 'truncate', 'sync', 'failure'],
  ...['sent', 'acknowledged'],
] as const;

/** Kind, inode, position, and the lengths of path and bytes, as 64-bit numbers. */
const HEADER_BYTES = 5 * 8;

export interface Operation {
  readonly kind: (typeof KINDS)[number];
  readonly inode: number;
  /** The position of a write, or the new length of a file. */
  readonly position: number;
  /** Relative to the root. In the ledger's entries, the id of an update. */
  readonly path: string;
  /** The new path of a link or rename. */
  readonly target: string;
  readonly bytes: Buffer;
}

/** Makes one write or sync of a process fail. */
export interface Failure {
  /** Counts the writes and syncs from 1. */
  readonly call: number;
  readonly code: 'ENOSPC' | 'EIO';
}

/** Returns the path of the library. */
export function compileRecorder(folder: string): string {
  const library = join(folder, 'recorder.so');
  execFileSync('cc', ['-O1', '-shared', '-fPIC', '-o', library, SOURCE, '-ldl', '-lpthread']);
  return library;
}

export class Recording {
  readonly #library: string;
  readonly #root: string;
  readonly #trace: string;

  /** Begins an empty recording of the files below `root`. */
  constructor(library: string, root: string) {
    this.#library = library;
    this.#root = root;
    this.#trace = `${root}.trace`;
    writeFileSync(this.#trace, '');
  }

  /** Returns the variables that make a process record its operations. */
  environment(failure: Failure | null): NodeJS.ProcessEnv {
    const wish = failure && `${failure.call} ${constants.errno[failure.code]}`;
    return {
      ...{ LD_PRELOAD: this.#library, CRASH_ROOT: this.#root, CRASH_TRACE: this.#trace },
      ...(wish && { CRASH_FAIL: wish }),
      // io_uring would bypass the C library.
      UV_USE_IO_URING: '0',
    };
  }

  note(kind: 'sent' | 'acknowledged', id: string): void {
    const header = Buffer.alloc(HEADER_BYTES);
    header.writeBigUInt64LE(BigInt(KINDS.indexOf(kind)));
    header.writeBigUInt64LE(BigInt(id.length), 3 * 8);
    appendFileSync(this.#trace, Buffer.concat([header, Buffer.from(id)]));
  }

  /** Call it once all processes have ended. A kill may have cut the last record short. */
  read(): Operation[] {
    const trace = readFileSync(this.#trace);
    const operations: Operation[] = [];
    const local = (path: string): string =>
      path.startsWith('/') ? relative(this.#root, path) : path;
    for (let at = 0; at + HEADER_BYTES <= trace.length;) {
      const field = (index: number): number => Number(trace.readBigUInt64LE(at + 8 * index));
      const [kind, bytesAt] = [KINDS[field(0)], at + HEADER_BYTES + field(3)];
      const end = bytesAt + field(4);
      if (kind === undefined || end > trace.length) break;
      const bytes = trace.subarray(bytesAt, end);
      const path = local(trace.toString('utf8', at + HEADER_BYTES, bytesAt));
      const target = kind === 'link' || kind === 'rename' ? local(bytes.toString()) : '';
      operations.push({ kind, inode: field(1), position: field(2), path, target, bytes });
      at = end;
    }
    return operations;
  }
}
