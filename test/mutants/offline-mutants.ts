/** Bugs in the outbox and the cached answers of an offline store (rule A29). */

import type * as answers from '../../src/offline/log/answers.js';
import type * as batches from '../../src/offline/sending/batches.js';
import type * as callOrder from '../../src/offline/sending/call-order.js';
import type * as receipts from '../../src/replica/gossip/retention/receipts.js';
import type * as done from '../../src/offline/log/done.js';
import type * as failures from '../../src/offline/log/failures.js';
import type * as format from '../../src/offline/log/format.js';
import type * as inclusion from '../../src/offline/inclusion.js';
import type * as link from '../../src/offline/link.js';
import type * as outbox from '../../src/offline/log/outbox.js';
import type * as retry from '../../src/offline/log/retry.js';
import type * as wording from '../../src/compat/wording.js';
import type { Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

const SIMULATED = { file: 'test/sim/offline.test.ts', title: 'give each update one effect' };

export const OFFLINE_MUTANTS: readonly Mutant[] = [
  {
    id: 'claim-changes-stamp',
    rule: 'A29',
    about: 'each claim gives an update a new stamp',
    wrappers: [
      wrap<typeof outbox>('src/offline/log/outbox.ts', {
        claim: (real) => (state, entry) => {
          const [first] = state.pending;
          if (first?.body != null) {
            const { physicalMs, logical } = first.body.stamp;
            first.body = { ...first.body, stamp: { physicalMs, logical: logical + 1 } };
          }
          return real(state, entry);
        },
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'failure-without-doubts',
    rule: 'A29',
    about: 'a final error lists an update as refused, although an attempt may have had an effect',
    wrappers: [
      wrap<typeof outbox>('src/offline/log/outbox.ts', {
        report: (real) => (state, entry, onDone) => {
          const attempts = entry.attempts.map((attempt) =>
            attempt.kind === 'rejected'
              ? { ...attempt, kind: 'ordered-refusal' as const }
              : attempt,
          );
          real(state, { ...entry, attempts }, onDone);
        },
      }),
    ],
    test: { file: 'test/offline/outbox.test.ts', title: 'a failed apply as unknown' },
  },
  {
    id: 'dependant-is-sent',
    rule: 'A29',
    about: 'an update is sent although it depends on a failed update',
    wrappers: [
      wrap<typeof outbox>('src/offline/log/outbox.ts', {
        queue: (real) => (state, entry) => real(state, { ...entry, dependsOn: null }),
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'answer-includes-no-pending-update',
    rule: 'A29',
    about: 'a live query applies a pending update to an answer that includes the update',
    wrappers: [
      wrap<typeof answers>('src/offline/log/answers.ts', {
        cacheAnswer: (real) => (state, entry, position, predict) => {
          const tracked = entry.tracked && { ...entry.tracked, n: 0 };
          return real(state, { ...entry, tracked }, position, predict);
        },
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'answer-lacks-acknowledged-update',
    rule: 'A29',
    about: 'an acknowledged update leaves the queue without changing the cached answers',
    wrappers: [wrap<typeof answers>('src/offline/log/answers.ts', { includeDone: () => () => {} })],
    test: SIMULATED,
  },
  {
    id: 'older-answer-replaces-newer',
    rule: 'A29',
    about: "a tab's answer replaces a later answer of another tab",
    wrappers: [
      wrap<typeof answers>('src/offline/log/answers.ts', {
        cacheAnswer: (real) => (state, entry, position, predict) => {
          const after = state.answers.get(entry.key)?.position ?? 0;
          return real(state, { ...entry, after }, position, predict);
        },
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'summary-without-answers',
    rule: 'A29',
    about: 'a summary of the log omits the cached answers',
    wrappers: [
      wrap<typeof format>('src/offline/log/format.ts', {
        summaryText: (real) => (state) => real({ ...state, answers: new Map() }),
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'waiting-update-blocks-queue',
    rule: 'A29',
    about: 'an update that must wait holds back all later updates',
    wrappers: [
      wrap<typeof outbox>('src/offline/log/outbox.ts', {
        queue: (real) => (state, entry) => real(state, { ...entry, mayOvertake: undefined }),
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'dependant-overtakes',
    rule: 'A29',
    about: 'an update overtakes the waiting update that it depends on',
    wrappers: [
      wrap<typeof batches>('src/offline/sending/batches.ts', {
        nextBatch: (real) => (state, choice) =>
          real({ ...state, pending: state.pending.filter(choice.accepts) }, choice),
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'overtaken-update-counts-as-included',
    rule: 'A29',
    about: 'an answer counts as including every update below the highest executed number',
    wrappers: [
      wrap<typeof inclusion>('src/offline/inclusion.ts', {
        aheadIn: (real) => (state, entry) => {
          for (const pending of state.pending) delete pending.isOvertaken;
          return real(state, { ...entry, found: {} });
        },
      }),
    ],
    test: { file: 'test/offline/waiting.test.ts', title: 'shows once if it has not executed' },
  },
  {
    id: 'withdrawal-in-doubt',
    rule: 'A29',
    about: 'an update is withdrawn although an attempt may have had an effect',
    wrappers: [
      wrap<typeof failures>('src/offline/log/failures.ts', {
        withdraw: (real) => (state, id) => {
          for (const pending of state.pending) if (pending.update.id === id) pending.doubts = 0;
          return real(state, id);
        },
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'retry-stays-listed',
    rule: 'A29',
    about: 'a retried update stays in the list of failed updates, so each tab repeats it',
    wrappers: [
      wrap<typeof retry>('src/offline/log/retry.ts', {
        retry: (real) => (state, entry) => {
          const failed = [...state.failed];
          const id = real(state, entry);
          state.failed = failed;
          return id;
        },
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'restore-loses-silently',
    rule: 'A29',
    about: 'a store does not list the done updates that a restored cluster lacks',
    wrappers: [
      wrap<typeof done>('src/offline/log/done.ts', {
        listLost: (real) => (state, entry) => real(state, { ...entry, lost: [] }),
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'late-update-wins',
    rule: 'A29',
    about: 'an update that is sent after later updates gets a later stamp',
    wrappers: [
      wrap<typeof callOrder>('src/offline/sending/call-order.ts', { noteDone: () => () => {} }),
    ],
    test: SIMULATED,
  },
  {
    id: 'absent-above-horizon',
    rule: 'A39',
    about: 'a store stamps an update again that another replica may have',
    wrappers: [
      wrap<typeof receipts>('src/replica/gossip/retention/receipts.ts', {
        receiptsFor:
          (real) =>
          (...given) => ({ ...real(...given), horizonMs: 2 ** 50 }),
      }),
    ],
    test: { file: 'test/offline/holiday.test.ts', title: 'that a cut-off replica may have' },
  },
  {
    id: 'forgotten-counts-as-absent',
    rule: 'A39',
    about: 'a store sends an update again that the cluster has forgotten',
    wrappers: [
      wrap<typeof receipts>('src/replica/gossip/retention/receipts.ts', {
        receiptsFor:
          (real) =>
          (...given) => ({ ...real(...given), sinceMs: 0 }),
      }),
    ],
    test: { file: 'test/offline/holiday.test.ts', title: 'once the cluster has forgotten them' },
  },
  {
    id: 'loss-judged-without-clock',
    rule: 'A39',
    about: "without the cluster's clock, a store takes each missing update for a recent one",
    wrappers: [
      wrap<typeof link>('src/offline/link.ts', {
        StoreLink: (Real) =>
          override(Real, {
            learnClockMs() {
              return Promise.resolve(this.clockMs ?? 0);
            },
          }),
      }),
    ],
    test: { file: 'test/offline/retry.test.ts', title: 'doubles no old sale' },
  },
  {
    id: 'answer-trusted-without-clock',
    rule: 'A39',
    about:
      "without the cluster's clock, a live query trusts a replica that has forgotten an update",
    wrappers: [
      wrap<typeof inclusion>('src/offline/inclusion.ts', {
        questionOf: (real) => (state, clockMs) => real(state, clockMs === Infinity ? 0 : clockMs),
      }),
    ],
    test: {
      file: 'test/offline/holiday.test.ts',
      title: 'done sales on a device whose clock lags',
    },
  },
  {
    id: 'quota-refuses-update',
    rule: 'A29',
    about: 'a full quota refuses a queued update',
    wrappers: [
      wrap<typeof wording>('src/compat/wording.ts', {
        isLackOfRoom: () => () => false,
      }),
    ],
    test: { file: 'test/offline/waiting.test.ts', title: 'in the order of the queue' },
  },
];
