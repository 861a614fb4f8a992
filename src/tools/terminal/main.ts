/**
 * Runs the terminal client: draws `frameOf(state)`, turns keys into actions, and performs the requests of
 * `update`. The client restores the terminal before the process ends, also after a signal or an uncaught
 * error.
 */

import { HearsayError } from '../../base/errors.js';
import { Unrepeated } from '../../platform/observe/event-filter.js';
import type { Consistency, TraceEvent } from '../../wire/messages.js';
import type { ExperimentClient, QueryResult } from '../../client/api.js';
import type { Terminal, TerminalInit } from '../cli/surroundings.js';
import { findFilms, TYPING_MS } from '../films/films.js';
import { followShop } from '../shop/follow.js';
import { Rescue } from '../shop/rescue.js';
import type { Action } from './actions.js';
import { watchFaults } from './fault-watch.js';
import { frameOf } from './frame.js';
import { actionOf, takesText } from './keymap.js';
import { logLineOf, noticeLine } from './log/log-pane.js';
import { paint, wantsColours } from './looks.js';
import type { AskedReplica, TerminalCall, Request } from './request.js';
import { initialState, LOG_LINES_KEPT, type Outcome, type State } from './state.js';
import { Tty } from './tty.js';
import { update } from './update.js';

/** Limits drawing to 30 frames a second. */
const FRAME_MS = 33;

const REPLACED = 'a later request has replaced this one';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Whether stdin and stdout are a terminal that supports drawing. Otherwise the command uses line mode. */
export function hasTerminal(): boolean {
  return process.stdin.isTTY && process.stdout.isTTY && process.env.TERM !== 'dumb';
}

/** Takes over the terminal. Throws HearsayError INVALID if there is none. */
export function runTerminal(client: ExperimentClient, init: TerminalInit): Terminal {
  if (!hasTerminal()) {
    throw new HearsayError(
      'INVALID',
      'the full-screen client needs a terminal; without one, pipe one request per line to its input',
    );
  }
  return new TerminalClient(client, init);
}

class TerminalClient implements Terminal {
  readonly #client: ExperimentClient;
  readonly #onQuit: TerminalInit['onQuit'];
  readonly #tty: Tty;
  readonly #rescue: Rescue;
  readonly #hasColours = wantsColours(process.env);
  readonly #stopListening: (() => void)[] = [];
  /** Recent events come again with every new connection. */
  readonly #seen = new Unrepeated();
  /** The unanswered calls, by id. */
  readonly #calls = new Map<number, AbortController>();
  #state: State;
  /** Events since the last frame. */
  #events: TraceEvent[] = [];
  #frameTimer: NodeJS.Timeout | null = null;
  /** Schedules the next status request while the list of replicas is open. */
  #statusTimer: NodeJS.Timeout | null = null;
  /** Likewise while the inside of a replica is open. */
  #inspectionTimer: NodeJS.Timeout | undefined;
  #searchTimer: NodeJS.Timeout | undefined;
  #isOpen = true;

