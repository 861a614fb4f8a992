/**
 * Keeps a client connected to one front end, and moves to the next address when that front end fails, or to a much
 * nearer front end. Messages sent while disconnected are dropped: the session resends them.
 */

import { HearsayError, thrownText } from '../base/errors.js';
import type { Random } from '../base/random.js';
import type { Discovery } from '../platform/ports/discovery.js';
import type { Scheduler, TimerHandle } from '../platform/ports/scheduler.js';
import type { CloseReason, Connection, Transport } from '../platform/ports/transport.js';
import { AddressBook, withoutScheme } from '../platform/runtime/address-book.js';
import { type LinkId, Links } from '../platform/runtime/links.js';
import { Backoff } from '../platform/runtime/retry.js';
import { PROTOCOL_VERSIONS } from '../wire/codec.js';
import {
  type ClientHello,
  type ClientToFrontend,
  type FrontendHello,
  type FrontendToClient,
  type Hello,
  kindsSent,
  type Message,
  type Rejected,
} from '../wire/messages.js';
import { findAnswering } from './answering-frontend.js';
import type { ReconnectOptions } from './api.js';
import type { Login } from './login.js';
import { NearestFrontend } from './nearest-frontend.js';

const FOR_CLIENTS = kindsSent('frontend > client');
const isForClient = (message: Message): message is FrontendToClient =>
  FOR_CLIENTS.has(message.kind);

/** The client tries the next front end if a dial or a hello takes longer than this. */
const PATIENCE_MS = 1000;
/** The limit if there is no other front end, or if dials are slow. */
const PATIENCE_ALONE_MS = 5000;

/** A move to a nearer front end waits this long for a moment without open requests. */
const MOVE_PATIENCE_MS = 2000;

/** A client that all front ends have sent on tries them again after this time. */
const OTHER_BUILD_MS = 2000;

const DONE: CloseReason = { kind: 'normal', message: 'the client was closed' };

export interface ClientComponents {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly transport: Transport;
  /** Whether the transport dials this address with TLS. @default only for `wss://` */
  readonly usesTls?: (address: string) => boolean;
  /** Finds front ends in addition to the given addresses. Closed with the client. */
  readonly discovery?: Discovery;
}

export interface ConnectionHandlers {
  /** Returns the reason to skip this front end, or null to use it. */
  readonly objectionTo: (hello: FrontendHello, address: string) => string | null;
  /** Whether the connection may end for a move. An overdue move may cause retries. */
  readonly mayMove: (isOverdue: boolean) => boolean;
  readonly onUp: (hello: FrontendHello, address: string) => void;
  readonly onDown: (why: string) => void;
  /** A connection or an attempt to connect has ended. */
  readonly onProblem?: (why: string) => void;
  /** The peer has rejected this client, or is no front end. The next address is tried all the same. */
  readonly onRejected?: (error: HearsayError) => void;
  /** No front end was reached for `giveUpMs`. */
  readonly onGiveUp?: (why: string) => void;
  readonly onMessage: (message: FrontendToClient) => void;
}

export class FrontendConnection {
  readonly #handlers: ConnectionHandlers;
  readonly #components: ClientComponents;
  readonly #book: AddressBook;
  readonly #backoff: Backoff;
  readonly #links: Links;
  readonly #login: Login;
  readonly #nearest: NearestFrontend;
  /** The search for a front end that answers, while the current one does not. */
  #search: TimerHandle | null = null;
  /** The front end that the client dials next. */
  #move: { readonly to: string; readonly overdueAtMs: number } | null = null;
  /** When each front end last sent this client on. */
  readonly #sentOnAtMs = new Map<string, number>();
  readonly #giveUpMs: number;
  #giveUpTimer: TimerHandle | null = null;
  /** The address dialled last. */
  #dialled = '';
  #helloAtMs = 0;
  /** A dial has succeeded after the client moved on. The network may be too slow for `PATIENCE_MS`. */
  #areDialsSlow = false;
  #link: LinkId | null = null;
  #address: string | null = null;
  #frontend: FrontendHello | null = null;
  #timer: TimerHandle | null = null;
  /** Why the front end rejected the current link, if it did. */
  #rejection: string | null = null;
  /** Set once the client closes; runs when the link has ended. */
  #onClosed: (() => void) | null = null;

