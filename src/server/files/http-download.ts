/** Answers a download over HTTP. The first bytes are read before the status is chosen (rule P9). */

import { createHash } from 'node:crypto';
import { HearsayError } from '../../base/errors.js';
import { type FileGrant, inertType } from '../../base/file-reference.js';
import { LIMITS } from '../../base/limits.js';
import type { HttpAnswer, HttpRequest } from '../../platform/ports/transport.js';
import { errorAnswer } from '../http/answers.js';
import { expectOpen } from '../http/request.js';
import { checkedPieces } from './checksums.js';
import type { FrontendFiles } from './frontend-files.js';
import { type Ask, readPiece } from './pieces.js';

/** The first read is small, so that many downloads may wait for a slow object store without filling the links. */
const FIRST_BYTES = 16 * 1024;
const READ_AHEAD = 3;

const awaited = (): HearsayError =>
  new HearsayError(
    'UNAVAILABLE',
    'no reachable member has the bytes of this file yet: try again after its upload',
    { definite: true },
  );

interface Download {
  readonly files: FrontendFiles;
  readonly request: HttpRequest;
  /** Has the files of a replica in this process. */
  readonly folder: string | undefined;
}

/** Older programs read only `filename`, which must be plain ASCII. */
function dispositionOf(name: string): string {
  const encoded = encodeURIComponent(name.toWellFormed()).replace(
    /['()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16)}`,
  );
  const plain = name.replace(/^\.|[^\w .,()+-]/g, '_');
  return `attachment; filename="${plain}"; filename*=UTF-8''${encoded}`;
}

/** Rejects with HearsayError. */
export async function download(
  source: Download,
  grant: FileGrant,
  caching: string,
): Promise<HttpAnswer> {
  const { files, request } = source;
  const { bytes, type, hash, name = hash } = grant;
  const tag = `"${hash}"`;
  const { 'if-range': ifRange = tag, 'if-none-match': known = '' } = request.headers;
  const range = ifRange === tag ? rangeIn(String(request.headers['range']), bytes) : null;
  const [start, end] = range ?? [0, bytes];
  if (range !== null && start >= end) {
    const error = new HearsayError('INVALID', `the file has ${bytes} bytes`);
    return errorAnswer(error, { 'Content-Range': `bytes */${bytes}` }, 416);
  }
  const isKnown = String(known).includes(tag);
  const hasBody = !isKnown && request.method !== 'HEAD';
  expectOpen(request);
  const first = await files.downloads.begin(request.signal, () =>
    firstPiece(files.holders.ask, grant, start, hasBody ? end : start),
  );
  const contentType = inertType(type);
  const cache = { ETag: tag, 'Cache-Control': caching };
  if (isKnown)
    return {
      status: 304,
      contentType,
      body: '',
      headers: { ...cache, 'Content-Length': String(bytes) },
    };
  return {
    status: range === null ? 200 : 206,
    contentType,
    body: '',
    content: contentOf(source, grant, first, [start, end]),
    headers: {
      ...cache,
      'Content-Length': String(end - start),
      'Content-Disposition': dispositionOf(name),
      'Content-Security-Policy': "default-src 'none'; sandbox",
      'X-Content-Type-Options': 'nosniff',
      'Accept-Ranges': 'bytes',
      ...(range !== null && { 'Content-Range': `bytes ${start}-${end - 1}/${bytes}` }),
    },
  };
}

/** Returns null for anything but one range, and the answer then has the whole file. */
function rangeIn(header: string, bytes: number): Range | null {
  const [, first, last] = /^bytes=(\d*)-(\d*)$/.exec(header) ?? [];
  if (first) return [Number(first), last ? Math.min(bytes, Number(last) + 1) : bytes];
  return last ? [Math.max(0, bytes - Number(last)), bytes] : null;
}

const damaged = (id: string): HearsayError =>
  new HearsayError('UNAVAILABLE', `the stored file ${id} is damaged`);

async function firstPiece(
  ask: Ask,
  { id, bytes, hash }: FileGrant,
  start: number,
  end: number,
): Promise<Uint8Array> {
  const piece = await readPiece(ask, id, start, Math.min(end, start + FIRST_BYTES));
  if (piece === null) throw awaited();
  if (piece.length === bytes && createHash('sha256').update(piece).digest('hex') !== hash)
    throw damaged(id);
  // The piece would keep its whole frame in memory.
  return Uint8Array.from(piece);
}

type Range = readonly [start: number, end: number];

/** Yields a range from this process's disk, and whatever that disk lacks from the cluster. */
async function* contentOf(
  source: Download,
  grant: FileGrant,
  first: Uint8Array,
  [start, end]: Range,
): AsyncGenerator<Uint8Array> {
  const { request, folder } = source;
  if (first.length === end - start) {
    yield first;
    return;
  }
  let sent = 0;
  for await (const piece of folder === undefined
    ? []
    : checkedPieces(folder, grant.id, start, end)) {
    expectOpen(request);
    sent += piece.length;
    yield piece;
  }
  if (sent === end - start) return;
  // The hash of the other copy needs its beginning too.
  for await (const piece of relayed(source, grant, first, [start, end])) {
    if (sent < piece.length) yield piece.subarray(sent);
    sent = Math.max(0, sent - piece.length);
  }
}

/** Withholds the last piece of a whole file that has another hash, so the client sees a failed download. */
async function* relayed(
  { files, request }: Download,
  { id, bytes, hash }: FileGrant,
  first: Uint8Array,
  [start, end]: Range,
): AsyncGenerator<Uint8Array> {
  const { downloads } = files;
  const ask: Ask = (piece) => files.askFor(request, piece);
  const running = end - start === bytes ? createHash('sha256') : null;
  const ahead: Promise<Uint8Array | null>[] = [Promise.resolve(first)];
  for (let offset = start + first.length; offset < end || ahead.length > 0;) {
    const most = downloads.open > LIMITS.readingDownloads ? 1 : READ_AHEAD;
    for (; offset < end && ahead.length < most; offset += LIMITS.filePieceBytes) {
      const reading = readPiece(ask, id, offset, end);
      reading.catch(() => {});
      ahead.push(reading);
    }
    const piece = await downloads.reading(async () => ahead.shift());
    if (!piece) throw awaited();
    running?.update(piece);
    const isLast = offset >= end && ahead.length === 0;
    if (isLast && running !== null && running.digest('hex') !== hash) throw damaged(id);
    yield piece;
  }
}
