/**
 * The HTTP side of a listener. Health checks, metrics and pages accept only GET and HEAD. The service has its own
 * path, accepts bodies, supports CORS, and may stream its answers.
 */

import { type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { HearsayError } from '../../../base/errors.js';
import { indexOrEnd } from '../../../base/text/index-or-end.js';
import { LIMITS } from '../../../base/limits.js';
import { RequestEnd } from '../../../base/request-signal.js';
import type { HttpAnswer, HttpRequest, HttpService, ListenInit } from '../../ports/transport.js';
import { isCrossOrigin } from './web-access.js';

const plain = (status: number, body: string): HttpAnswer => ({
  status,
  contentType: 'text/plain; charset=utf-8',
  body: `${body}\n`,
});

const NOT_FOUND = plain(404, 'there is no such path');
const ONLY_GET = plain(405, 'only GET and HEAD are answered here');
const FAILED = plain(500, 'the request failed; see the log of this process');

const EXPOSED = 'Hearsay-Timestamp, Retry-After, WWW-Authenticate';
const EXPOSED_OF_FILE = `${EXPOSED}, Accept-Ranges, Content-Disposition, Content-Range, ETag`;

/** The pause between life signs in a stream. Some proxies close a connection after half a minute of silence. */
const LIFE_MS = 15_000;

/** The listener's handlers for HTTP. */
export interface HttpSide {
  readonly onHttp: NonNullable<ListenInit['onHttp']>;
  readonly service: HttpService | null;
  /** Returns the reason to keep this request from the service, or null. */
  readonly objectionTo: (request: IncomingMessage) => string | null;
  /** Returns the IP address of a request's client. */
  readonly clientOf: (request: IncomingMessage) => string;
  /** Returns the origin of a page that may read the answer, or null. */
  readonly allowedOriginOf: (request: IncomingMessage) => string | null;
  /** `what` is the method and the path. */
  readonly onFailure: (what: string, error: unknown) => void;
}

/** Moves one connection between the states of `Admission`. */
export interface HttpDeadlines {
  /** Starts the short deadline, within which the request must be complete. */
  readonly begin: () => void;
  /** Lifts the deadline for a request to the service. Returns false if the listener is full. */
  readonly accept: (request: IncomingMessage) => boolean;
  /** Suspends the deadline. Call the returned function when the answer is ready. */
  readonly wait: () => () => void;
  /** Starts the long deadline of an idle connection. */
  readonly rest: () => void;
  /** Closes the connection if one step of a long transfer outlasts that deadline. */
  readonly limit: <Value>(step: Promise<Value>) => Promise<Value>;
}

/** Java's client offers HTTP/2 by default, and Node would stop parsing before the body. So only WebSocket counts as an upgrade. */
export const offersWebSocket = ({ headers }: IncomingMessage): boolean =>
  headers.upgrade?.toLowerCase() === 'websocket';

/** Answers the requests of one connection in turn. Each request has its own deadline, origin check and token. */
export class HttpConnection {
  /** The bytes that had arrived when the last answer ended. */
  answeredBytes = 0;
  readonly #socket: Socket;
  readonly #side: HttpSide;
  readonly #deadlines: HttpDeadlines;
  /** The response in progress, then those of pipelined requests. */
  readonly #queue: ServerResponse[] = [];
  #isClosing = false;

  constructor(socket: Socket, side: HttpSide, deadlines: HttpDeadlines) {
    this.#socket = socket;
    this.#side = side;
    this.#deadlines = deadlines;
  }

  get isBusy(): boolean {
    return this.#queue.length > 0;
  }

  /** Whether the request in progress may have taken effect, or its answer has begun. */
  get owesAnswer(): boolean {
    const [response] = this.#queue;
    return response !== undefined && (response.req.complete || response.headersSent);
  }

  /** Whether the first bytes of the next request have arrived, but not its whole header. */
  get hasPartialHeader(): boolean {
    return !this.isBusy && this.#socket.bytesRead > this.answeredBytes;
  }

  onRequest(response: ServerResponse): void {
    const waiting = this.#queue.push(response);
    if (waiting === 1) this.#begin(response);
    else if (waiting > LIMITS.httpPipelinedRequests) this.#socket.destroy();
  }

  closeAfterAnswer(): void {
    this.#isClosing = true;
  }

  #begin(response: ServerResponse): void {
    const { req: request } = response;
    const { service, onFailure } = this.#side;
    const { path, query } = targetOf(request.url ?? '/');
    const ended = new RequestEnd();
    this.#deadlines.begin();
    // Node emits `close` after a complete answer too.
    response.on('close', () => {
      ended.abort();
      // Node discards the rest of an unread body, which must still arrive within the deadline.
      if (request.complete) this.#next();
      else request.on('end', () => this.#next());
    });
    const answered =
      service !== null && isUnder(path, service)
        ? this.#askService(response, service, { path, query }, ended)
        : this.#askEndpoint(response, path);
    answered.catch((error: unknown) => {
      onFailure(`${request.method} ${path}`, error);
      if (response.headersSent) response.end();
      else this.#writeHead(response, FAILED).end(FAILED.body);
    });
  }

  #next(): void {
    this.#queue.shift();
    this.answeredBytes = this.#socket.bytesRead;
    this.#deadlines.rest();
    const [next] = this.#queue;
    if (this.#isClosing) this.#socket.destroySoon();
    else if (next !== undefined && this.#socket.writable) this.#begin(next);
  }

  /** Answers HEAD like GET. Node omits the body. */
  async #askEndpoint(response: ServerResponse, path: string): Promise<void> {
    const { method, headers } = response.req;
    let answer = ONLY_GET;
    if (method === 'GET' || method === 'HEAD') {
      const endWait = this.#deadlines.wait();
      try {
        answer = (await this.#side.onHttp(path, headers.authorization)) ?? NOT_FOUND;
      } finally {
        endWait();
      }
    }
    this.#writeHead(response, answer).end(answer.body);
  }

  async #askService(
    response: ServerResponse,
    service: HttpService,
    { path, query }: Target,
    ended: RequestEnd,
  ): Promise<void> {
    const { req: request } = response;
    const { method = 'GET', headers } = request;
    const origin = this.#side.allowedOriginOf(request);
    const objection = this.#side.objectionTo(request);
    if (method === 'OPTIONS' && 'access-control-request-method' in headers) {
      const answer =
        origin === null
          ? plain(403, objection ?? 'a preflight needs an Origin')
          : preflight(request);
      this.#writeHead(response, answer, origin).end(answer.body);
      return;
    }
    const answer = await service.answer({
      method,
      path,
      query,
      headers,
      objection,
      isCrossOrigin: isCrossOrigin(request),
      signal: ended,
      connection: this,
      clientAddress: () => this.#side.clientOf(request),
      accepted: () => this.#deadlines.accept(request),
      readBody: () => readBody(request),
      body: { [Symbol.asyncIterator]: () => this.#chunksOf(request) },
    });
    this.#writeHead(response, answer, origin);
    if (answer.content !== undefined && method !== 'HEAD')
      await sendContent(response, answer.content, this.#deadlines);
    else if (answer.more === undefined || method === 'HEAD') response.end(answer.body);
    else await stream(response, answer, answer.more);
    // Neither an unread answer nor an endless body may keep the connection's slot for ever.
    if (!request.complete) this.#deadlines.begin();
    else if (this.#socket.writableLength > 0) this.#deadlines.rest();
  }

  #chunksOf(request: IncomingMessage): AsyncIterator<Uint8Array> {
    const chunks: AsyncIterator<Uint8Array> = request[Symbol.asyncIterator]();
    return { next: () => this.#deadlines.limit(chunks.next()) };
  }

  #writeHead(
    response: ServerResponse,
    answer: HttpAnswer,
    origin: string | null = null,
  ): ServerResponse {
    const headers = headersOf(answer);
    if (this.#isClosing) headers['Connection'] = 'close';
    if (origin !== null) {
      headers['Access-Control-Allow-Origin'] = origin;
      headers['Access-Control-Expose-Headers'] = answer.headers?.['ETag']
        ? EXPOSED_OF_FILE
        : EXPOSED;
    }
    // An `<img>` sends no origin, and a later `fetch` must not get that answer from the cache.
    if (origin !== null || headers['Cache-Control'] !== 'no-store') headers['Vary'] = 'Origin';
    return response.writeHead(answer.status, headers);
  }
}

/** Answers a CORS preflight from an allowed origin. Browsers send no token with a preflight. */
const preflight = ({ headers }: IncomingMessage): HttpAnswer => ({
  ...plain(200, 'allowed'),
  headers: {
    'Access-Control-Allow-Methods': 'GET, HEAD, POST',
    'Access-Control-Allow-Headers': headers['access-control-request-headers'] ?? '',
    'Access-Control-Max-Age': '7200',
  },
});

type Target = Pick<HttpRequest, 'path' | 'query'>;

/** Splits a request's URL, and drops the path's trailing slashes. Proxies may send an absolute URL. */
function targetOf(url: string): Target {
  const relative = url[0] === '/' ? url : url.replace(/^https?:\/\/[^/?]*/i, '');
  const target = relative.slice(0, indexOrEnd(relative, '#'));
  const queryAt = indexOrEnd(target, '?');
  let end = queryAt;
  while (target[end - 1] === '/') end--;
  return { path: target.slice(0, end) || '/', query: target.slice(queryAt + 1) };
}

const isUnder = (path: string, { path: own }: HttpService): boolean =>
  path.startsWith(own) && (path.length === own.length || path[own.length] === '/');

/** Explains an error code of Node's HTTP parser. */
export function describeUnreadable(code: string): { status: number; words: string } {
  switch (code) {
    case 'HPE_HEADER_OVERFLOW':
      return {
        status: 431,
        words: `the HTTP header is longer than ${LIMITS.httpHeaderBytes} bytes`,
      };
    case 'HPE_INVALID_EOF_STATE':
      return { status: 400, words: 'the connection ended before the HTTP request was complete' };
    case 'HPE_INVALID_CHUNK_SIZE':
      return {
        status: 400,
        words: 'each chunk of an HTTP body must begin with its size in hexadecimal',
      };
    case 'HPE_INVALID_CONTENT_LENGTH':
    case 'HPE_UNEXPECTED_CONTENT_LENGTH':
    case 'HPE_INVALID_TRANSFER_ENCODING':
      return {
        status: 400,
        words:
          'an HTTP body needs either one Content-Length in digits, or Transfer-Encoding: chunked',
      };
    default:
      return { status: 400, words: 'this is neither HTTP nor WebSocket' };
  }
}

/** Answers on a bare socket and closes it, after an unreadable request or a refused upgrade. */
export function answerSocket(socket: Duplex, status: number, words: string): void {
  const answer = plain(status, words);
  const headers = Object.entries(headersOf(answer)).map(([name, value]) => `${name}: ${value}`);
  const head = [`HTTP/1.1 ${status} ${STATUS_CODES[status]}`, ...headers, 'Connection: close'];
  socket.once('finish', () => socket.destroy());
  socket.end(`${head.join('\r\n')}\r\n\r\n${answer.body}`);
}

function headersOf(answer: HttpAnswer): Record<string, string> {
  const headers: Record<string, string> = {
    'Content-Type': answer.contentType,
    'Cache-Control': 'no-store',
  };
  // Without this header, nginx holds a stream back until its buffer is full.
  if (answer.more !== undefined) headers['X-Accel-Buffering'] = 'no';
  else headers['Content-Length'] = String(Buffer.byteLength(answer.body));
  if (answer.status === 405) headers['Allow'] = 'GET, HEAD';
  return Object.assign(headers, answer.headers);
}

/** Returns null for an oversized body. Such a body is drained, so that the client can receive the answer. */
function readBody(request: IncomingMessage): Promise<Uint8Array | null> {
  return new Promise((resolve, reject) => {
    const pieces: Uint8Array[] = [];
    let size = 0;
    const onClose = (): void => {
      if (!request.readableEnded) reject(new HearsayError('INVALID', 'the body has no end'));
    };
    if (request.destroyed) return onClose();
    request.on('data', (piece: Uint8Array) => {
      size += piece.length;
      if (size <= LIMITS.httpBodyBytes) pieces.push(piece);
    });
    request.on('end', () => resolve(size > LIMITS.httpBodyBytes ? null : Buffer.concat(pieces)));
    request.on('close', onClose);
  });
}

const drainedOrClosed = (response: ServerResponse): Promise<void> =>
  new Promise((resolve) => {
    const done = (): void => {
      response.off('drain', done).off('close', done);
      resolve();
    };
    response.on('drain', done).on('close', done);
  });

/** Sends the body and then each piece, with backpressure. */
async function stream(
  response: ServerResponse,
  { body, lifeSign = '' }: HttpAnswer,
  pieces: AsyncIterable<string>,
): Promise<void> {
  response.write(body);
  const timer = setInterval(() => {
    if (!response.writableNeedDrain) response.write(lifeSign);
  }, LIFE_MS);
  try {
    for await (const piece of pieces) {
      if (response.destroyed) break;
      if (!response.write(piece)) await drainedOrClosed(response);
    }
  } finally {
    clearInterval(timer);
  }
  response.end();
}

/** Only a closed connection shows a client that the content is incomplete. */
async function sendContent(
  response: ServerResponse,
  content: AsyncIterable<Uint8Array>,
  { limit }: HttpDeadlines,
): Promise<void> {
  const { socket } = response.req;
  // A proxy takes a connection that closes before the header for a dead server.
  response.flushHeaders();
  try {
    for await (const piece of content) {
      if (socket.destroyed) return;
      // Unlike `drain`, the callback proves that the piece's memory is free.
      const written = new Promise<void>((resolve) => {
        socket.once('close', resolve);
        response.write(piece, () => {
          socket.off('close', resolve);
          resolve();
        });
      });
      await limit(written);
    }
    response.end();
  } catch (error) {
    if (response.destroyed) return;
    response.destroy();
    throw error;
  }
}
