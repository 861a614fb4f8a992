/** Bugs in front ends and in clients' sessions (rules A5 to A10). */

import { HearsayError } from '../../src/base/errors.js';
import type * as sessionState from '../../src/client/session/state.js';
import type * as onUpdate from '../../src/frontend/updates/on-update.js';
import type * as stamps from '../../src/frontend/updates/stamps.js';
import type * as standbys from '../../src/frontend/queries/standbys.js';
import type * as frontendState from '../../src/frontend/state.js';
import type * as target from '../../src/frontend/queries/target.js';
import { fail } from '../../src/frontend/turn.js';
import type * as sharedQuery from '../../src/server/frontend/live/shared-query.js';
import type * as serviceState from '../../src/server/replica/state/service-state.js';
import type * as past from '../../src/timestamp/past.js';
import { nextStamp, ZERO_STAMP } from '../../src/timestamp/stamp.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { ClientUpdate } from '../../src/wire/messages.js';
import type { Mutant, Wrapper } from './mutant.js';
import { aroundFrontend, aroundReplica, aroundSession, wrap } from './wrappers.js';

const EXECUTOR = 'test/frontend/executor.test.ts';

const askingShared = (
  change: (asked: sharedQuery.WatchRequest) => sharedQuery.WatchRequest,
): Wrapper =>
  wrap<typeof sharedQuery>('src/server/frontend/live/shared-query.ts', {
    SharedQuery: (SharedQuery) =>
      class extends SharedQuery {
        override ask(watcher: sharedQuery.Watcher, asked: sharedQuery.WatchRequest): void {
          super.ask(watcher, change(asked));
        }
      },
  });

