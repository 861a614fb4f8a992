/** Serves the pieces of an object from one GET. A reader asks for one piece after the other, and S3 charges for each request. */

import type { IncomingMessage } from 'node:http';
import { LIMITS } from '../../../base/limits.js';

/** A reader that pauses longer gets a new GET. */
const IDLE_MS = 10_000;
/** Reading past so many bytes is cheaper than a new GET. */
const SKIPPED_BYTES = 4 * LIMITS.filePieceBytes;

/** A response whose body begins at `offset` of the object. */
export interface Body {
  readonly response: IncomingMessage;
  readonly offset: number;
}

/** Resolves with null if the object does not exist. */
type Get = (id: string, offset: number) => Promise<Body | null>;

class Download {
  readonly id: string;
  /** The end of the latest piece that was requested. */
  end: number;
  readers = 0;
  timer: NodeJS.Timeout | undefined;
  readonly #get: Get;
  #turn: Promise<unknown> = Promise.resolve();
  #open: { response: IncomingMessage; chunks: AsyncIterator<Buffer>; offset: number } | null = null;
  /** The bytes at the open response's offset. */
  #rest: Buffer = Buffer.alloc(0);

  constructor(id: string, offset: number, get: Get) {
    this.id = id;
    this.end = offset;
    this.#get = get;
  }

  read(offset: number, length: number): Promise<Uint8Array | null> {
    this.end = offset + length;
    const piece = this.#turn.then(() => this.#read(offset, length));
    this.#turn = piece.catch(() => {});
    return piece;
  }

  close(): void {
    this.#open?.response.destroy();
    this.#open = null;
    this.#rest = Buffer.alloc(0);
  }

  /** A broken response continues with a new GET, once. The result is short if that response ends early too. */
  async #read(offset: number, length: number): Promise<Uint8Array | null> {
    const piece = Buffer.allocUnsafe(length);
    let filled = 0;
    for (let gets = 0; filled < length;) {
      if (this.#open === null) {
        if (gets++ === 2) break;
        const body = await this.#get(this.id, offset + filled);
        if (body === null) return null;
        this.#open = { ...body, chunks: body.response[Symbol.asyncIterator]() };
      }
      const open = this.#open;
      const skipped = Math.min(offset + filled - open.offset, this.#rest.length);
      const copied = this.#rest.copy(piece, filled, skipped);
      filled += copied;
      open.offset += skipped + copied;
      this.#rest = this.#rest.subarray(skipped + copied);
      if (filled === length) break;
      const next = await open.chunks.next().catch(() => null);
      if (next === null || next.done === true) this.close();
      else this.#rest = next.value;
    }
    return piece.subarray(0, filled);
  }

  /** Reads the end of a whole response, so that its connection can serve another request. */
  async finish(): Promise<void> {
    await this.#open?.chunks.next().catch(() => null);
    this.close();
  }
}

export class Downloads {
  readonly #get: Get;
  /** Least recently used first. */
  readonly #all = new Set<Download>();

  constructor(get: Get) {
    this.#get = get;
  }

  /** Returns null if the object does not exist. */
  async read(id: string, size: number, offset: number, length: number): Promise<Uint8Array | null> {
    const download =
      [...this.#all].findLast(
        (each) => each.id === id && each.end <= offset && offset <= each.end + SKIPPED_BYTES,
      ) ?? new Download(id, offset, this.#get);
    this.#all.delete(download);
    for (const each of this.#all)
      if (this.#all.size >= LIMITS.openObjects && each.readers === 0) this.#close(each);
    this.#all.add(download);
    clearTimeout(download.timer);
    download.readers++;
    try {
      return await download.read(offset, length);
    } finally {
      if (--download.readers === 0) this.#rest(download, size);
    }
  }

  /** Ends the downloads of a deleted object. */
  forget(id: string): void {
    for (const each of this.#all) if (each.id === id) this.#close(each);
  }

  #rest(download: Download, size: number): void {
    if (download.end < size)
      // oxlint-disable-next-line no-restricted-globals -- a scheduler's timer would keep the process alive
      download.timer = setTimeout(() => this.#close(download), IDLE_MS).unref();
    else if (this.#all.delete(download)) void download.finish();
  }

  #close(download: Download): void {
    clearTimeout(download.timer);
    this.#all.delete(download);
    download.close();
  }
}
