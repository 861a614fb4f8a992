/** Answers `/v1/files/SCOPE/HASH?args=KEY`: downloads with ranges, uploads that resume, and URLs that need no token. */

import { createHash } from 'node:crypto';
import { HearsayError } from '../../base/errors.js';
import { FILE_URL_MS, type FileGrant, inertType } from '../../base/file-reference.js';
import { LIMITS } from '../../base/limits.js';
import type { HttpAnswer, HttpRequest } from '../../platform/ports/transport.js';
import { errorAnswer, jsonAnswer } from '../http/answers.js';
import { expectRoom } from '../http/api.js';
import { argumentsIn, expectOpen, readOptions, userOf } from '../http/request.js';
import { checkedPieces } from './checksums.js';
import type { FrontendFiles } from './frontend-files.js';
import { type Ask, NO_BYTES, readPiece, requestOf } from './pieces.js';

const METHODS = ['GET', 'HEAD', 'PUT', 'POST'];
const READ_AHEAD = 3;

const invalid = (message: string, status: number, headers = {}): HttpAnswer =>
  errorAnswer(new HearsayError('INVALID', message), headers, status);

const awaited = (): HearsayError =>
  new HearsayError(
    'UNAVAILABLE',
    'no reachable member has the bytes of this file yet: try again after its upload',
    { definite: true },
  );

/** `folder` has the files of a replica in this process. Rejects with HearsayError. */
export async function answerFileRequest(
  files: FrontendFiles,
  request: HttpRequest,
  folder: string | undefined,
): Promise<HttpAnswer> {
  const { method, path, query } = request;
  const [, scope, hash = '', link] = /^\/v1\/files\/([^/]+)\/([^/]+)(\/url)?$/.exec(path) ?? [];
  if (scope === undefined) return invalid('the path of a file is /v1/files/SCOPE/HASH', 404);
  if (link && method !== 'POST')
    return invalid(`${path} takes POST, not ${method}`, 405, { Allow: 'POST' });
  if (!METHODS.includes(method))
    return invalid(`a file takes GET or PUT, not ${method}`, 405, { Allow: METHODS.join(', ') });
  const isDownload = !method.startsWith('P');
  const further = link ? (['validMs'] as const) : isDownload ? (['ticket'] as const) : [];
  const options = readOptions(query, ['args', 'user', ...further]);
  const ask: Ask = async (piece) => {
    expectOpen(request);
    return files.ask(piece);
  };
  if (options.ticket !== null) {
    // A ticket replaces only the token, whose refusal has a code.
    if (request.objectionCode === undefined) userOf(request, '');
    const { grant, leftS } = files.tickets.read(options.ticket, scope, hash);
    expectRoom(request);
    return download(
      { ask, request, folder },
      grant,
      `private, max-age=${Math.floor(leftS)}, immutable`,
    );
  }
  const user = userOf(request, options.user);
  expectRoom(request);
  const grant = await files.grant({ scope, key: argumentsIn(options.args), hash }, user, request);
  if (grant === null)
    return invalid('no row of this scope names the file: send the update first', 404);
  if (link) return jsonAnswer(files.tickets.linkTo(scope, grant, options.validMs ?? FILE_URL_MS));
  // No logout could clear a browser's cache.
  return isDownload
    ? download({ ask, request, folder }, grant, 'no-store')
    : upload(ask, grant, request);
}

async function upload(
  ask: Ask,
  { id, bytes }: FileGrant,
  { headers, body }: HttpRequest,
): Promise<HttpAnswer> {
  const given = String(headers['upload-offset'] ?? 0);
  let offset = Number(given);
  if (!/^\d+$/.test(given) || offset > bytes)
    return invalid(`Upload-Offset must be a whole number from 0 to ${bytes}`, 400);
  const write = (content: Uint8Array) => ask(requestOf('write', id, { offset, content }));
  let reply = await write(NO_BYTES);
  for await (const content of inPieces(body)) {
    if (offset + content.length > bytes)
      throw new HearsayError(
        'TOO_LARGE',
        `the file is longer than the ${bytes} bytes that its row states`,
      );
    if (reply.outcome !== 'done' && reply.offset >= offset) reply = await write(content);
    offset += content.length;
  }
  while (reply.outcome !== 'done' && reply.offset === bytes) reply = await write(NO_BYTES);
  const durable = reply.outcome === 'done';
  // After a gap or a change of members, the status must not suggest that these bytes are stored.
  return jsonAnswer(
    { durable, offset: reply.offset },
    {},
    durable ? 200 : reply.offset < offset ? 409 : 202,
  );
}