  constructor(client: ExperimentClient, { onQuit, ...userChoice }: TerminalInit) {
    this.#client = client;
    this.#onQuit = onQuit;
    this.#rescue = new Rescue(client, (offer) => this.#dispatch({ kind: 'offered', offer }));
    const { user, service, operations, frontend, timestamp } = client;
    this.#tty = new Tty({
      takesText: () => takesText(this.#state),
      onKey: (key) => {
        const action = actionOf(key, this.#state);
        if (action !== null) this.#dispatch(action);
      },
      onPaste: ({ text, length }) => this.#dispatch({ kind: 'pasted', text, length }),
      onUnreadable: () => this.#dispatch({ kind: 'unreadable' }),
      onResize: () => this.#dispatch({ kind: 'resized', size: this.#tty.size }),
      onGone: () => this.#quit(),
    });
    const { size } = this.#tty;
    this.#state = initialState({
      size,
      user,
      service,
      operations,
      frontend,
      timestamp,
      ...userChoice,
    });
    this.#listenToProcess();
    this.#stopListening.push(
      client.watch((event) => this.#note(event)),
      watchFaults(client, (action) => this.#dispatch(action)),
      client.onFrontend((now) => this.#dispatch({ kind: 'frontend-changed', frontend: now })),
    );
    if (this.#state.shop !== null) {
      this.#stopListening.push(
        this.#rescue.start(),
        followShop(
          client,
          (question) => this.#dispatch({ kind: 'shop-changed', question }),
          () => this.#state.shop?.failed ?? [],
        ),
      );
    }
    this.#dispatch({ kind: 'started' });
    this.#draw();
  }

  notice(text: string): void {
    this.#dispatch({ kind: 'logged', lines: [noticeLine(text)] });
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    if (this.#frameTimer !== null) clearTimeout(this.#frameTimer);
    if (this.#statusTimer !== null) clearTimeout(this.#statusTimer);
    clearTimeout(this.#inspectionTimer);
    clearTimeout(this.#searchTimer);
    for (const stop of this.#stopListening) stop();
    this.#tty.close();
  }

  #quit(nextUser?: string): void {
    if (!this.#isOpen) return;
    this.close();
    this.#onQuit(nextUser);
  }

  #listenToProcess(): void {
    const quit = (): void => this.#quit();
    const close = (): void => this.close();
    const redraw = (): void => this.#redraw();
    for (const signal of SIGNALS) process.on(signal, quit);
    process.on('SIGCONT', redraw);
    process.on('uncaughtExceptionMonitor', close);
    // A listener of ours alone would keep a rejection from ending the process.
    const reportsRejections = process.listenerCount('unhandledRejection') > 0;
    if (reportsRejections) process.prependListener('unhandledRejection', close);
    this.#stopListening.push(() => {
      for (const signal of SIGNALS) process.off(signal, quit);
      process.off('SIGCONT', redraw);
      process.off('uncaughtExceptionMonitor', close);
      process.off('unhandledRejection', close);
    });
  }

  #dispatch(action: Action): void {
    if (!this.#isOpen) return;
    const { state, requests } = update(this.#state, action);
    this.#state = state;
    for (const request of requests) this.#perform(request);
    this.#drawSoon();
  }

  #note(event: TraceEvent): void {
    if (!this.#seen.isNew(event)) return;
    this.#events.push(event);
    // Drop events that the log would not keep, before they are formatted.
    if (this.#events.length > 2 * LOG_LINES_KEPT)
      this.#events = this.#events.slice(-LOG_LINES_KEPT);
    this.#drawSoon();
  }

  #drawSoon(): void {
    if (!this.#isOpen) return;
    this.#frameTimer ??= setTimeout(() => this.#draw(), FRAME_MS);
  }

  #draw(): void {
    this.#frameTimer = null;
    if (this.#events.length > 0) {
      // Events arrive grouped by host, but the log shows them by time.
      const inOrder = this.#events.toSorted((one, other) => one.at - other.at);
      const lines = inOrder.slice(-LOG_LINES_KEPT).map(logLineOf);
      this.#events = [];
      this.#state = update(this.#state, { kind: 'logged', lines }).state;
    }
    this.#tty.draw(frameOf(this.#state).map((line) => paint(line, this.#hasColours)));
  }

  #redraw(): void {
    this.#tty.invalidate();
    this.#draw();
  }

  #perform(request: Request): void {
    switch (request.kind) {
      case 'quit':
        return this.#quit();
      case 'switch-user':
        return this.#quit(request.user);
      case 'redraw':
        return this.#redraw();
      case 'call':
        return void this.#call(request.call, request.consistency);
      case 'abort':
        return this.#calls.get(request.id)?.abort(new HearsayError('UNAVAILABLE', REPLACED));
      case 'rescue':
        return void this.#rescue.choose(request.choice);
      case 'get-status':
        this.#statusTimer = setTimeout(() => void this.#getStatus(request.id), request.afterMs);
        return;
      case 'inspect':
        clearTimeout(this.#inspectionTimer);
        this.#inspectionTimer = setTimeout(() => void this.#inspect(request), request.afterMs);
        return;
      case 'set-status':
        return void this.#setStatus(request);
      case 'disturb':
        return void this.#disturb(request);
      case 'find-films':
        clearTimeout(this.#searchTimer);
        this.#searchTimer = setTimeout(() => void this.#findFilms(request), TYPING_MS);
        return;
    }
  }

  async #disturb({ name, fault }: Extract<Request, { kind: 'disturb' }>): Promise<void> {
    const answer = await this.#client.control(name, fault).catch(asHearsayError);
    this.#dispatch({ kind: 'disturbed', name, fault, answer });
  }

  async #findFilms({ text, movieId }: Extract<Request, { kind: 'find-films' }>): Promise<void> {
    const found = await (movieId === null
      ? findFilms(this.#client, 'search', { title: text })
      : findFilms(this.#client, 'movie', { movieId }));
    this.#dispatch({ kind: 'films-found', text, found });
  }

  async #getStatus(id: number): Promise<void> {
    const answer = await this.#client.status().catch(asHearsayError);
    this.#dispatch({ kind: 'status-received', id, answer });
  }

  async #inspect({ id, name }: Extract<Request, { kind: 'inspect' }>): Promise<void> {
    if (this.#state.inside?.id !== id) return;
    const answer = await this.#client.inspect(name).catch(asHearsayError);
    this.#dispatch({ kind: 'inspected', id, answer });
  }

  async #setStatus({ id, name, value }: Extract<Request, { kind: 'set-status' }>): Promise<void> {
    const error = await this.#client.setStatus(name, value).catch(asHearsayError);
    this.#dispatch({ kind: 'status-set', id, name, value, error: error?.message ?? null });
  }

  async #call(call: TerminalCall, consistency: Consistency): Promise<void> {
    const { id } = call;
    const startedMs = performance.now();
    const waiting = setInterval(() => {
      const seconds = Math.floor((performance.now() - startedMs) / 1000);
      this.#dispatch({ kind: 'waited', id, seconds });
    }, 1000);
    const aborter = new AbortController();
    this.#calls.set(id, aborter);
    const outcome = await outcomeOf(this.#client, call, consistency, aborter.signal).finally(() => {
      this.#calls.delete(id);
      clearInterval(waiting);
    });
    this.#dispatch({
      kind: 'answered',
      id,
      outcome: { ...outcome, tookMs: performance.now() - startedMs },
      timestamp: this.#client.timestamp,
    });
  }
}

