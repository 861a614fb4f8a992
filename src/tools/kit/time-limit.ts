/** Stops service code that would hang a test. Unlike the watchdog, a timeout of `node:vm` also works in a worker thread. */

import { url as debuggerUrl } from 'node:inspector';
import { createContext, Script } from 'node:vm';
import { FatalError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { Service } from '../../engine/service/define.js';
import { restoreRealTime } from '../../engine/environment/index.js';
import { emptyAsyncStack, inAsyncScope } from '../../engine/limits/index.js';
import { discardSharedModules } from '../../engine/sqlite/index.js';

const context = createContext({ work: null });
const script = new Script('work()');

/** Returns how long one update may take with its check and the promises, or one query. */
export function stepLimitMsOf(service: Service): number {
  const limits = service.operations.map(({ name }) => service.limitsOf(name));
  return (
    Math.max(LIMITS.applyMs, ...limits.flatMap(({ applyMs, queryMs }) => [applyMs, queryMs])) +
    LIMITS.queryMs
  );
}

/**
 * Returns false if `work` was stopped, which may have damaged its database's module. Each call starts a thread.
 * By default the limit is off under a debugger, because a developer may pause service code at a breakpoint.
 */
export function endsWithin(
  limitMs: number,
  work: () => void,
  isLimited = debuggerUrl() === undefined,
): boolean {
  const options = isLimited ? { timeout: limitMs } : {};
  context['work'] = work;
  let hasEnded = true;
  inAsyncScope(() => {
    try {
      script.runInContext(context, { ...options, displayErrors: false });
    } catch (error) {
      if (Reflect.get(Object(error), 'code') !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
      hasEnded = false;
      emptyAsyncStack();
    } finally {
      context['work'] = null;
    }
  });
  return hasEnded;
}

/** Runs a test with a time limit on each call of the service. Rejects with the name of a call that was stopped. */
export async function limitingCalls<Result>(
  service: Service,
  test: (limited: Service) => Promise<Result>,
  limitMs = stepLimitMsOf(service),
): Promise<Result> {
  let stop = null as FatalError | null;

  function limited<Value>(title: string, work: () => Value): Value {
    if (stop !== null) throw stop;
    let value: Value | undefined;
    if (endsWithin(limitMs, () => void (value = work()))) return value as Value;
    restoreRealTime();
    discardSharedModules();
    // A FatalError passes every handler of service errors.
    stop = new FatalError(
      `${service.name}: ${title} does not end within ${limitMs} ms; look for an endless loop`,
    );
    throw stop;
  }

  const inSchema = <Value>(operation: string, work: () => Value): Value =>
    service.parsesPlainly(operation) ? work() : limited(`a schema of ${operation}`, work);

  const { recording } = service;
  const outcome = test({
    ...service,
    ...(recording && {
      recording: {
        ...recording,
        record: (...call) => limited(`apply of ${call[0]}`, () => recording.record(...call)),
        decide: (...call) => limited(`apply of ${call[1]}`, () => recording.decide(...call)),
        mayDropRefusal: (...call) =>
          limited(`apply of ${call[0]}`, () => recording.mayDropRefusal(...call)),
        missingForCall: (...call) =>
          limited(`apply of ${call[1]}`, () => recording.missingForCall(...call)),
      },
    }),
    parse: (...call) => inSchema(call[1], () => service.parse(...call)),
    generatedArgument: (...call) => inSchema(call[0], () => service.generatedArgument(...call)),
    authorizeLookup: (...call) =>
      limited(`authorize of ${call[1]}`, () => service.authorizeLookup(...call)),
    check: (...call) => limited(`the check of ${call[1]}`, () => service.check(...call)),
    query: (...call) => limited(`the query ${call[1]}`, () => service.query(...call)),
    apply: (...call) => limited(`apply of ${call[1]}`, () => service.apply(...call)),
    applyForced: (...call) => limited(`apply of ${call[1]}`, () => service.applyForced(...call)),
    forget: (...call) => limited('forget', () => service.forget(...call)),
  });
  await Promise.allSettled([outcome]);
  if (stop !== null) throw stop;
  return outcome;
}