async function* inPieces(body: HttpRequest['body']): AsyncGenerator<Uint8Array> {
  // Ending this iterator would close the connection before the answer.
  const chunks = body?.[Symbol.asyncIterator]();
  const next = async (): Promise<Uint8Array | undefined> =>
    (await chunks?.next().catch(() => undefined))?.value as Uint8Array | undefined;
  const piece = Buffer.allocUnsafe(LIMITS.filePieceBytes);
  let length = 0;
  try {
    for (let chunk = await next(); chunk !== undefined; chunk = await next()) {
      for (let at = 0; at < chunk.length; ) {
        const part = chunk.subarray(at, at + piece.length - length);
        piece.set(part, length);
        at += part.length;
        length = (length + part.length) % piece.length;
        if (length === 0) yield piece;
      }
    }
    if (length > 0) yield piece.subarray(0, length);
  } finally {
    // Some clients read an error only after they have sent the whole body.
    void (async () => {
      while ((await next()) !== undefined);
    })();
  }
}

interface Download {
  readonly ask: Ask;
  readonly request: HttpRequest;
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

async function download(
  { ask, request, folder }: Download,
  grant: FileGrant,
  caching: string,
): Promise<HttpAnswer> {
  const { id, bytes, type, hash, name = hash } = grant;
  const tag = `"${hash}"`;
  const { 'if-range': ifRange = tag, 'if-none-match': known = '' } = request.headers;
  const range = ifRange === tag ? rangeIn(String(request.headers['range']), bytes) : null;
  const [start, end] = range ?? [0, bytes];
  if (range !== null && start >= end)
    return invalid(`the file has ${bytes} bytes`, 416, { 'Content-Range': `bytes */${bytes}` });
  if ((await readPiece(ask, id, 0, 0)) === null) throw awaited();
  const contentType = inertType(type);
  const cache = { ETag: tag, 'Cache-Control': caching };
  if (String(known).includes(tag))
    return {
      status: 304,
      contentType,
      body: '',
      headers: { ...cache, 'Content-Length': String(bytes) },
    };
  async function* content(): AsyncGenerator<Uint8Array> {
    let sent = 0;
    for await (const piece of folder === undefined ? [] : checkedPieces(folder, id, start, end)) {
      expectOpen(request);
      sent += piece.length;
      yield piece;
    }
    if (sent === end - start) return;
    // The hash of the other copy needs its beginning too.
    for await (const piece of relayed(ask, grant, start, end)) {
      if (sent < piece.length) yield piece.subarray(sent);
      sent = Math.max(0, sent - piece.length);
    }
  }
  return {
    status: range === null ? 200 : 206,
    contentType,
    body: '',
    content: content(),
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
function rangeIn(header: string, bytes: number): [start: number, end: number] | null {
  const [, first, last] = /^bytes=(\d*)-(\d*)$/.exec(header) ?? [];
  if (first) return [Number(first), last ? Math.min(bytes, Number(last) + 1) : bytes];
  return last ? [Math.max(0, bytes - Number(last)), bytes] : null;
}

/** Withholds the last piece of a whole file that has another hash, so the client sees a failed download. */
async function* relayed(
  ask: Ask,
  { id, bytes, hash }: FileGrant,
  start: number,
  end: number,
): AsyncGenerator<Uint8Array> {
  const running = end - start === bytes ? createHash('sha256') : null;
  const ahead: Promise<Uint8Array | null>[] = [];
  for (let offset = start; offset < end || ahead.length > 0; ) {
    for (; offset < end && ahead.length < READ_AHEAD; offset += LIMITS.filePieceBytes) {
      const reading = readPiece(ask, id, offset, end);
      reading.catch(() => {});
      ahead.push(reading);
    }
    const piece = await ahead.shift();
    if (!piece) throw awaited();
    running?.update(piece);
    if (ahead.length === 0 && running !== null && running.digest('hex') !== hash)
      throw new HearsayError('UNAVAILABLE', `the stored file ${id} is damaged`);
    yield piece;
  }
}