  constructor(
    components: ClientComponents,
    addresses: readonly string[],
    { login, reconnect }: { login: Login; reconnect: ReconnectOptions | undefined },
    handlers: ConnectionHandlers,
  ) {
    const { firstPauseMs, longestPauseMs, giveUpMs } = reconnectOf(reconnect);
    this.#giveUpMs = giveUpMs;
    this.#login = login;
    this.#components = components;
    this.#book = new AddressBook(components.discovery ?? null, addresses);
    this.#backoff = new Backoff(firstPauseMs, longestPauseMs);
    const flush = (): void => this.#links.flush();
    this.#links = new Links({
      allowsRepeatedHello: true,
      onHello: (_, hello) => this.#onHello(hello),
      onRejected: (_, rejected) => this.#onRejected(rejected),
      onMessage: (link, message) => this.#onMessage(link, message),
      onDirty: () => components.scheduler.soon(flush),
    });
    this.#nearest = new NearestFrontend({
      ...components,
      hello: () => helloWith(login.token, login),
      candidates: () => {
        // The program has chosen its front ends. Announced ones are candidates only after a failover to one of them.
        const { configured } = this.#book;
        return configured.includes(this.#dialled) ? configured : this.#book.addresses();
      },
      // A front end that reaches no replica knows no clock.
      canServe: (hello) =>
        hello.role === 'frontend' &&
        hello.clockMs !== undefined &&
        hello.cluster.clusterId === this.#frontend?.cluster.clusterId,
      onNearer: (to) => {
        this.#move = { to, overdueAtMs: components.scheduler.monotonicMs() + MOVE_PATIENCE_MS };
        this.#moveIfIdle();
      },
    });
    this.#handlers = handlers;
    this.#dial();
  }

  /** The hello of the latest front end, also while disconnected. */
  get frontend(): FrontendHello | null {
    return this.#frontend;
  }

  /** The address in use, or null while there is no connection. */
  get address(): string | null {
    return this.#address;
  }

  /** The address in use, as a URL of HTTP without a closing slash. */
  get httpUrl(): string | null {
    const address = this.#address;
    if (address === null) return null;
    const usesTls = this.#components.usesTls?.(address) ?? address.startsWith('wss://');
    return `${usesTls ? 'https' : 'http'}://${withoutScheme(address)}`;
  }

  /** When the client sent its latest hello. */
  get helloAtMs(): number {
    return this.#helloAtMs;
  }

  /** All known front ends, without the scheme. */
  get addresses(): readonly string[] {
    return this.#book.addresses().map(withoutScheme);
  }

  /** The addresses that the program or its discovery has given. */
  get configured(): readonly string[] {
    return this.#book.configured;
  }

  /** There is another front end to go to. */
  get hasOthers(): boolean {
    return this.#book.addresses().length > 1;
  }

  send(message: ClientToFrontend): void {
    if (this.#link === null || this.#address === null) return;
    this.#links.send(this.#link, message);
  }

  /** Moves to the next front end that answers a hello. Keeps the connection if none does. */
  leaveIfPossible(why = 'requests got no answer'): void {
    if (this.#search !== null || this.#address === null) return;
    const all = this.#book.addresses();
    const at = all.indexOf(this.#dialled);
    const others = [...all.slice(at + 1), ...all.slice(0, Math.max(at, 0))];
    const init = { ...this.#components, hello: () => helloWith(this.#login.token, this.#login) };
    this.#search = findAnswering(init, others, (to) => {
      this.#search = null;
      if (to === null) return;
      this.#move = { to, overdueAtMs: 0 };
      this.leave(why);
    });
  }

  /** Moves on to the next front end. */
  leave(why: string): void {
    if (this.#link !== null) this.#links.abandon(this.#link, why);
  }

  close(): Promise<void> {
    this.#nearest.stop();
    this.#search?.cancel();
    this.#move = null;
    this.#timer?.cancel();
    this.#giveUpTimer?.cancel();
    return new Promise((resolve) => {
      this.#onClosed = resolve;
      this.#links.flush();
      if (this.#link === null) resolve();
      else this.#links.close(this.#link, DONE);
    });
  }

  /** Looks for a front end whose writes all members can store (rule N4), or that is at the update's home (rule Q3). */
  #tryOtherBuild(): void {
    const nowMs = this.#components.scheduler.monotonicMs();
    for (const [address, atMs] of this.#sentOnAtMs)
      if (nowMs - atMs >= OTHER_BUILD_MS) this.#sentOnAtMs.delete(address);
    if (!this.hasOthers || this.#sentOnAtMs.has(this.#dialled)) return;
    this.#sentOnAtMs.set(this.#dialled, nowMs);
    this.leaveIfPossible('another front end may suit the request');
  }

  #moveIfIdle(): void {
    if (this.#move === null) return;
    const isOverdue = this.#components.scheduler.monotonicMs() >= this.#move.overdueAtMs;
    if (this.#handlers.mayMove(isOverdue)) this.leave('another front end is nearer');
  }

  #dial(): void {
    const address = this.#book.next(this.#move?.to);
    this.#move = null;
    if (address === undefined) return this.#retry(this.#book.problem ?? 'no address is known yet');
    this.#dialled = address;
    let isLate = false;
    const giveUp = (why: string): void => {
      this.#timer?.cancel();
      isLate = true;
      this.#retry(why);
    };
    this.#timer = this.#components.scheduler.after(this.#patienceMs, () => {
      giveUp(`${address} does not answer`);
    });
    this.#components.transport.dial(address).then(
      (connection) => {
        if (isLate) {
          this.#areDialsSlow = this.#address === null;
          connection.onFrame = () => {};
          return connection.close({
            kind: 'going-away',
            message: 'the connection is no longer needed',
          });
        }
        this.#timer?.cancel();
        this.#onConnection(connection);
      },
      (error: unknown) => {
        if (!isLate) giveUp(thrownText(error));
      },
    );
  }

  /** How long a front end may take to answer a dial, and then our hello, ms. */
  get #patienceMs(): number {
    return this.hasOthers && !this.#areDialsSlow ? PATIENCE_MS : PATIENCE_ALONE_MS;
  }

  #onConnection(connection: Connection): void {
    if (this.#onClosed !== null) return connection.close(DONE);
    this.#rejection = null;
    this.#link = this.#links.add(connection, (error) =>
      this.#onEnd(this.#rejection ?? error ?? 'the front end closed the connection'),
    );
    const wallMs = Math.max(0, Math.floor(this.#components.scheduler.wallMs()));
    const hello = { ...helloWith(this.#login.present(), this.#login), wallMs };
    this.#helloAtMs = this.#components.scheduler.monotonicMs();
    this.#links.send(this.#link, hello);
    this.#links.flush();
    const onSilence = (): void => this.leave('the front end sent no hello');
    this.#timer = this.#components.scheduler.after(this.#patienceMs, onSilence);
  }

  #onRejected({ code, message }: Rejected): void {
    const why = `${this.#dialled}: ${message}`;
    this.#rejection = why;
    if (code === 'UNAUTHORIZED') {
      this.#login.onRejected({ why, address: this.#dialled, frontends: this.addresses.length });
      if (this.#login.isReplacing) return;
    }
    this.#handlers.onRejected?.(new HearsayError(code, why));
  }

  #onMessage(link: LinkId, message: Message): void {
    if (isForClient(message)) {
      if (message.kind === 'token-expiring') void this.#login.refresh();
      if (message.kind === 'quiet') return this.#allowQuiet(link, message.quietMs);
      if (message.kind === 'frontends') this.#learn(message.frontends);
      this.#handlers.onMessage(message);
      if (message.kind === 'failed' && message.suitsOtherBuild === true) this.#tryOtherBuild();
      return this.#moveIfIdle();
    }
    this.#links.close(link, {
      kind: 'protocol-error',
      message: `a client accepts no message ${message.kind}`,
    });
  }

  /** A client that could move at no cost has no open request. */
  #allowQuiet(link: LinkId, quietMs: number): void {
    this.#links.allowQuiet(link, () => (this.#handlers.mayMove(false) ? quietMs : 0));
  }

  /** Records the front ends that the current front end has announced. */
  #learn(frontends: readonly { readonly address: string }[]): void {
    if (isForwarded(this.#dialled, this.#frontend?.address ?? '')) return;
    // Only the program may choose `ws://`: an announced address must not turn TLS off.
    this.#book.replaceLearned(frontends.map(({ address }) => address.replace(/^ws:\/\//, '')));
  }

  #onHello(hello: Hello): HearsayError | null {
    if (hello.role !== 'frontend') {
      const error = new HearsayError('INVALID', `${this.#dialled} is not a front end`);
      this.#handlers.onRejected?.(error);
      return error;
    }
    this.#timer?.cancel();
    const objection = this.#handlers.objectionTo(hello, this.#dialled);
    if (objection === null) this.#accept(hello, this.#dialled);
    else this.leave(objection);
    return null;
  }

  #accept(hello: FrontendHello, address: string): void {
    this.#frontend = hello;
    // A repeated hello only updates the cluster.
    if (this.#address !== null) return;
    this.#address = address;
    this.#backoff.reset();
    this.#areDialsSlow = false;
    this.#giveUpTimer?.cancel();
    if (this.#onClosed === null)
      this.#nearest.onUp(address, this.#components.scheduler.monotonicMs() - this.#helloAtMs);
    this.#login.onAccepted();
    this.#handlers.onUp(hello, address);
  }

  #onEnd(why: string): void {
    this.#timer?.cancel();
    this.#link = null;
    this.#search?.cancel();
    this.#search = null;
    if (this.#onClosed !== null) return this.#onClosed();
    const wasUp = this.#address !== null;
    this.#address = null;
    if (wasUp) {
      this.#nearest.onDown(this.#dialled);
      this.#giveUpLater();
      this.#handlers.onDown(why);
    }
    this.#retry(why);
  }

  #giveUpLater(): void {
    if (this.#giveUpMs === Infinity) return;
    const why = `the client gave up: for ${this.#giveUpMs} ms it reached no front end`;
    const giveUp = (): void => this.#handlers.onGiveUp?.(why);
    this.#giveUpTimer = this.#components.scheduler.after(this.#giveUpMs, giveUp);
  }

  #retry(why: string): void {
    if (this.#onClosed !== null) return;
    this.#handlers.onProblem?.(why);
    const { random, scheduler } = this.#components;
    this.#book.refresh();
    const halfMs = this.#backoff.nextDoubling() / 2;
    const pauseMs = halfMs + random.below(Math.ceil(halfMs));
    this.#timer = scheduler.after(pauseMs, () => this.#dial());
  }
}

