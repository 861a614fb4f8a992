/**
 * The HTTP side of a listener. Health checks, metrics and pages accept only GET and HEAD. The service has its own
 * path, accepts bodies, and may stream its answers. Each connection carries one request, and has a newcomer's
 * deadline until the body has arrived.
 */

import { once } from 'node:events';
import { type IncomingMessage, ServerResponse, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex, Readable } from 'node:stream';
import { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { HttpAnswer, HttpRequest, HttpService, ListenInit } from '../ports/transport.js';

const plain = (status: number, body: string): HttpAnswer => ({
  status,
  contentType: 'text/plain; charset=utf-8',
  body: `${body}\n`,
});

const NOT_FOUND = plain(404, 'there is no such path');
const ONLY_GET = plain(405, 'only GET and HEAD are answered here');
const FAILED = plain(500, 'the request failed; see the log of this process');

/** The listener's handlers for HTTP. */
export interface HttpSide {
  /** Null: nothing is there. */
  readonly onHttp: NonNullable<ListenInit['onHttp']>;
  readonly service: HttpService | null;
  /** Returns the reason to keep this request from the service, or null. */
  readonly objectionTo: (request: IncomingMessage) => string | null;
  /** Lifts the newcomer's deadline. Returns false if the listener is full. */
  readonly accept: (socket: Duplex) => boolean;
  /** Suspends the deadline. Call the returned function when the answer is ready. */
  readonly wait: (socket: Duplex) => () => void;
  /** `what` is the method and the path. */
  readonly onFailure: (what: string, error: unknown) => void;
}

/**
 * Answers one request; never rejects. A failed answer is 500. HEAD is answered as GET is, and Node leaves
 * the body out.
 */
export async function answerRequest(
  request: IncomingMessage,
  response: ServerResponse,
  side: HttpSide,
  offered: Offered | null = null,
): Promise<void> {
  const path = pathOf(request.url ?? '/');
  const { onHttp, onFailure, service } = side;
  if (service !== null && isUnder(path, service)) {
    return serve(request, response, path, { ...side, service }, offered);
  }
  let answer = ONLY_GET;
  if (request.method === 'GET' || request.method === 'HEAD') {
    const endWait = side.wait(request.socket);
    try {
      answer = (await onHttp(path, request.headers.authorization)) ?? NOT_FOUND;
    } catch (error) {
      onFailure(`GET ${path}`, error);
      answer = FAILED;
    }
    endWait();
  }
  response.writeHead(answer.status, headersOf(answer));
  response.end(answer.body);
}

async function serve(
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
  { service, accept, objectionTo, onFailure }: HttpSide & { readonly service: HttpService },
  offered: Offered | null,
): Promise<void> {
  const known = { objection: objectionTo(request), accepted: () => accept(request.socket) };
  const asked = requestOf(request, response, path, known, offered);
  try {
    const answer = await service.answer(asked);
    response.writeHead(answer.status, headersOf(answer));
    if (answer.more !== undefined && asked.method !== 'HEAD') {
      response.write(answer.body);
      await sendMore(response, answer, asked.signal);
      response.end();
    } else response.end(answer.body);
  } catch (error) {
    onFailure(`${asked.method} ${path}`, error);
    if (!response.headersSent) response.writeHead(FAILED.status, headersOf(FAILED));
    response.end();
  }
}

/** Answers a request for an upgrade other than WebSocket as plain HTTP. Some health checkers always offer HTTP/2. */
export function declineUpgrade(
  request: IncomingMessage,
  socket: Socket,
  head: Uint8Array,
  side: HttpSide,
): void {
  const response = new ServerResponse(request);
  response.assignSocket(socket);
  response.once('finish', () => socket.end());
  void answerRequest(request, response, side, { socket, head });
}

/** The path without query and closing slashes, also of a URL in full, as proxies send it. */
const pathOf = (url: string): string =>
  url
    .replace(/^https?:\/\/[^/?]*/i, '')
    .replace(/[?#].*$/, '')
    .replace(/(?<!\/)\/+$/, '') || '/';

/** Answers on a bare socket and closes it, after an unreadable request or a refused upgrade. */
export function answerSocket(socket: Duplex, status: number, words: string): void {
  const answer = plain(status, words);
  const headers = Object.entries(headersOf(answer)).map(([name, value]) => `${name}: ${value}`);
  const head = [`HTTP/1.1 ${status} ${STATUS_CODES[status]}`, ...headers, '', ''].join('\r\n');
  socket.once('finish', () => socket.destroy());
  socket.end(head + answer.body);
}

function headersOf(answer: HttpAnswer): Record<string, string | number> {
  return {
    'Content-Type': answer.contentType,
    ...(answer.more === undefined ? { 'Content-Length': Buffer.byteLength(answer.body) } : {}),
    'Cache-Control': 'no-store',
    ...(answer.status === 405 ? { Allow: 'GET, HEAD' } : {}),
    ...answer.headers,
    Connection: 'close',
  };
}

/** The rest of an upgrade request, whose body Node does not parse. */
export interface Offered {
  readonly socket: Readable;
  readonly head: Uint8Array;
}

export const isUnder = (path: string, { path: own }: HttpService): boolean =>
  path === own || path.startsWith(`${own}/`);

/** The request as the service sees it. */
export function requestOf(
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
  known: Pick<HttpRequest, 'objection' | 'accepted'>,
  offered: Offered | null,
): HttpRequest {
  const gone = new AbortController();
  response.once('close', () => gone.abort());
  const { method = 'GET', url = '', headers } = request;
  return {
    method,
    path,
    query: /\?([^#]*)/.exec(url)?.[1] ?? '',
    headers,
    ...known,
    signal: gone.signal,
    readBody: () =>
      offered === null
        ? readBytes(request, Number.POSITIVE_INFINITY)
        : readOffered(offered, Number(headers['content-length'] ?? 0)),
  };
}

/** Some clients offer HTTP/2 with each request; the body is what follows on the socket then. */
function readOffered({ socket, head }: Offered, length: number): Promise<Uint8Array | null> {
  if (head.length > 0) socket.unshift(head);
  return readBytes(socket, length);
}

/** Reads up to `length` bytes. An oversized body is drained, so that the client can receive the answer. */
function readBytes(source: Readable, length: number): Promise<Uint8Array | null> {
  if (length === 0) return Promise.resolve(new Uint8Array());
  return new Promise((resolve, reject) => {
    const pieces: Uint8Array[] = [];
    let size = 0;
    const finish = (): void => {
      source.off('data', take);
      resolve(size > LIMITS.httpBodyBytes ? null : Buffer.concat(pieces));
    };
    const take = (piece: Uint8Array): void => {
      size += piece.length;
      if (size <= LIMITS.httpBodyBytes) pieces.push(piece);
      if (size >= length) finish();
    };
    source.on('data', take);
    source.once('end', finish);
    source.once('close', () => reject(new HearsayError('INVALID', 'the body has no end')));
  });
}

/** Some proxies wait for half a minute. */
const LIFE_MS = 15_000;

/** Streams pieces with backpressure. */
export async function sendMore(
  response: ServerResponse,
  { more = NOTHING, lifeSign = '' }: HttpAnswer,
  signal: AbortSignal,
): Promise<void> {
  const timer = setInterval(() => {
    if (!response.writableNeedDrain) response.write(lifeSign);
  }, LIFE_MS);
  try {
    for await (const piece of more) {
      if (signal.aborted) return;
      if (response.write(piece)) continue;
      await once(response, 'drain', { signal }).catch(() => {});
    }
  } finally {
    clearInterval(timer);
  }
}

const NOTHING: NonNullable<HttpAnswer['more']> = { [Symbol.asyncIterator]: async function* () {} };