export const REQUEST_MUTANTS: readonly Mutant[] = [
  {
    id: 'report-from-before-arrival',
    rule: 'A10',
    about: 'a group of queries uses the reports of a quorum read that began before it arrived',
    wrappers: [
      aroundFrontend((step) => (state, event) => {
        const effects = step(state, event);
        if (event.kind !== 'turn-end') return effects;
        const reads = [...state.pending].flatMap(([, each]) =>
          each.kind === 'query' ? [each] : [],
        );
        for (const [member, report] of reads[0]?.reports ?? [])
          reads.at(-1)?.reports.set(member, report);
        return effects;
      }),
    ],
    test: {
      file: 'test/frontend/query-groups.test.ts',
      title: 'uses no report that was requested before it arrived',
    },
  },
  {
    id: 'shared-answer-of-any-age',
    rule: 'A23',
    about: 'a new watcher gets the kept answer, however old',
    wrappers: [askingShared((asked) => ({ ...asked, sinceMs: -Infinity }))],
    test: {
      file: 'test/world/queries/live-queries.test.ts',
      title: 'give a new watcher a fresh answer',
    },
  },
  {
    id: 'shared-answer-for-any-session',
    rule: 'A23',
    about: 'a watcher gets the shared answer, whatever its session has seen',
    wrappers: [
      askingShared((asked) => ({
        ...asked,
        request: { ...asked.request, prev: VectorTimestamp.zero },
      })),
    ],
    test: {
      file: 'test/world/queries/live-queries.test.ts',
      title: "show a session's later writes",
    },
  },
  {
    id: 'retry-with-new-number',
    rule: 'A5',
    about: 'a client sends a retry under a new number',
    wrappers: [retrying((state) => ({ n: ++state.n }))],
    test: {
      file: 'test/client/session.test.ts',
      title: 'sends an update again with the same id, stamp and timestamp',
    },
  },
  {
    id: 'retry-with-new-stamp',
    rule: 'A6',
    about: 'a client gives a retry a new stamp, which makes it another body under the same number',
    wrappers: [retrying((state) => ({ stamp: nextStamp(state.stamp, 0) }))],
    test: {
      file: 'test/client/session.test.ts',
      title: 'sends an update again with the same id, stamp and timestamp',
    },
  },
  {
    id: 'own-writes-forgotten',
    rule: 'A7',
    about: 'a session does not merge the timestamps of its updates',
    wrappers: [learning('updated', ({ prev }) => prev)],
    test: {
      file: 'test/client/session.test.ts',
      title: 'depends on every answer before it, of updates and of queries',
    },
  },
  {
    id: 'reads-forgotten',
    rule: 'A7',
    about: 'a session does not merge the timestamps of its queries',
    wrappers: [learning('answered', ({ prev }) => prev)],
    test: {
      file: 'test/client/session.test.ts',
      title: 'never depends on less than before, whatever an answer says',
    },
  },
  {
    id: 'reads-in-one-form-only',
    rule: 'A7',
    about: 'the second form of a session’s past leaves out what it has read',
    wrappers: [
      wrap<typeof past>('src/timestamp/past.ts', {
        learn: (learn) => (state, timestamp, other) => {
          const isOneForm = state.alternative === state.prev;
          learn(state, timestamp, other ?? (isOneForm ? undefined : VectorTimestamp.zero));
        },
      }),
    ],
    test: {
      file: 'test/client/session-forms.test.ts',
      title: 'an update with one record is in both',
    },
  },
  {
    id: 'timeout-is-definite',
    rule: 'A7',
    about: 'a client is told that an update which was not answered in time has no effect',
    wrappers: [
      aroundSession(
        (step) => (state, event) =>
          step(state, event).map((effect) =>
            event.kind === 'tick' && effect.kind === 'failed'
              ? { ...effect, error: { ...effect.error, definite: true } }
              : effect,
          ),
      ),
    ],
    test: {
      file: 'test/client/session.test.ts',
      title: 'does not know whether an update that was sent took effect',
    },
  },
  {
    id: 'member-counted-twice',
    rule: 'A7',
    about: 'a front end takes the answer of one member for two copies',
    wrappers: [
      wrap<typeof frontendState>(
        'src/frontend/state.ts',
        { copiesWanted: (copiesWanted) => (state) => copiesWanted(state) / 2 },
        'src/frontend/updates/on-update.ts',
      ),
      aroundFrontend(
        (step) => (state, event) =>
          step(state, event).map((effect) =>
            effect.kind === 'reply' && effect.message.kind === 'updated'
              ? { ...effect, message: { ...effect.message, copies: 2 } }
              : effect,
          ),
      ),
    ],
    test: {
      file: 'test/frontend/update.test.ts',
      title: 'counts one member once, however often it acknowledges',
    },
  },
  {
    id: 'stamp-by-clock-alone',
    rule: 'A8',
    about: 'a session’s stamps do not exceed those that it was shown',
    wrappers: [
      aroundSession((step) => (state, event) => {
        if (event.kind !== 'message' || !('latest' in event.message)) return step(state, event);
        return step(state, { ...event, message: { ...event.message, latest: ZERO_STAMP } });
      }),
    ],
    test: {
      file: 'test/client/session.test.ts',
      title: 'has stamps later than those it was shown',
    },
  },
  {
    id: 'stamp-by-own-clock',
    rule: 'A8',
    about: 'sessions give stamps by their own clocks, and front ends take every stamp as it is',
    wrappers: [
      aroundSession((step) => (state, event) => {
        state.clock = null;
        return step(state, event);
      }),
      wrap<typeof stamps>('src/frontend/updates/stamps.ts', { wasSentBack: () => () => false }),
    ],
    test: { file: 'test/frontend/stamps.test.ts', title: 'sends back what is far from it' },
  },
  {
    id: 'replica-refuses-on-state',
    rule: 'A9',
    about: 'a replica refuses an update on its state, and the first refusal is told to the client',
    wrappers: [
      wrap<typeof serviceState>('src/server/replica/state/service-state.ts', {
        ServiceState: (ServiceState) =>
          class extends ServiceState {
            constructor(...given: ConstructorParameters<typeof ServiceState>) {
              super(...given);
              const judge = this.engine.judge.bind(this.engine);
              this.engine.judge = (update) => {
                const { operation, args, user } = update;
                const outcome = this.read({ operation, args, user, precondition: update });
                if (outcome.kind === 'refused') throw new HearsayError('REFUSED', outcome.message);
                return judge(update);
              };
            }
          },
      }),
      firstRefusalOfUpdates(),
    ],
    test: {
      file: 'test/server/state/service-state.test.ts',
      title: 'looks at no state, also where the update has a precondition',
    },
  },
  {
    id: 'retry-unchecked',
    rule: 'A9',
    about: 'a retry skips the check',
    wrappers: [
      aroundFrontend((step) => (state, event) => {
        const isRetry = event.kind === 'client-update' && event.request.attempt > 1;
        return step(state, isRetry ? { ...event, hasPrecondition: false } : event);
      }),
    ],
    test: {
      file: 'test/frontend/precondition.test.ts',
      title: 'is checked on a later attempt too',
    },
  },
  {
    id: 'unshared-answer-released',
    rule: 'A16',
    about: 'a front end returns an answer whose records only one replica holds',
    wrappers: [
      aroundFrontend((step) => (state, event) => {
        if (event.kind !== 'replica-message' || event.message.kind !== 'answer')
          return step(state, event);
        return step(state, {
          ...event,
          message: { ...event.message, unshared: VectorTimestamp.zero },
        });
      }),
    ],
    test: { file: 'test/frontend/sharing.test.ts', title: 'is dropped when its replica dies' },
  },
  {
    id: 'retry-checked-again',
    rule: 'A9',
    about:
      'a retry’s precondition is asked again, finds what the first attempt did, and is told as refused',
    wrappers: [
      aroundFrontend((step) => (state, event) => {
        if (event.kind !== 'client-update' || !event.hasPrecondition) return step(state, event);
        return step(state, { ...event, request: { ...event.request, attempt: 1 } });
      }),
      aroundReplica((step) => (state, event) => {
        if (event.kind !== 'message' || event.message.kind !== 'query') return step(state, event);
        const { message } = event;
        if (message.precondition === null) return step(state, event);
        const precondition = { ...message.precondition, n: Number.MAX_SAFE_INTEGER };
        return step(state, { ...event, message: { ...message, precondition } });
      }),
      aroundSession((step) => (state, event) => {
        const isDefinite =
          event.kind === 'message' && event.message.kind === 'failed' && event.message.definite;
        return step(state, event).map((effect) =>
          isDefinite && effect.kind === 'failed'
            ? { ...effect, error: { ...effect.error, definite: true } }
            : effect,
        );
      }),
    ],
    test: {
      file: 'test/frontend/precondition.test.ts',
      title: 'is checked on a later attempt too',
    },
  },
  {
    id: 'one-member-collected',
    rule: 'A10',
    about: 'a fresh query hears one member instead of R',
    wrappers: [
      wrap<typeof frontendState>('src/frontend/state.ts', {
        readQuorum: (readQuorum) => (state) => (state.known === null ? readQuorum(state) : 1),
      }),
    ],
    test: {
      file: 'test/frontend/fresh-query.test.ts',
      title: 'is answered by one that covers what both told',
    },
  },
  {
    id: 'target-not-covered',
    rule: 'A10',
    about: 'a fresh query takes an answer that does not cover what was collected',
    wrappers: [
      wrap<typeof target>('src/frontend/queries/target.ts', { reflects: () => () => true }),
    ],
    test: {
      file: 'test/frontend/fresh-query.test.ts',
      title: 'is not answered by what a replica holds but has not executed',
    },
  },
  {
    id: 'standby-report-ignored',
    rule: 'A10',
    about: 'a front end counts the report of a standby, but not the records in it',
    wrappers: [
      aroundFrontend((step) => (state, event) => {
        if (event.kind !== 'replica-message' || !('standsByAt' in event.message))
          return step(state, event);
        const message = { ...event.message, replicaTimestamp: VectorTimestamp.zero };
        return step(state, { ...event, message });
      }),
    ],
    test: { file: EXECUTOR, title: 'is not answered by an executor that lacks a reported record' },
  },
  {
    id: 'standby-never-takes-over',
    rule: 'A10',
    about: 'a query waits for its executor although a standby could run it',
    wrappers: [
      wrap<typeof standbys>('src/frontend/queries/standbys.ts', {
        readyStandby: () => () => undefined,
      }),
    ],
    test: { file: EXECUTOR, title: 'runs at the standby if the executor declines' },
  },
  {
    id: 'standby-never-helps',
    rule: 'A10',
    about:
      'a standby leaves a query to an executor that lacks its updates, which costs a second round',
    wrappers: [
      aroundReplica((step) => (state, event) => {
        if (event.kind !== 'message' || event.message.kind !== 'query') return step(state, event);
        const { executor = state.self.name } = event.message;
        if (executor === state.self.name) return step(state, event);
        return step(state, { ...event, message: { ...event.message, reportsOnly: true } });
      }),
    ],
    test: {
      file: 'test/replica/on-query.test.ts',
      title: 'runs it too while the executor has not confirmed its gossip',
    },
  },
  {
    id: 'patience-called-fresh',
    rule: 'A10',
    about: 'the causal answer that auto is content with after a while is called fresh',
    wrappers: [
      aroundFrontend(
        (step) => (state, event) =>
          step(state, event).map((effect) =>
            event.kind === 'tick' && effect.kind === 'reply' && effect.message.kind === 'answered'
              ? { ...effect, message: { ...effect.message, guarantee: 'fresh' } }
              : effect,
          ),
      ),
    ],
    test: {
      file: 'test/frontend/fresh-query.test.ts',
      title: 'is causal after a second, when members do not answer',
    },
  },
];

