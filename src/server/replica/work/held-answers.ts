/** Holds an answer back until the conditions of its rules and checks are met. A call whose condition fails gets that error instead. */

import { bytesOf } from '../../../base/bytes.js';
import { HearsayError, reasonOf } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import { failureText } from '../../../base/text/failure-text.js';
import { serviceBug } from '../../../engine/contract/returned-values.js';
import { runAs, type ServiceCall } from '../../../engine/environment/service-calls.js';
import type { Condition } from '../../../engine/sql/running-calls.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId, Links } from '../../../platform/runtime/links.js';
import type { ProblemLog } from '../../../platform/runtime/problem-log.js';
import type { Answer, CallOutcome, Declined } from '../../../wire/messages.js';
import { declined, type ServiceState } from '../state/service-state.js';

export interface HeldAnswersInit {
  readonly service: Pick<ServiceState, 'engine'>;
  readonly links: Pick<Links, 'send'>;
  readonly scheduler: Pick<Scheduler, 'after' | 'monotonicMs'>;
  readonly problems: Pick<ProblemLog, 'tellFault'>;
}

/** The index of a call in a group, the only call of a query, or the followers of a burst. */
type Part = number | 'whole' | 'followers';

interface Awaited {
  readonly part: Part;
  readonly operation: string;
  readonly condition: Condition;
}

type Reply = Answer | Declined;

export const declinedCall = (error: HearsayError): CallOutcome => ({
  kind: 'declined',
  ...reasonOf(error),
  message: failureText(error.message),
});

export class HeldAnswers {
  readonly #init: HeldAnswersInit;
  /** The conditions of the next reply. */
  #awaited: Awaited[] = [];
  readonly #due: (() => Promise<void>)[] = [];
  #bytes = 0;

  constructor(init: HeldAnswersInit) {
    this.#init = init;
  }

  add(awaited: Awaited): void {
    this.#awaited.push(awaited);
  }

  send(link: LinkId, reply: Reply): void {
    const [{ links }, awaited] = [this.#init, this.#awaited];
    if (awaited.length === 0) return links.send(link, reply);
    this.#awaited = [];
    if (this.#bytes >= LIMITS.queueBytes) {
      const message = "too many answers wait for the service's plugins; try again in 1 s";
      return links.send(link, declined(reply.requestId, new HearsayError('OVERLOADED', message)));
    }
    const bytes = bytesOf(reply);
    this.#bytes += bytes;
    this.#due.push(async () => {
      const errors = await Promise.all(
        awaited.map(({ operation, condition }) =>
          errorOfCondition(this.#init, operation, condition),
        ),
      );
      let released = reply;
      for (const [at, { part }] of awaited.entries())
        if (errors[at]) released = without(released, part, errors[at]);
      this.#bytes -= bytes;
      links.send(link, released);
    });
  }

  /** Runs the conditions of the held replies. Call it outside the watchdog, which could stop them halfway. */
  start(): void {
    if (this.#due.length > 0) for (const release of this.#due.splice(0)) void release();
  }
}

/** Runs a condition. Resolves with null if it is met. */
export async function errorOfCondition(
  { scheduler, service, problems }: Omit<HeldAnswersInit, 'links'>,
  operation: string,
  condition: Condition,
): Promise<HearsayError | null> {
  const { queryMs } = service.engine.service.limitsOf(operation);
  const report = (error: unknown): void => problems.tellFault(operation, error);
  const call: ServiceCall = {
    part: 'a plugin',
    operation,
    onUncaught: (_, error) => report(error),
    created: null,
    mayWait: true,
  };
  let timer: TimerHandle | undefined;
  const timeout = new Promise((_, reject) => {
    const message = `a plugin's transformResult has not ended within ${queryMs} ms: declare it with keepsRows`;
    timer = scheduler.after(queryMs, () => reject(new Error(message)));
  });
  try {
    await Promise.race([runAs(call, condition), timeout]);
    return null;
  } catch (error) {
    // The client retries, and the rule then runs again.
    if (error instanceof HearsayError && error.code === 'OVERLOADED') return error;
    report(error);
    return serviceBug(service.engine.service.name, operation, error);
  } finally {
    timer?.cancel();
  }
}

function without(reply: Reply, part: Part, error: HearsayError): Reply {
  if (part === 'whole' || reply.kind === 'declined') return declined(reply.requestId, error);
  // The front end then checks each follower alone.
  if (part === 'followers') return { ...reply, cleared: 0 };
  const [outcomes, details] = [[...(reply.outcomes ?? [])], reply.details?.slice()];
  // Other calls may share the value of this call's run.
  details?.forEach(({ sameAs, ...own }, at) => {
    if (sameAs === part) outcomes[at] = outcomes[part] as CallOutcome;
    if (sameAs === part || at === part) details[at] = own;
  });
  outcomes[part] = declinedCall(error);
  return { ...reply, outcomes, ...(details && { details }) };
}