const helloWith = (token: string, { isGuest }: Login): ClientHello => ({
  kind: 'hello',
  role: 'client',
  protocol: PROTOCOL_VERSIONS,
  service: '',
  ...(token === '' ? {} : { token }),
  ...(isGuest ? { guest: true } : {}),
  stamps: true,
});

/** Whether a proxy or tunnel leads from the dialled URL to a front end. The advertised addresses are then internal. */
const isForwarded = (dialled: string, advertised: string): boolean =>
  portAndPathOf(dialled) !== portAndPathOf(advertised);

/** Omits the default ports. */
const portAndPathOf = (url: string): string =>
  withoutScheme(url).replace(/^(?:\[.*\]|[^:/]*)(?::(?:80|443)$)?/, '');

/** The longest delay that timers support. */
const LONGEST_MS = 2 ** 31 - 1;

/** Fills in the defaults. Throws INVALID for a time out of range. */
export function reconnectOf(options: ReconnectOptions = {}): Required<ReconnectOptions> {
  const { firstPauseMs = 20, longestPauseMs = 1000, giveUpMs = Infinity } = options;
  expectMs('firstPauseMs', firstPauseMs, 1, LONGEST_MS);
  expectMs('longestPauseMs', longestPauseMs, firstPauseMs, LONGEST_MS);
  if (giveUpMs !== Infinity) expectMs('giveUpMs', giveUpMs, 1, LONGEST_MS);
  return { firstPauseMs, longestPauseMs, giveUpMs };
}

function expectMs(name: string, ms: number, least: number, most: number): void {
  if (Number.isInteger(ms) && ms >= least && ms <= most) return;
  const message = `reconnect.${name} must be a whole number from ${least} to ${most}, not ${ms}`;
  throw new HearsayError('INVALID', message);
}
