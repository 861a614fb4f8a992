/**
 * A store's connection to a front end. It sends each request once, because the store records each attempt. It never
 * gives up: without a network or a token, it keeps trying.
 */

import { HearsayError } from '../base/errors.js';
import type { ConnectInput } from '../client/api.js';
import type { ClientComponents } from '../client/driver.js';
import { FrontendConnection } from '../client/frontend-connection.js';
import { Login, logIn, type LoginOptions, userOf } from '../client/login.js';
import { OwnCluster } from '../client/own-cluster.js';
import { FRONTEND_PATIENCE_MS, GRACE_MS } from '../client/session-requests.js';
import { supports } from '../compat/capabilities.js';
import { noStoredUpdates } from '../compat/older-peers.js';
import type { TimerHandle } from '../platform/ports/scheduler.js';
import { withoutScheme } from '../platform/runtime/address-book.js';
import { Questions } from '../platform/runtime/questions.js';
import { Backoff } from '../platform/runtime/retry.js';
import { show } from '../base/phrases.js';
import { UNKNOWN_CLUSTER } from '../wire/hello-messages.js';
import type {
  ClientToFrontend,
  Failed,
  FrontendHello,
  FrontendToClient,
} from '../wire/messages.js';

/** The pauses between attempts to get a usable token. They stay shorter while the network may be the cause. */
const TOKEN_FIRST_MS = 250;
const TOKEN_OFFLINE_MS = 2000;
const TOKEN_LONGEST_MS = 15_000;

export interface LinkInit {
  readonly components: ClientComponents;
  readonly addresses: readonly string[];
  readonly options: ConnectInput & { readonly user: string; readonly timeoutMs: number };
  /** The cluster that the store has used so far. */
  readonly ownClusterId: () => string | null;
  readonly onHello: (hello: FrontendHello) => void;
  readonly onChange: () => void;
  readonly onAnswerChanged: (watchId: number) => void;
}

export class Link {
  readonly #init: LinkInit;
  readonly #questions = new Questions<FrontendToClient>();
  readonly #cluster = new OwnCluster(() => {});
  readonly #tokenPauses = new Backoff(TOKEN_FIRST_MS, TOKEN_LONGEST_MS);
  #connection: FrontendConnection | null = null;
  #tokenTimer: TimerHandle | null = null;
  #error: HearsayError | null = null;
  #trouble: string | null = null;
  #heardAtMs = 0;
  #probedAtMs = -Infinity;
  #connections = 0;
  #claimsDigest: string | undefined;
  #isClosed = false;

  constructor(init: LinkInit) {
    this.#init = init;
  }

  /** The hello of the front end in use, or null without a connection. */
  get frontend(): FrontendHello | null {
    return this.#connection?.address == null ? null : this.#connection.frontend;
  }

  /** Counts the connections. A watch ends with its connection. */
  get connections(): number {
    return this.#connections;
  }

  /** Identifies the claims of the latest answer, if there was one with claims. */
  get claimsDigest(): string | undefined {
    return this.#claimsDigest;
  }

  /** Why the latest connection or attempt to connect has ended. */
  get trouble(): string | null {
    return this.#trouble;
  }

  /** Why the link has no usable token, unless the network may be the cause. */
  get error(): HearsayError | null {
    return this.#error;
  }

  /** An estimate of the cluster's clock, if the front end has reported it. */
  get clockMs(): number | null {
    const clockMs = this.frontend?.clockMs;
    if (clockMs === undefined || this.#connection === null) return null;
    return clockMs + this.#nowMs - this.#connection.helloAtMs;
  }

  get #nowMs(): number {
    return this.#init.components.scheduler.monotonicMs();
  }