/** An outcome without its duration. */
type Untimed<Kind> = Kind extends { readonly tookMs: number } ? Omit<Kind, 'tookMs'> : never;

async function outcomeOf(
  client: ExperimentClient,
  call: TerminalCall,
  consistency: Consistency,
  signal: AbortSignal,
): Promise<Untimed<Outcome>> {
  const { operation, args, replica } = call;
  try {
    if (replica !== undefined) return { kind: 'value', ...(await askOne(client, replica, call)) };
    return operation.kind === 'query'
      ? { kind: 'value', ...(await client.query(operation.name, args, { consistency })) }
      : { kind: 'done', ...(await client.update(operation.name, args, { signal })) };
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    const { code, message, definite } = error;
    return { kind: 'failed', code, message, definite };
  }
}

/** Queries one replica. If it is cut off, it returns stale, and gossip resumes after its answer. */
async function askOne(
  client: ExperimentClient,
  { name, isCutOff }: AskedReplica,
  { operation, args }: TerminalCall,
): Promise<QueryResult> {
  if (isCutOff) await client.control(name, 'connect-stale');
  try {
    return await client.queryAt(name, operation.name, args);
  } finally {
    // If this fails, the launcher resumes gossip by itself.
    if (isCutOff) await client.control(name, 'connect').catch(asHearsayError);
  }
}

/** Returns a cluster error for display. Any other error is a bug, and is rethrown. */
function asHearsayError(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error;
  throw error;
}
