/**
 * Admits only clients with a valid token, sent in the hello or as `Authorization: Bearer TOKEN`. A watch may have
 * the token in its URL. A connection or request ends when its token does. A client without any token may be a guest (rule A51).
 */

import { NO_CLAIMS } from '../../base/claims.js';
import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { RequestEnd, type RequestSignal } from '../../base/request-signal.js';
import { NOT_PUBLIC } from '../../base/text/token-needed.js';
import type { Scheduler } from '../ports/scheduler.js';
import type {
  Connection,
  HttpAnswer,
  HttpRequest,
  HttpService,
  Listener,
  ListenInit,
  Transport,
} from '../ports/transport.js';
import type { Visitor } from '../ports/visitor.js';
import { decodeFrame } from '../../wire/codec.js';
import type { ClientHello } from '../../wire/messages.js';
import { agreedVersion, OLDEST_PROTOCOL } from '../../wire/versions.js';
import { AdmittedConnection, reject } from './admitted-connection.js';
import { CredentialCheck } from './credential-check.js';
import { type Admitted, endOf, readToken, type TokenKeys, unauthorized } from './tokens.js';

type OnHttp = NonNullable<ListenInit['onHttp']>;

export interface TokenGateInit {
  readonly inner: Transport;
  readonly scheduler: Scheduler;
  /** Those that hold now. */
  readonly keys: () => TokenKeys;
  /** Connections need a token too. False at a replica, whose peers prove the cluster key. */
  readonly asksConnections: boolean;
  /** The service has a public query. @default false */
  readonly admitsGuests?: boolean;
}

export class TokenGate implements Transport {
  readonly #init: TokenGateInit;
  readonly #admitted = new Map<Connection, AdmittedConnection>();
  readonly #guests = new WeakSet<Connection>();
  /** Tokens with a correct signature. An HTTP client sends the same token with every request. */
  readonly #verified = new Map<string, Admitted>();
  readonly #check: CredentialCheck<TokenKeys>;

  constructor(init: TokenGateInit) {
    this.#init = init;
    this.#check = new CredentialCheck(init.scheduler, init.keys);
  }

  dial(address: string): Promise<Connection> {
    return this.#init.inner.dial(address);
  }

  /** Returns the user of an admitted connection. */
  visitorAt(connection: Connection): Visitor | null {
    if (this.#guests.has(connection)) return guestAt(connection.clientAddress ?? connection.remote);
    const held = this.#admitted.get(connection);
    if (held === undefined) return null;
    const { user, isAdministrator, isReader = false } = held.admitted;
    return {
      user,
      isAdministrator,
      isReader,
      get claims() {
        return held.admitted.claims;
      },
      renewToken: (token) => held.renew(token),
    };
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
      if (isOpen(path)) return onHttp(path);
      const visitor = await this.#verify(bearerOf(authorization));
      if (visitor instanceof HearsayError) return refusal(visitor);
      // Anybody may be able to sign up with a provider.
      if (visitor.issuer === 'cluster') return onHttp(path);
      return refusal(unauthorized(`${path} needs a token from "hearsay token make"`));
    };
  }

