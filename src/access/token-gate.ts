/**
 * Admits only clients with a valid token, sent in the hello or as `Authorization: Bearer TOKEN`. A connection or
 * request ends when its token does.
 */

import { HearsayError } from '../base/errors.js';
import type { Scheduler } from '../ports/scheduler.js';
import type {
  Connection,
  HttpService,
  Listener,
  ListenInit,
  Transport,
} from '../ports/transport.js';
import type { Visitor } from '../ports/visitor.js';
import { decodeFrame, encodeFrames } from '../wire/codec.js';
import { CredentialWatch } from './credential-watch.js';
import { type Admitted, endOf, readToken, type TokenKeys } from './tokens.js';

type OnHttp = NonNullable<ListenInit['onHttp']>;

export interface TokenGateInit {
  readonly inner: Transport;
  readonly scheduler: Scheduler;
  /** Those that hold now. */
  readonly keys: () => TokenKeys;
  /** Connections need a token too. False at a replica, whose peers prove the cluster key. */
  readonly asksConnections: boolean;
}

export class TokenGate implements Transport {
  readonly #init: TokenGateInit;
  readonly #admitted = new Map<Connection, Admitted>();
  readonly #watch: CredentialWatch<TokenKeys>;

  constructor(init: TokenGateInit) {
    this.#init = init;
    this.#watch = new CredentialWatch(init.scheduler, init.keys);
  }

  dial(address: string): Promise<Connection> {
    return this.#init.inner.dial(address);
  }

  /** Returns the user of an admitted connection. */
  visitorAt(connection: Connection): Visitor | null {
    return this.#admitted.get(connection) ?? null;
  }

  listen(init: ListenInit): Promise<Listener> {
    const { inner, asksConnections } = this.#init;
    const { onHttp, httpService, onConnection } = init;
    return inner.listen({
      ...init,
      onConnection: asksConnections ? (each) => this.#ask(each, onConnection) : onConnection,
      ...(onHttp === undefined ? {} : { onHttp: this.#guarded(onHttp) }),
      ...(httpService === undefined ? {} : { httpService: this.#introducing(httpService) }),
    });
  }

  #guarded(onHttp: OnHttp): OnHttp {
    return async (path, authorization) => {
      const visitor = isOpen(path) ? null : await this.#visitorBy(authorization);
      return visitor instanceof HearsayError ? refusal(visitor) : onHttp(path);
    };
  }

  /** Passes the authenticated user, or the refusal, to the service. */
  #introducing(service: HttpService): HttpService {
    return {
      path: service.path,
      answer: async (request) => {
        const visitor = await this.#visitorBy(request.headers['authorization']);
        if (request.objection !== null) return service.answer(request);
        if (visitor instanceof HearsayError)
          return service.answer({ ...request, objection: visitor.message });
        return service.answer({
          ...request,
          visitor,
          signal: this.#signalFor(visitor, request.signal),
        });
      },
    };
  }

  /** Returns the user that this header authenticates, or the refusal. */
  async #visitorBy(
    authorization: string | readonly string[] | undefined,
  ): Promise<Admitted | HearsayError> {
    const [, token] = /^Bearer +(\S+)$/i.exec(String(authorization ?? '')) ?? [];
    try {
      return await readToken(this.#init.keys(), token);
    } catch (error) {
      if (error instanceof HearsayError) return error;
      throw error;
    }
  }

  /** Buffers frames until the token in the hello is verified. */
  #ask(connection: Connection, onConnection: ListenInit['onConnection']): void {
    const frames: Uint8Array[] = [];
    let isOver = false;
    connection.onClose = () => {
      isOver = true;
    };
    const admit = (admitted: Admitted): void => {
      if (isOver) return;
      this.#admitted.set(connection, admitted);
      onConnection(connection);
      const stop = this.#onTokenEnd(admitted, (error) => turnOut(connection, error));
      const { onClose } = connection;
      connection.onClose = (error) => {
        stop();
        this.#admitted.delete(connection);
        onClose(error);
      };
      for (const frame of frames) connection.onFrame(frame);
    };
    connection.onFrame = (frame) => {
      if (frames.push(frame) > 1) return;
      readToken(this.#init.keys(), tokenIn(frame)).then(admit, (error: unknown) => {
        if (!(error instanceof HearsayError)) throw error;
        turnOut(connection, error);
      });
    };
  }

  /** Returns a signal that aborts when the client has gone, or with the error when the token ends. */
  #signalFor(admitted: Admitted, gone: AbortSignal): AbortSignal {
    if (gone.aborted) return gone;
    const ended = new AbortController();
    const stop = this.#onTokenEnd(admitted, (error) => ended.abort(error));
    gone.addEventListener('abort', () => {
      stop();
      ended.abort(gone.reason);
    });
    return ended.signal;
  }

  #onTokenEnd(admitted: Admitted, end: (error: HearsayError) => void): () => void {
    return this.#watch.add((keys) => endOf(admitted, keys, this.#init.scheduler.wallMs()), end);
  }
}

/** Load balancers send no token, and the page must load before it can ask for one. */
const isOpen = (path: string): boolean => path !== '/metrics';

const refusal = ({ message }: HearsayError) => ({
  status: 401,
  contentType: 'text/plain; charset=utf-8',
  body: `${message}\n`,
  headers: { 'WWW-Authenticate': 'Bearer' },
});

function tokenIn(frame: Uint8Array): string | undefined {
  try {
    const [hello] = decodeFrame(frame);
    return hello?.kind === 'hello' && hello.role === 'client' ? hello.token : undefined;
  } catch (error) {
    if (error instanceof HearsayError) return undefined;
    throw error;
  }
}

function turnOut(connection: Connection, { code, message }: HearsayError): void {
  for (const frame of encodeFrames([{ kind: 'rejected', code, message }])) connection.send(frame);
  connection.close({ kind: 'protocol-error', message });
}
