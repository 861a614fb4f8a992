/**
 * Calls etcd (3.4 or later) through its JSON gateway. Each call has a deadline. After a failure, the next call goes
 * to the next host.
 */

import { thrownText } from '../../../base/errors.js';
import type { Scheduler, TimerHandle } from '../../ports/scheduler.js';
import { describeTimeout } from '../../runtime/network-errors.js';
import {
  type EtcdChange,
  type EtcdEntry,
  type EtcdRange,
  readErrorText,
  readJson,
  readLease,
  readRange,
  readSucceeded,
  readTimeToLive,
  readWatched,
} from './answers.js';

/** An etcd that has not answered by then is passed by. Healthy ones take milliseconds. */
const CALL_MS = 3000;

/** If every host misses that limit, a silent name server may delay each lookup by 5 s. Calls then get more time for a while. */
const SLOW = { callMs: 15_000, forMs: 600_000 };

/** Leaving is a courtesy: the lease runs out by itself. */
const REVOKE_MS = 1000;

/** Sends a POST and streams the response. A rejection names the address; an error in the stream need not. */
export type PostJson = (
  url: string,
  body: string,
  signal: AbortSignal,
  headers?: Readonly<Record<string, string>>,
) => Promise<{ readonly status: number; readonly body: AsyncIterable<Uint8Array> }>;

export interface EtcdGatewayInit {
  /** `HOST:PORT`, at least one. */
  readonly hosts: readonly string[];
  readonly scheduler: Scheduler;
  readonly post: PostJson;
}

export interface WatchInit {
  readonly prefix: string;
  /** Changes from this revision of the store on. */
  readonly fromRevision: string;
  /** The watch ends after this long. */
  readonly durationMs: number;
  readonly onChanges: (changes: readonly EtcdChange[]) => void;
}

interface GatewayCall {
  readonly path: string;
  readonly question: object;
  readonly limitMs: number;
}

type TakeAnswer<Result> = (body: AsyncIterable<Uint8Array>, deadline: Deadline) => Promise<Result>;

export class EtcdGateway {
  readonly #init: EtcdGatewayInit;
  readonly #underWay = new Set<Deadline>();
  #turn = 0;
  /** The hosts whose latest call has timed out. */
  readonly #silent = new Set<string>();
  #slowUntilMs = 0;
  #isClosed = false;

  constructor(init: EtcdGatewayInit) {
    this.#init = init;
  }

  /** Creates a lease and returns its id. */
  async grant(ttlSeconds: number): Promise<string> {
    return this.#ask('/lease/grant', { TTL: ttlSeconds }, readLease);
  }

  /** Renews a lease. Returns false if the lease has expired or is unknown. */
  async keepAlive(lease: string): Promise<boolean> {
    return (await this.#ask('/lease/keepalive', { ID: lease }, readTimeToLive)) > 0;
  }

  /** Ends a lease, and with it the keys it carries. */
  async revoke(lease: string): Promise<void> {
    const goodbye = { path: '/lease/revoke', question: { ID: lease }, limitMs: REVOKE_MS };
    await this.#call(goodbye, textOf);
  }

  /** All keys that begin with `prefix`. */
  async entriesUnder(prefix: string): Promise<EtcdRange> {
    return this.#ask('/kv/range', { ...keysUnder(prefix) }, readRange);
  }

  async entryAt(key: string): Promise<EtcdEntry | null> {
    const { entries } = await this.#ask('/kv/range', { key: encoded(key) }, readRange);
    return entries[0] ?? null;
  }

  /** Puts a key if its `modRevision` still matches (`0` for a new key). Returns true on success. */
  async putIfUnchanged(entry: EtcdEntry): Promise<boolean> {
    const { value, lease, modRevision } = entry;
    const key = encoded(entry.key);
    const body = {
      compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: modRevision }],
      success: [{ request_put: { key, value: encoded(value), lease } }],
    };
    return this.#ask('/kv/txn', body, readSucceeded);
  }

  /** Reports changes until the duration is over or the server ends the watch. Rejects if the watch fails. */
  async watch({ prefix, fromRevision, durationMs, onChanges }: WatchInit): Promise<void> {
    const request = { create_request: { ...keysUnder(prefix), start_revision: fromRevision } };
    await this.#callWhileOpen({ path: '/watch', question: request }, async (body, deadline) => {
      let isStanding = false;
      try {
        for await (const line of linesOf(body)) {
          const { isCanceled, changes } = readWatched(readJson(line));
          if (isCanceled) return;
          // The first message confirms the watch. After that, silence is normal.
          if (!isStanding) deadline.extend(durationMs);
          isStanding = true;
          if (changes.length > 0) onChanges(changes);
        }
      } catch (error) {
        if (!isStanding || !deadline.isOver) throw error;
        return;
      }
      throw new Error('the watch ended unexpectedly');
    });
  }

  /** Aborts all running calls, and rejects later calls except `revoke`. */
  close(): void {
    this.#isClosed = true;
    for (const deadline of this.#underWay) deadline.end();
  }

  #ask<Answer>(
    path: string,
    question: object,
    read: (answer: ReturnType<typeof readJson>) => Answer,
  ): Promise<Answer> {
    return this.#callWhileOpen({ path, question }, async (body) =>
      read(readJson(await textOf(body))),
    );
  }

  async #callWhileOpen<Result>(
    call: Omit<GatewayCall, 'limitMs'>,
    take: TakeAnswer<Result>,
  ): Promise<Result> {
    if (this.#isClosed) throw new Error('the etcd client is closed');
    const isSlow = this.#init.scheduler.monotonicMs() < this.#slowUntilMs;
    return this.#call({ ...call, limitMs: isSlow ? SLOW.callMs : CALL_MS }, take);
  }

  async #call<Result>(
    { path, question, limitMs }: GatewayCall,
    take: TakeAnswer<Result>,
  ): Promise<Result> {
    const { hosts, scheduler, post } = this.#init;
    const turn = this.#turn;
    const host = hosts[turn % hosts.length] ?? '';
    const deadline = new Deadline(scheduler, limitMs);
    this.#underWay.add(deadline);
    let isAnswered = false;
    try {
      const { status, body } = await post(
        `http://${host}/v3${path}`,
        JSON.stringify(question),
        deadline.signal,
      );
      isAnswered = true;
      this.#silent.delete(host);
      if (status !== 200) throw new Error(statusWords(status, await textOf(body)));
      return await take(body, deadline);
    } catch (error) {
      if (this.#turn === turn) this.#turn++;
      if (deadline.isOver && !isAnswered && this.#silent.add(host).size === hosts.length)
        this.#slowUntilMs = scheduler.monotonicMs() + SLOW.forMs;
      if (deadline.isOver) throw new Error(describeTimeout(host, limitMs), { cause: error });
      const words = thrownText(error);
      throw new Error(isAnswered ? `${host}: ${words}` : words, { cause: error });
    } finally {
      this.#underWay.delete(deadline);
      deadline.end();
    }
  }
}

/** Aborts a call after a time limit. */
class Deadline {
  readonly #scheduler: Scheduler;
  readonly #controller = new AbortController();
  #timer: TimerHandle;
  /** The time is up. */
  isOver = false;

  constructor(scheduler: Scheduler, limitMs: number) {
    this.#scheduler = scheduler;
    this.#timer = this.#after(limitMs);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Moves the deadline to `limitMs` from now. */
  extend(limitMs: number): void {
    this.#timer.cancel();
    this.#timer = this.#after(limitMs);
  }

  /** Aborts the call if it is still running. */
  end(): void {
    this.#timer.cancel();
    this.#controller.abort();
  }

  #after(limitMs: number): TimerHandle {
    return this.#scheduler.after(limitMs, () => {
      this.isOver = true;
      this.end();
    });
  }
}