  /** Passes the authenticated user, or the refusal, to the service. */
  #introducing(service: HttpService): HttpService {
    return {
      path: service.path,
      answer: async (given) => {
        const { request, urlToken } = withoutUrlToken(given);
        if (request.objection !== null) return service.answer(request);
        const visitor = await this.#visitorOf(request, urlToken);
        if (visitor instanceof HearsayError) {
          const { message: objection, code: objectionCode } = visitor;
          const hasToken = urlToken !== null || 'authorization' in request.headers;
          const guest = hasToken ? undefined : guestAt(request.clientAddress?.() ?? '');
          const answer = await service.answer({ ...request, objection, objectionCode, guest });
          return withChallenge(answer, urlToken ?? bearerOf(request.headers['authorization']));
        }
        // A spread would give each request its own hidden class.
        const { method, path, query, headers, objection, accepted, readBody, body } = request;
        return service.answer({
          method,
          path,
          query,
          headers,
          objection,
          connection: request.connection,
          accepted,
          readBody,
          body,
          visitor,
          signal: this.#signalFor(visitor, request.signal),
        });
      },
    };
  }

  /** URLs end up in logs, so only an EventSource, which can set no header, may put a user's token there. */
  async #visitorOf(
    { path, headers }: HttpRequest,
    urlToken: string | null,
  ): Promise<Admitted | HearsayError> {
    if (urlToken === null) return this.#verify(bearerOf(headers['authorization']));
    const remedy = 'send the header "Authorization: Bearer TOKEN"';
    if (!path.startsWith('/v1/watch/'))
      return unauthorized(`only a watch takes access_token: ${remedy}`);
    const visitor = await this.#verify(urlToken);
    if (visitor instanceof HearsayError || !(visitor.isAdministrator || visitor.isReader))
      return visitor;
    return unauthorized(
      `${visitor.isReader ? "a reader's" : "an administrator's"} token must not be in a URL: ${remedy}`,
    );
  }

  /** Returns the token's user, or the refusal. */
  async #verify(token = ''): Promise<Admitted | HearsayError> {
    const keys = this.#init.keys();
    const known = this.#verified.get(token);
    const isInDoubt = known?.issuer === 'provider' && keys.provider?.isOverdue === true;
    if (known !== undefined && !isInDoubt)
      return endOf(known, keys, this.#init.scheduler.wallMs()) ?? known;
    if (token.length > LIMITS.tokenLength) {
      return unauthorized(
        `a token has at most ${LIMITS.tokenLength} characters: give it fewer claims`,
      );
    }
    try {
      const admitted = await readToken(keys, token);
      if (this.#verified.size >= LIMITS.verifiedTokens) this.#verified.clear();
      this.#verified.set(token, admitted);
      return admitted;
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
    const admit = (admitted: Admitted | HearsayError, version: number): void => {
      if (isOver) return;
      if (admitted instanceof HearsayError) return reject(connection, admitted);
      const { scheduler } = this.#init;
      const held = new AdmittedConnection(
        { scheduler, connection, version, verify: (token) => this.#verify(token) },
        admitted,
      );
      this.#admitted.set(connection, held);
      onConnection(connection);
      const stop = this.#onTokenEnd(held, (error) => reject(connection, error));
      const { onClose } = connection;
      connection.onClose = (error) => {
        stop();
        held.stop();
        this.#admitted.delete(connection);
        onClose(error);
      };
      for (const frame of frames) connection.onFrame(frame);
    };
    connection.onFrame = (frame) => {
      if (frames.push(frame) > 1) return;
      const hello = helloIn(frame);
      if (hello?.guest === true && hello.token === undefined)
        return this.#admitGuest(connection, frame, onConnection);
      const version = hello === undefined ? OLDEST_PROTOCOL : agreedVersion(hello.protocol);
      void this.#verify(hello?.token).then((admitted) => admit(admitted, version));
    };
  }

  #admitGuest(
    connection: Connection,
    hello: Uint8Array,
    onConnection: ListenInit['onConnection'],
  ): void {
    if (this.#init.admitsGuests !== true) return reject(connection, unauthorized(NOT_PUBLIC));
    this.#guests.add(connection);
    onConnection(connection);
    connection.onFrame(hello);
  }

  /** Returns a signal that aborts when the client has gone, or with the error when the token ends. */
  #signalFor(admitted: Admitted, gone: RequestSignal): RequestSignal {
    if (gone.aborted) return gone;
    const ended = new RequestEnd();
    const stop = this.#onTokenEnd({ admitted }, (error) => ended.abort(error));
    gone.addEventListener('abort', () => {
      stop();
      ended.abort(gone.reason);
    });
    return ended;
  }

  #onTokenEnd(
    holder: { readonly admitted: Admitted },
    end: (error: HearsayError) => void,
  ): () => void {
    return this.#check.add(
      (keys) => endOf(holder.admitted, keys, this.#init.scheduler.wallMs()),
      end,
    );
  }
}

const guestAt = (guestAddress: string): Visitor => ({
  user: '',
  isAdministrator: false,
  claims: NO_CLAIMS,
  guestAddress,
});

/** Load balancers send no token, and the page must load before it can ask for one. */
const isOpen = (path: string): boolean => path !== '/metrics';

const refusal = ({ message }: HearsayError) => ({
  status: 401,
  contentType: 'text/plain; charset=utf-8',
  body: `${message}\n`,
  headers: { 'WWW-Authenticate': 'Bearer' },
});

/** Lets a client distinguish a missing or bad token from a missing role, which also has status 403. */
function withChallenge(answer: HttpAnswer, token: string | undefined): HttpAnswer {
  if (answer.status !== 403) return answer;
  const challenge = token === undefined ? 'Bearer' : 'Bearer error="invalid_token"';
  return { ...answer, headers: { ...answer.headers, 'WWW-Authenticate': challenge } };
}

function helloIn(frame: Uint8Array): ClientHello | undefined {
  try {
    const [hello] = decodeFrame(frame);
    return hello?.kind === 'hello' && hello.role === 'client' ? hello : undefined;
  } catch (error) {
    if (error instanceof HearsayError) return undefined;
    throw error;
  }
}

const bearerOf = (authorization: HttpRequest['headers'][string]): string | undefined =>
  /^Bearer +(\S+)$/i.exec(String(authorization ?? ''))?.[1];

/** Takes `access_token` (RFC 6750) out of the query, so that no error message can repeat the token. */
function withoutUrlToken(request: HttpRequest): { request: HttpRequest; urlToken: string | null } {
  if (!request.query.includes('access_token=')) return { request, urlToken: null };
  const others = request.query.split('&').filter((pair) => !pair.startsWith('access_token='));
  const urlToken = new URLSearchParams(request.query).get('access_token');
  return { request: { ...request, query: others.join('&') }, urlToken };
}