  /** Gets a token, and connects. */
  async start(): Promise<void> {
    const { components, options } = this.#init;
    try {
      const login = await logIn(options, components.scheduler);
      expectUser(login, options.user);
      if (!this.#isClosed) this.#connect(login);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      this.#startLater(error);
    }
  }

  /** Resolves with the reply. If none comes, resolves with a `failed` that is definite only if nothing was sent. */
  ask<Reply extends FrontendToClient>(
    make: (requestId: number) => ClientToFrontend,
  ): Promise<Reply | Failed> {
    const { components, options } = this.#init;
    const { scheduler } = components;
    if (this.frontend === null) {
      const error = new HearsayError('UNAVAILABLE', 'no front end is connected', {
        definite: true,
      });
      return Promise.resolve(failedOf(error));
    }
    return new Promise((resolve) => {
      const id = this.#questions.open((reply) => {
        for (const timer of timers) timer.cancel();
        resolve(reply instanceof HearsayError ? failedOf(reply) : (reply as Reply | Failed));
      });
      const request = make(id);
      const sentAtMs = this.#nowMs;
      const isSilent = (): boolean => this.#heardAtMs <= sentAtMs;
      const timers = [
        scheduler.after(FRONTEND_PATIENCE_MS / 2, () => isSilent() && this.#probe()),
        scheduler.after(FRONTEND_PATIENCE_MS, () => isSilent() && this.leaveIfPossible()),
        scheduler.after(options.timeoutMs + GRACE_MS, () => {
          this.#questions.end(
            id,
            new HearsayError('TIMEOUT', `no answer within ${options.timeoutMs} ms`),
          );
          this.leaveIfPossible();
        }),
      ];
      this.send(request);
    });
  }

  send(message: ClientToFrontend): void {
    this.#connection?.send(message);
  }

  /** Moves to another front end, if one answers. */
  leaveIfPossible(): void {
    this.#connection?.leaveIfPossible();
  }

  leave(why: string): void {
    this.#connection?.leave(why);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#tokenTimer?.cancel();
    await Promise.all([this.#disconnect(), this.#init.components.discovery?.close() ?? null]);
  }

  /** A healthy front end keeps the connection while a request waits, so that the request ends with its real cause. */
  #probe(): void {
    if (this.#nowMs < this.#probedAtMs + FRONTEND_PATIENCE_MS / 2) return;
    this.#probedAtMs = this.#nowMs;
    const requestId = this.#questions.open((reply) => {
      if (!(reply instanceof HearsayError) && reply.kind === 'failed') this.leaveIfPossible();
    });
    this.send({ kind: 'get-time', requestId, user: this.#init.options.user });
  }

  #connect({ token = '', nextToken }: LoginOptions): void {
    const { components, addresses, options, onChange } = this.#init;
    const login = new Login({
      scheduler: components.scheduler,
      token,
      nextToken,
      timeoutMs: options.timeoutMs,
      // A refusal ends nothing in a store, so the status may show it at once.
      lateTokenMs: 0,
      renew: (renewed) => connection.send({ kind: 'renew-token', token: renewed }),
      onDelay: () => {},
      onRefused: (why) => {
        if (this.#connection !== connection) return;
        void this.#disconnect();
        this.#startLater(new HearsayError('UNAUTHORIZED', why));
      },
    });
    const how = { login, reconnect: options.reconnect };
    const connection: FrontendConnection = new FrontendConnection(components, addresses, how, {
      objectionTo: (hello, address) => this.#objectionTo(hello, address, connection.addresses),
      onUnauthorized: (why, address) =>
        login.onRejected({ why, address, frontends: connection.addresses.length }),
      mayMove: (isOverdue) => isOverdue || this.#questions.size === 0,
      onUp: () => {
        login.onAccepted();
        this.#tokenPauses.reset();
        this.#error = null;
        this.#connections++;
        this.#init.onHello(connection.frontend as FrontendHello);
        onChange();
      },
      onDown: () => {
        this.#questions.failAll('the front end disconnected');
        this.#cluster.lost(this.#nowMs);
        onChange();
      },
      onTrouble: (why) => {
        this.#trouble = why;
        onChange();
      },
      onGiveUp: () => {},
      onMessage: (message) => this.#onMessage(message, connection, login),
    });
    this.#connection = connection;
    this.#cluster.lost(this.#nowMs);
  }

  async #disconnect(): Promise<void> {
    const connection = this.#connection;
    this.#connection = null;
    this.#questions.failAll('the front end disconnected');
    await connection?.close();
  }

  #startLater(error: HearsayError): void {
    if (this.#isClosed) return;
    // A token function fails while the network is down.
    this.#error = error.retriable ? null : error;
    this.#trouble = error.message;
    const pauseMs = Math.min(
      this.#tokenPauses.nextDoubling(),
      error.retriable ? TOKEN_OFFLINE_MS : Infinity,
    );
    this.#tokenTimer = this.#init.components.scheduler.after(pauseMs, () => void this.start());
    this.#init.onChange();
  }

  #objectionTo(hello: FrontendHello, address: string, known: readonly string[]): string | null {
    const { cluster, protocol } = hello;
    if (!supports(protocol[1], 'storedUpdates')) return noStoredUpdates(hello.name);
    if (cluster.clusterId === UNKNOWN_CLUSTER) return `${address} has not found its replicas yet`;
    this.#cluster.expect(this.#init.ownClusterId());
    const greeting = { cluster, address: withoutScheme(address), known, nowMs: this.#nowMs };
    return this.#cluster.objectionTo({ ...greeting, hasPast: true });
  }

  #onMessage(message: FrontendToClient, connection: FrontendConnection, login: Login): void {
    this.#heardAtMs = this.#nowMs;
    if (message.kind === 'answered') this.#claimsDigest = message.claimsDigest;
    if ('requestId' in message) this.#questions.end(message.requestId, message);
    else if (message.kind === 'answer-changed') this.#init.onAnswerChanged(message.id);
    else if (message.kind === 'token-expiring') void login.refresh();
    else if (message.kind === 'frontends')
      connection.learn(message.frontends.map(({ address }) => address));
  }
}

/** The updates of one user must never be sent with the token of another. */
function expectUser({ token = '', nextToken }: LoginOptions, user: string): void {
  if (token === '' && nextToken !== undefined)
    throw new HearsayError('UNAUTHORIZED', 'the token function returned no token: log in again');
  const owner = userOf(token);
  if (owner === '' || owner === user) return;
  const message = `the token belongs to user ${show(owner)}, but this store to ${show(user)}: open a store for each user`;
  throw new HearsayError('UNAUTHORIZED', message);
}

const failedOf = ({ code, message, definite }: HearsayError): Failed => ({
  kind: 'failed',
  requestId: 0,
  code,
  message,
  definite,
});

export const errorOf = ({ code, message, definite }: Failed): HearsayError =>
  new HearsayError(code, message, { definite });
