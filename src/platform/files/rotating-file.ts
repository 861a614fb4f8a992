/**
 * A log of bounded size: when `X.jsonl` is full, it replaces `X.1.jsonl`. Lines are written in the background, and no failure of
 * the disk reaches the caller. In exchange lines may be lost: the newest in a crash, all after a failed write, and those that
 * come faster than the disk takes them.
 */

import { closeSync, fstatSync, openSync, writeSync } from 'node:fs';
import { parse } from 'node:path';
import { finished } from 'node:stream/promises';
import { createStream, type RotatingFileStream } from 'rotating-file-stream';
import { thrownText } from '../../base/errors.js';
import { readAt } from './file-bytes.js';
import { keepOthersOut, keepOthersOutOf, PRIVATE_FILE } from './private-files.js';

export interface RotatingFileInit {
  /** The folder must exist. */
  readonly path: string;
  /** Called once if single lines are lost, and once if all further lines are. */
  readonly onLoss: (message: string) => void;
  /** A file is full once a write has brought it to this size. @default 16 MiB */
  readonly maxBytes?: number;
}

/** Lines share a write, and wait so briefly that `tail -f` looks live. */
const FLUSH_MS = 50;

/** Further lines are dropped while this much waits for the disk. */
const WAITING_MAX = 4 * 1024 * 1024;

export class RotatingFile {
  readonly #init: RotatingFileInit;
  /** Opened with the first line. */
  #stream: RotatingFileStream | undefined;
  #batch = '';
  #timer: NodeJS.Timeout | undefined;
  #accepts = true;
  #hasDropped = false;

  constructor(init: RotatingFileInit) {
    this.#init = init;
  }

  /** Adds a line, given without its end. Never throws, and never waits. */
  append(line: string): void {
    if (!this.#accepts) return;
    if (this.#batch.length + (this.#stream?.writableLength ?? 0) < WAITING_MAX) {
      this.#batch += `${line}\n`;
      this.#timer ??= setTimeout(() => this.#flush(), FLUSH_MS);
    } else if (!this.#hasDropped) {
      this.#hasDropped = true;
      this.#init.onLoss(`the disk does not keep up: lines are left out of ${this.#init.path}`);
    }
  }

  /** Writes the waiting lines, if that is possible. Never rejects. */
  async close(): Promise<void> {
    this.#flush();
    this.#accepts = false;
    if (this.#stream !== undefined) await finished(this.#stream.end()).catch(() => {});
  }

  #flush(): void {
    const batch = this.#batch;
    clearTimeout(this.#timer);
    [this.#batch, this.#timer] = ['', undefined];
    try {
      if (batch !== '' && this.#accepts) (this.#stream ??= this.#open()).write(batch);
    } catch (error) {
      this.#fail(error);
    }
  }

  #open(): RotatingFileStream {
    const { path, maxBytes = 16 * 1024 * 1024 } = this.#init;
    const { ext } = parse(path);
    const nameOf = (index: number | null): string =>
      index === null ? path : `${path.slice(0, -ext.length)}.${index}${ext}`;
    keepOthersOutOf(nameOf(1));
    const options = { size: `${maxBytes}B`, rotate: 1, mode: readyToAppend(path) } as const;
    const stream = createStream(nameOf, options);
    return stream.on('error', (error) => this.#fail(error));
  }

  /** The next write would hardly succeed, and a log with holes misleads. */
  #fail(error: unknown): void {
    this.#accepts = false;
    const { path, onLoss } = this.#init;
    onLoss(`${path} gets no more lines until the next start: ${thrownText(error)}`);
  }
}

/** Ends a line that a crash has cut short. Returns the file's mode, so that a group keeps its access after a rotation. */
function readyToAppend(path: string): number {
  const fd = openSync(path, 'a+', PRIVATE_FILE);
  try {
    keepOthersOut(fd);
    const { size, mode } = fstatSync(fd);
    if (size > 0 && readAt(fd, size - 1, 1)[0] !== 0x0a) writeSync(fd, '\n');
    return mode;
  } finally {
    closeSync(fd);
  }
}