type State = sessionState.SessionState;

/** Changes what a client sends when it sends an update again. */
function retrying(change: (state: State) => Partial<ClientUpdate>): Wrapper {
  return aroundSession(
    (step) => (state, event) =>
      step(state, event).map((effect) => {
        if (effect.kind !== 'send' || effect.message.kind !== 'client-update') return effect;
        if (effect.message.attempt === 1) return effect;
        return { ...effect, message: { ...effect.message, ...change(state) } };
      }),
  );
}

/** A session takes another timestamp for that of an answer; its program is told the real one. */
export function learning(
  kind: 'updated' | 'answered',
  learnt: (state: State, told: VectorTimestamp) => VectorTimestamp,
): Wrapper {
  return aroundSession((step) => (state, event) => {
    if (event.kind !== 'message' || event.message.kind !== kind) return step(state, event);
    const { message } = event;
    const timestamp = learnt(state, message.timestamp);
    const told = { ...message, timestamp, alternative: timestamp };
    return step(state, { ...event, message: told }).map((effect) =>
      'message' in effect && effect.message === told ? { ...effect, message } : effect,
    ) as ReturnType<typeof step>;
  });
}

export const isRefusal = (code: string): boolean => code === 'INVALID' || code === 'REFUSED';

/** The first replica that refuses a causal update decides, whatever others were sent. */
export function firstRefusalOfUpdates(): Wrapper {
  return wrap<typeof onUpdate>('src/frontend/updates/on-update.ts', {
    onUpdateDeclined: (onUpdateDeclined) => (turn, pending, replica, message) => {
      if (!isRefusal(message.code)) return onUpdateDeclined(turn, pending, replica, message);
      fail(turn, pending, message.code, message.message, true);
    },
  });
}
