/**
 * Knows which call of service code has started each promise, timer and socket, also through any number of callbacks.
 *
 * An async hook slows every promise of the process. So the hook is on
 * only from a call to the end of that turn, and while work of the service is unfinished.
 */

/* oxlint-disable no-restricted-globals -- this file follows the real event loop */

import { createHook, executionAsyncResource } from 'node:async_hooks';
import type { Refusal } from '../../base/refusal.js';
import { offerStop } from './signals.js';
import { countStoppedCall } from './stopped-calls.js';

export interface ServiceCall {
  /** The function of the service, such as `apply`. */
  readonly part: string;
  /** Null if the function belongs to no operation. */
  readonly operation: string | null;
  /** Receives each error that no code of the service has caught. */
  readonly onUncaught: (call: ServiceCall, error: unknown) => void;
  /** What the function itself has created, before it returned. */
  created: Resource[] | null;
  /** The first refusal that the function has made. */
  refusal?: Refusal;
  /** The function may be `async`, so it may use the program's pools and queues. */
  readonly mayWait?: boolean;
  /** The work runs in a callback of something that the program may use too, such as a connection. */
  readonly isShared?: boolean;
}

/** An asynchronous resource of Node.js. */
export interface Resource {
  readonly type: string;
  readonly value: object;
}

/** These resources end with their first callback. Timers, sockets and the rest count until they are collected. */
const CALLS_BACK_ONCE = /^(?:TickObject|Immediate|Microtask|(?:WRITE|SHUTDOWN)WRAP)$|REQ/;
/** These run the one callback that their creator gave. Other resources call listeners, which any code can add. */
const TIMERS: ReadonlySet<string> = new Set(['Timeout', 'Immediate', 'TickObject', 'Microtask']);
/** All listeners of a signal share one resource. A file handle has no callback, nor has the resolver of `node:dns`. */
const OF_NO_CALL: ReadonlySet<string> = new Set(['SIGNALWRAP', 'FILEHANDLE', 'DNSCHANNEL']);

/** The call on the stack. Null while that call runs hearsay's own code, and undefined if there is no call. */
let running: ServiceCall | null | undefined;
const origins = new WeakMap<object, ServiceCall>();
/** For the id of each unfinished resource: whether its first callback ends it. */
const unfinished = new Map<number, boolean>();
const collected = new FinalizationRegistry(finish);
/** Node.js leaves the context of a microtask before it reports the microtask's error. */
let ofLastMicrotask: ServiceCall | undefined;
const microtasks = new WeakSet<object>();
let isHookOn = false;
/** A resolved promise may still have to call the `then` of its value, so the hook stays on for the rest of that turn. */
let isLingering = false;
let renewGuard = (): void => {};
let onIdle = (): void => {};

const hook = createHook({
  init(id, type, _, value) {
    const call = currentCall();
    if (call === undefined || OF_NO_CALL.has(type)) return;
    if (type === 'PROMISE') offerStop();
    origins.set(value, isPrivate(type, call) ? call : { ...call, isShared: true });
    unfinished.set(id, CALLS_BACK_ONCE.test(type));
    collected.register(value, id);
    if (type === 'Microtask') microtasks.add(value);
    noteCreated(type, value);
    renewGuard();
  },
  before() {
    ofLastMicrotask = undefined;
    renewGuard();
  },
  after(id) {
    if (unfinished.get(id) !== true) return;
    const resource = executionAsyncResource();
    if (microtasks.has(resource)) ofLastMicrotask = origins.get(resource);
    finish(id);
  },
  promiseResolve: finish,
});

/** A queue runs the callbacks of all its users from the timer of the first one. */
const isPrivate = (type: string, { mayWait }: ServiceCall): boolean =>
  type === 'PROMISE' || (TIMERS.has(type) && mayWait !== true);

/** Calls `renew` whenever work of the service starts or may continue, and `relax` when all such work has ended. */
export function keepGuarded(renew: () => void, relax: () => void): void {
  renewGuard = renew;
  onIdle = relax;
}

export const hasUnfinishedWork = (): boolean => isHookOn;

/** Adds a resource to the call on the stack, if there is one. */
export function noteCreated(type: string, value: object): void {
  if (running) (running.created ??= []).push({ type, value });
}

function finish(id: number): void {
  if (!unfinished.delete(id) || unfinished.size > 0 || isLingering) return;
  isLingering = true;
  runAs(null, () => setImmediate(endLingering).unref());
}

function endLingering(): void {
  isLingering = false;
  turnOffIfIdle();
}

function turnOffIfIdle(): void {
  if (unfinished.size > 0 || isLingering) return;
  hook.disable();
  isHookOn = false;
  ofLastMicrotask = undefined;
  onIdle();
}

/** Runs `work` as service code. With null, runs hearsay's own code, which must not inherit the current call. */
export function runAs<Result>(call: ServiceCall | null, work: () => Result): Result {
  if (call !== null && !isHookOn) {
    queueMicrotask(turnOffIfIdle);
    hook.enable();
    isHookOn = true;
  }
  const outer = running;
  running = call;
  try {
    return work();
  } finally {
    running = outer;
  }
}

/** Returns the call that runs the current code, or has started it. */
export function currentCall(): ServiceCall | undefined {
  if (running !== undefined) return running ?? undefined;
  return isHookOn ? origins.get(executionAsyncResource()) : undefined;
}

/** Returns the call that has started the code whose uncaught error Node.js is reporting, with this `origin`. */
export const callOfUncaught = (origin: unknown): ServiceCall | undefined =>
  origins.get(executionAsyncResource()) ??
  (origin === 'unhandledRejection' ? undefined : ofLastMicrotask);

export const callOfPromise = (promise: unknown): ServiceCall | undefined =>
  origins.get(promise as object);

/** Ends the call on the stack. Call it after terminating service code, which skips `finally`. */
export function abandonCall(): void {
  running = undefined;
  countStoppedCall();
}
