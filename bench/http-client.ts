/** JSON over kept-alive HTTP connections. The benchmark uses the same client for hearsay, etcd and CouchDB. */

import { Client, type Dispatcher, Pool } from 'undici';
import { assert } from '../src/base/assert.js';
import { HOST, type PeerSession } from './beside/peer.js';
import type { Shape } from './plan.js';

const TIMESTAMP_HEADER = 'hearsay-timestamp';

interface JsonAnswer {
  readonly body: unknown;
  /** Empty in the answers of other stores. */
  readonly timestamp: string;
}

interface JsonRequest {
  readonly method: 'GET' | 'POST' | 'PUT';
  readonly path: string;
  readonly body?: unknown;
  readonly headers?: Record<string, string>;
  /** Every other status is an error. @default 200 */
  readonly status?: number;
}

export interface JsonClient {
  send(request: JsonRequest): Promise<JsonAnswer>;
  close(): void;
}

export const connectionsFor = (shape: Shape): number => (shape === 'single' ? 1 : 64);

export function openJson(port: number, connections: number): JsonClient {
  const origin = `http://${HOST}:${port}`;
  const client = connections === 1 ? new Client(origin) : new Pool(origin, { connections });
  return {
    send: ({ method, path, body, headers = {}, status = 200 }) =>
      new Promise((resolve, reject) => {
        const text = body === undefined ? null : JSON.stringify(body);
        client.dispatch(
          { path, method, headers, body: text },
          new AnswerReader(path, status, resolve, reject),
        );
      }),
    close: () => void client.destroy(),
  };
}

class AnswerReader implements Dispatcher.DispatchHandler {
  readonly #onError: (error: Error) => void;
  readonly #onAnswer: (answer: JsonAnswer) => void;
  readonly #path: string;
  readonly #expected: number;
  readonly #pieces: Buffer[] = [];
  #status = 0;
  #timestamp = '';

  constructor(
    path: string,
    expected: number,
    onAnswer: (answer: JsonAnswer) => void,
    onError: (error: Error) => void,
  ) {
    this.#path = path;
    this.#expected = expected;
    this.#onAnswer = onAnswer;
    this.#onError = onError;
  }

  onRequestStart(): void {}

  onResponseStart(_: unknown, status: number, headers: Record<string, unknown>): void {
    this.#status = status;
    this.#timestamp = (headers[TIMESTAMP_HEADER] as string | undefined) ?? '';
  }

  onResponseData(_: unknown, piece: Buffer): void {
    this.#pieces.push(piece);
  }

  onResponseError(_: unknown, error: Error): void {
    this.#onError(error);
  }

  onResponseEnd(): void {
    const text = Buffer.concat(this.#pieces).toString();
    if (this.#status !== this.#expected)
      this.#onError(new Error(`${this.#path} failed with ${this.#status}: ${text.trim()}`));
    else this.#onAnswer({ body: JSON.parse(text), timestamp: this.#timestamp });
  }
}

/** A session over HTTP: each request carries the timestamp of the latest answer. */
export function openHttpSession(frontend: string, shape: Shape): PeerSession {
  const client = openJson(Number(new URL(frontend).port), connectionsFor(shape));
  let timestamp = '';
  const post = async (path: string, args: unknown): Promise<unknown> => {
    const headers = { 'Hearsay-Timestamp': timestamp };
    const answer = await client.send({ method: 'POST', path, body: args, headers });
    timestamp = answer.timestamp;
    assert(timestamp !== '', 'every answer carries the session');
    return answer.body;
  };
  return {
    update: (name, args, { minCopies }) =>
      post(`/v1/update/${name}?user=bench&minCopies=${minCopies}`, args),
    query: (name, args, { consistency }) =>
      post(`/v1/query/${name}?user=bench&consistency=${consistency}`, args) as ReturnType<
        PeerSession['query']
      >,
    close: () => Promise.resolve(client.close()),
  };
}
