/**
 * Keeps service code from ending the process (rule A19). Every other error takes its usual way: to the listeners of
 * the program, or to the default of Node.js. A listener of our own could neither hide an error from other listeners
 * nor leave that default in place, so this file wraps `process.emit`.
 */

/* oxlint-disable no-restricted-globals -- this file guards the real process */

import { intercepted, type Method, replaceGlobal, standIn } from './replace-global.js';
import {
  callOfPromise,
  callOfUncaught,
  currentCall,
  keepGuarded,
  noteCreated,
  runAs,
  type ServiceCall,
} from './service-calls.js';

/** The part of a call that runs the top of a service file, or a listener of the process. These may exit on purpose. */
export const LOADING = 'the service file';
const LISTENING = 'a listener of the process';

/** The resource types under which a call notes callbacks that async hooks do not see. */
export const PROCESS_LISTENER = 'ProcessListener';
export const FINALIZER = 'Finalizer';

const emitter: NodeJS.EventEmitter = process;
const listenerCalls = new WeakMap<object, ServiceCall>();
const eventsOfService = new Set<string | symbol>();
let guardedEmit: Method | null = null;

/** Affects the whole process. Further calls do nothing. */
export function guardProcess(): void {
  if (guardedEmit !== null) return;
  guardListeners();
  guardErrors();
  keepGuarded(guardErrors);
  replaceGlobal('process.exit', (real: Method) =>
    intercepted(real, (proceed) => {
      const part = currentCall()?.part;
      if (part === undefined || part === LOADING || part === LISTENING) return proceed();
      throw new Error('service code may not call process.exit: throw an error instead');
    }),
  );
  replaceGlobal('FinalizationRegistry', (real: FinalizationRegistryConstructor) =>
    standIn(real, {
      construct: (_, [cleanUp], kind) =>
        Reflect.construct(real, [guardedFinalizer(cleanUp as Method)], kind) as object,
    }),
  );
}

/** Packages such as signal-exit replace `process.emit` by what they found at their import, so this runs repeatedly. */
function guardErrors(): void {
  if (Reflect.get(process, 'emit') === guardedEmit) return;
  guardedEmit = interceptEmit((proceed, event, args) => takesError(event, args) || proceed());
}

function guardListeners(): void {
  interceptEmit((proceed, event, args) => {
    if (event === 'newListener') noteListener(args[0] as string, args[1] as Method);
    return eventsOfService.has(event) ? emitToEach(event, args) : proceed();
  });
  // Node.js emits `newListener` only if that event has a listener.
  emitter.on('newListener', () => {});
}

function interceptEmit(
  around: (proceed: () => unknown, event: string | symbol, args: readonly unknown[]) => unknown,
): Method {
  const emit = intercepted(Reflect.get(process, 'emit') as Method, (proceed, [event, ...args]) =>
    around(proceed, event as string | symbol, args),
  );
  Reflect.set(process, 'emit', emit);
  return emit;
}

function guardedFinalizer(cleanUp: Method): Method {
  const call = currentCall();
  if (call === undefined) return cleanUp;
  noteCreated(FINALIZER, cleanUp);
  return (held) => callBack(call, () => cleanUp(held));
}

/** Runs a callback of the call. Without a call, the callback's error goes to the caller. */
function callBack(call: ServiceCall | undefined, callback: () => unknown): void {
  try {
    runAs(call ?? null, callback);
  } catch (error) {
    if (!report(call, error)) throw error;
  }
}

/** Whether the event concerns an error of service code, which its call has then received. */
function takesError(event: string | symbol, [error, origin]: readonly unknown[]): boolean {
  if (event === 'uncaughtExceptionMonitor') return callOfUncaught(origin) !== undefined;
  if (event === 'rejectionHandled') return callOfPromise(error) !== undefined;
  if (event === 'uncaughtException') return report(callOfUncaught(origin), error);
  return event === 'unhandledRejection' && report(callOfPromise(origin), error);
}

function report(call: ServiceCall | undefined, error: unknown): boolean {
  if (call !== undefined) runAs(null, () => call.onUncaught(call, error));
  return call !== undefined;
}

function noteListener(event: string | symbol, listener: Method): void {
  const call = currentCall();
  if (call === undefined) return;
  listenerCalls.set(listener, call);
  eventsOfService.add(event);
  noteCreated(PROCESS_LISTENER, listener);
}

/** Like `emit`, but an error of the service's listener reaches neither the other listeners nor the emitting code. */
function emitToEach(event: string | symbol, args: readonly unknown[]): boolean {
  const listeners = emitter.listeners(event);
  const calls = listeners.map((listener) => listenerCalls.get(listener));
  for (const [at, listener] of emitter.rawListeners(event).entries()) {
    const adding = calls[at];
    const call = adding && { ...adding, part: LISTENING, created: null };
    callBack(call, (): unknown => Reflect.apply(listener, process, args));
  }
  return listeners.length > 0;
}
