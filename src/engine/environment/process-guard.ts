/**
 * Keeps service code from ending the process (rule A19). Every other error takes its usual way: to the listeners of
 * the program, or to the default of Node.js. A listener of our own could neither hide an error from other listeners
 * nor leave that default in place, so this file wraps `process.emit`.
 */

/* oxlint-disable no-restricted-globals -- this file guards the real process */

import { realProcess } from './real-process.js';
import {
  intercepted,
  type Method,
  replaceClass,
  replaceGlobal,
  replaceMember,
  sharedChange,
  type Undo,
  undoAll,
} from './replace-global.js';
import {
  callOfPromise,
  callOfUncaught,
  currentCall,
  hasUnfinishedWork,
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
let isGuarded = false;
let isOwned = false;
let guardedEmit: unknown = null;
let unguardErrors: Undo | null = null;
let unguardListeners: Undo | null = null;

keepGuarded(guardErrors, restoreEmit);

/** Guards a process that also runs the user's program, until the returned function is called. */
export const guardProcess = sharedChange(() => {
  isGuarded = true;
  if (unguardListeners === null) {
    unguardErrors?.();
    unguardListeners = guardListeners();
  }
  guardErrors();
  return undoAll([
    replaceGlobal('process.exit', guardedExit),
    replaceClass<FinalizationRegistryConstructor>('FinalizationRegistry', {
      construct: (real, [cleanUp], kind) =>
        Reflect.construct(real, [guardedFinalizer(cleanUp as Method)], kind) as object,
    }),
    () => {
      isGuarded = false;
      restoreEmit();
    },
  ]);
});

/** Like `guardProcess`, for a process in which no program can share a connection with the service. */
export const guardOwnProcess = sharedChange(() => {
  isOwned = true;
  return undoAll([guardProcess(), () => void (isOwned = false)]);
});

/** Whether the program's own code may be running, although this call has started the work. */
export const mayBeOfProgram = (call: ServiceCall): boolean => call.isShared === true && !isOwned;

function certainCall(): ServiceCall | undefined {
  const call = currentCall();
  return call === undefined || mayBeOfProgram(call) ? undefined : call;
}

const guardedExit = (real: Method): Method =>
  intercepted(real, (proceed) => {
    const part = certainCall()?.part;
    if (part === undefined || part === LOADING || part === LISTENING) return proceed();
    throw new Error('service code may not call process.exit: throw an error instead');
  });

/** Packages such as signal-exit replace `process.emit` by what they found at their import, so this runs repeatedly. */
function guardErrors(): void {
  if (Reflect.get(realProcess, 'emit') === guardedEmit) return;
  unguardErrors = interceptEmit(
    realProcess,
    (proceed, event, args) => takesError(event, args) || proceed(),
  );
  guardedEmit = Reflect.get(realProcess, 'emit');
}

function guardListeners(): Undo {
  // Node.js emits `newListener` only if that event has a listener.
  const ignore = (): void => {};
  emitter.on('newListener', ignore);
  return undoAll([
    () => void emitter.off('newListener', ignore),
    interceptEmit(emitter, (proceed, event, args) => {
      if (event === 'newListener') noteListener(args[0] as string, args[1] as Method);
      return eventsOfService.has(event) ? emitToEach(event, args) : proceed();
    }),
  ]);
}

/** Work and listeners of the service can outlive its cluster, and then still need the guard. */
function restoreEmit(): void {
  if (isGuarded || hasUnfinishedWork() || listenersOfService().length > 0) return;
  unguardErrors?.();
  unguardListeners?.();
  guardedEmit = unguardErrors = unguardListeners = null;
  eventsOfService.clear();
}

export const listenersOfService = (): object[] =>
  [...eventsOfService]
    .flatMap((event) => emitter.listeners(event))
    .filter((listener) => listenerCalls.has(listener));

const interceptEmit = (
  owner: object,
  around: (proceed: () => unknown, event: string | symbol, args: readonly unknown[]) => unknown,
): Undo =>
  replaceMember(owner, 'emit', (real: Method) =>
    intercepted(real, (proceed, [event, ...args]) =>
      around(proceed, event as string | symbol, args),
    ),
  );

function guardedFinalizer(cleanUp: Method): Method {
  const call = certainCall();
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
  switch (event) {
    case 'uncaughtExceptionMonitor':
      return unlessHeard(callOfUncaught(origin), event) !== undefined;
    case 'rejectionHandled':
      return unlessHeard(callOfPromise(error), event) !== undefined;
    case 'uncaughtException':
      return report(unlessHeard(callOfUncaught(origin), event), error);
    case 'unhandledRejection':
      // Without a listener of this event, Node.js reports the rejection as an exception.
      return report(unlessHeard(callOfPromise(origin), event, 'uncaughtException'), error);
    default:
      return false;
  }
}

/** An error that may be the program's goes to the program's listeners. Without one, it must not end the process. */
function unlessHeard(call: ServiceCall | undefined, ...events: string[]): ServiceCall | undefined {
  const isHeard = events.some((event) => realProcess.listenerCount(event) > 0);
  return call !== undefined && mayBeOfProgram(call) && isHeard ? undefined : call;
}

function report(call: ServiceCall | undefined, error: unknown): boolean {
  if (call !== undefined) runAs(null, () => call.onUncaught(call, error));
  return call !== undefined;
}

function noteListener(event: string | symbol, listener: Method): void {
  const call = certainCall();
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