const encoded = (text: string): string => Buffer.from(text).toString('base64');

/** The range of all keys with this prefix: up to the prefix with its last byte raised. */
function keysUnder(prefix: string): { readonly key: string; readonly range_end: string } {
  const end = Buffer.from(prefix);
  end[end.length - 1] = (end.at(-1) ?? 0) + 1;
  return { key: encoded(prefix), range_end: end.toString('base64') };
}

/** The lines of an endless answer, as they become complete. */
async function* linesOf(body: AsyncIterable<Uint8Array>): AsyncIterable<string> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const piece of body) {
    const lines = (rest + decoder.decode(piece, { stream: true })).split('\n');
    rest = bounded(lines.pop() ?? '');
    for (const line of lines) if (line.trim() !== '') yield line;
  }
}

function statusWords(status: number, text: string): string {
  if (status === 404 && !text.startsWith('{')) {
    // This answer comes from etcd's peer port, from a client port without the gateway, or from another program.
    return (
      'found no JSON gateway of etcd: use the client port of etcd 3.4 or later, and ' +
      'set "enable-grpc-gateway: true" if etcd is started with --config-file'
    );
  }
  return `it answered ${status}: ${readErrorText(text)}`;
}

/** The token has expired, or etcd has lost it. */
const UNAUTHENTICATED = 401;

/** Adds a token to each call, and logs in with the password whenever etcd needs a new token. */
export function postAs(user: string, password: () => string, post: PostJson): PostJson {
  let token: string | null = null;
  const logIn = async (url: string, signal: AbortSignal): Promise<string> => {
    const account = JSON.stringify({ name: user, password: password() });
    const answer = await post(new URL('/v3/auth/authenticate', url).href, account, signal);
    const text = await textOf(answer.body);
    if (answer.status !== 200) {
      throw new Error(`etcd rejects the user ${user}: ${readErrorText(text)}`);
    }
    return String(readJson(text)['token']);
  };
  return async (url, body, signal) => {
    const known = token;
    token ??= await logIn(url, signal);
    const answer = await post(url, body, signal, { authorization: token });
    if (answer.status !== UNAUTHENTICATED || known === null) return answer;
    token = await logIn(url, signal);
    return post(url, body, signal, { authorization: token });
  };
}

/** Longest answer, and longest message of a watch: ten thousand registrations. */
const ANSWER_LENGTH = 4 * 1024 * 1024;

async function textOf(body: AsyncIterable<Uint8Array>): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  for await (const piece of body) text = bounded(text + decoder.decode(piece, { stream: true }));
  return text + decoder.decode();
}

function bounded(text: string): string {
  if (text.length <= ANSWER_LENGTH) return text;
  throw new Error(`the answer is longer than ${ANSWER_LENGTH} characters`);
}
