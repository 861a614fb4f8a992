/** Contains what a service's functions leave behind: promises, timers, sockets and listeners (rule A19). */

import { HearsayError } from '../../base/errors.js';
import { failureText } from '../../base/text/failure-text.js';
import type { Outside } from '../contract/contract.js';
import type { Service } from '../service/define.js';
import { isUnfulfilled } from '../environment/promise-state.js';
import { observeRefusals } from '../environment/dropped-refusals.js';
import { FINALIZER, listenersOfService, PROCESS_LISTENER } from '../environment/process-guard.js';
import { type Resource, runAs, type ServiceCall } from '../environment/service-calls.js';

export interface LeftoverListener {
  /** A synchronous function has returned, and `what` goes on: `a timer`. To fail the call, throw. */
  readonly onLeft: (call: ServiceCall, what: string) => void;
  /** Work that `call` has started has thrown or rejected. */
  readonly onUncaught: ServiceCall['onUncaught'];
}

/** Other resources are no sign of a mistake: `console.log` and `crypto.randomUUID` create some. */
const WORDS: Readonly<Record<string, string>> = {
  PROMISE: 'a promise',
  Timeout: 'a timer',
  Immediate: 'a timer',
  Microtask: 'a microtask',
  FSREQCALLBACK: 'a file operation',
  TCPWRAP: 'a socket',
  UDPWRAP: 'a socket',
  MESSAGEPORT: 'a message port',
  PROCESSWRAP: 'a child process',
  WORKER: 'a thread',
  [FINALIZER]: 'a finalizer',
  [PROCESS_LISTENER]: 'a listener of the process',
};

const originals = new WeakMap<Service, Service>();

/** Returns a service whose leftovers end no process. If `given` is such a service, `listener` replaces its listener. */
export function containLeftovers(
  given: Service,
  { onLeft, onUncaught }: LeftoverListener,
): Service {
  const service = originals.get(given) ?? given;
  observeRefusals();

  const waitingCall = (part: string, operation: string | null): ServiceCall => ({
    part,
    operation,
    onUncaught,
    created: null,
    mayWait: true,
  });

  const start = <Result>(part: string, operation: string | null, work: () => Result): Result =>
    runAs(waitingCall(part, operation), work);

  function complete<Result>(part: string, operation: string | null, work: () => Result): Result {
    const call: ServiceCall = { part, operation, onUncaught, created: null };
    const result = runAs(call, work);
    const what = call.created === null ? undefined : wordsOf(call.created);
    if (what !== undefined) onLeft(call, what);
    return result;
  }

  const inSchema = <Result>(operation: string, work: () => Result): Result =>
    service.parsesPlainly(operation) ? work() : complete('a schema', operation, work);

  const { scopes, recording } = service;
  const contained: Service = {
    ...service,
    parse: (kind, operation, args, user) =>
      inSchema(operation, () => service.parse(kind, operation, args, user)),
    async lookUp(operation, args, user, outside) {
      const call = waitingCall('the lookup', operation);
      const found = await runAs(call, () => service.lookUp(operation, args, user, apart(outside)));
      if (call.refusal === undefined) return found;
      throw new HearsayError('REFUSED', failureText(call.refusal));
    },
    check: (db, operation, ...rest) =>
      complete(withRule('check'), operation, () => service.check(db, operation, ...rest)),
    query: (db, operation, args, user, claims, around) =>
      complete(withRule('run'), operation, () =>
        service.query(db, operation, args, user, claims, around),
      ),
    apply: (db, operation, args, context) =>
      complete('apply', operation, () => service.apply(db, operation, args, context)),
    applyForced: (db, operation, args, context) =>
      complete('apply', operation, () => service.applyForced(db, operation, args, context)),
    forget: (db, before) => complete('forget', null, () => service.forget(db, before)),
    bringForward: (...given) => start('a migration', null, () => service.bringForward(...given)),
    seed: (db, source, progress) =>
      start('seed', null, () =>
        service.seed(db, source, (done) => runAs(null, () => progress(done))),
      ),
    generatedArgument: (operation, args, parse) =>
      inSchema(operation, () => service.generatedArgument(operation, args, parse)),
    authorizeLookup: (db, operation, ...rest) =>
      complete('authorize', operation, () => service.authorizeLookup(db, operation, ...rest)),
    ...(recording && {
      recording: {
        ...recording,
        record: (operation, args, context) =>
          complete('apply', operation, () => recording.record(operation, args, context)),
        mayDropRefusal: (operation, ...rest) =>
          complete('apply', operation, () => recording.mayDropRefusal(operation, ...rest)),
        missingForCall: (db, operation, ...rest) =>
          complete('apply', operation, () => recording.missingForCall(db, operation, ...rest)),
        decide: (db, operation, ...rest) =>
          complete('apply', operation, () => recording.decide(db, operation, ...rest)),
      },
    }),
    ...(scopes && {
      scopes: {
        ...scopes,
        admit: (db, scope, ...rest) =>
          complete('authorize or allow', scope.name, () => scopes.admit(db, scope, ...rest)),
      },
    }),
  };

  function withRule(part: 'check' | 'run'): string {
    if (service.permissions?.hasRule !== true) return part;
    return part === 'run' ? 'authorize or run' : 'authorize or check';
  }

  originals.set(contained, service);
  return contained;
}

/** `apply of open`. */
export const titleOf = ({ part, operation }: ServiceCall): string =>
  operation === null ? part : `${part} of ${operation}`;

/** Names the first resource that outlives its call. */
function wordsOf(created: readonly Resource[]): string | undefined {
  const left = created.find((resource) => resource.type in WORDS && goesOn(resource));
  return left === undefined ? undefined : WORDS[left.type];
}

function goesOn({ type, value }: Resource): boolean {
  if (type === 'PROMISE') return isUnfulfilled(value);
  if (type === PROCESS_LISTENER) return listenersOfService().includes(value);
  if (type !== 'Timeout' && type !== 'Immediate') return true;
  // A timer without a reference need never fire. Tracing libraries and caches tidy up with such timers.
  return Reflect.get(value, '_destroyed') !== true && (value as NodeJS.Timeout).hasRef();
}

/** The request is hearsay's own work. Only the promise that `look` receives belongs to the service. */
const apart = (outside: Outside): Outside => ({
  settings: outside.settings,
  get: async (url, timeoutMs) => await runAs(null, () => outside.get(url, timeoutMs)),
});
