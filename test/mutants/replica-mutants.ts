/** Bugs in how a replica takes, stores and executes records (rules A1 to A5). */

import type * as ids from '../../src/base/ids.js';
import { isAlias, type TravellingRecord } from '../../src/log/record.js';
import type * as journalWriter from '../../src/server/replica/disk/journal-writer.js';
import { toldEpoch } from '../../src/replica/gossip/membership/label.js';
import type * as store from '../../src/replica/gossip/store.js';
import { appendOwn } from '../../src/replica/gossip/store.js';
import type * as waiting from '../../src/replica/gossip/waiting.js';
import type * as replica from '../../src/replica/step.js';
import { ZERO_STAMP } from '../../src/timestamp/stamp.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Mutant } from './mutant.js';
import { aroundReplica, wrap } from './wrappers.js';

export const REPLICA_MUTANTS: readonly Mutant[] = [
  {
    id: 'same-origin',
    rule: 'A1',
    about: 'every start of a data directory writes the same entry of timestamps',
    wrappers: [
      wrap<typeof ids>(
        'src/base/ids.ts',
        { originOf: (originOf) => (id) => originOf(id, '1') },
        'src/server/replica/lifecycle/start.ts',
      ),
    ],
    test: {
      file: 'test/server/lifecycle/lifecycle.test.ts',
      title: 'has a new origin after a restart',
    },
  },
  {
    id: 'acknowledge-before-sync',
    rule: 'A2',
    about: 'a replica acknowledges an update as soon as its record is made',
    wrappers: [
      aroundReplica((step) => (state, event) => {
        const effects = step(state, event);
        const { unacknowledged, latest } = state;
        const epoch = toldEpoch(state);
        for (const receipts of unacknowledged.values()) {
          for (const { link, request, timestamp } of receipts) {
            const { requestId } = request;
            const message = { kind: 'acknowledged', requestId, timestamp, latest, epoch } as const;
            effects.push({ kind: 'send', link, message });
          }
        }
        unacknowledged.clear();
        return effects;
      }),
    ],
    test: {
      file: 'test/replica/on-update.test.ts',
      title: 'acknowledges a record once it is durable, not before',
    },
  },
  {
    id: 'execute-before-sync',
    rule: 'A2',
    about: 'own records are executed, and shown to readers, before they are durable',
    wrappers: [
      wrap<typeof store>('src/replica/gossip/store.ts', {
        appendOwn: (appendOwn) => (turn, record) => {
          const position = appendOwn(turn, record);
          turn.state.unexecuted.add(record);
          return position;
        },
      }),
    ],
    test: { file: 'test/replica/on-query.test.ts', title: 'shows no record that is not durable' },
  },
  {
    id: 'durable-at-begin-of-write',
    rule: 'A2',
    about: 'records count as durable when their write begins',
    wrappers: [
      wrap<typeof journalWriter>('src/server/replica/disk/journal-writer.ts', {
        JournalWriter: (JournalWriter) =>
          class extends JournalWriter {
            constructor(init: journalWriter.JournalWriterInit) {
              const { journal } = init;
              const append = journal.append.bind(journal);
              let written = Promise.resolve();
              journal.append = async (bytes) => {
                written = written.then(() => append(bytes)).catch(init.onFailure);
              };
              super(init);
            }
          },
      }),
    ],
    test: {
      file: 'test/server/replica/journal-writer.test.ts',
      title: 'writes what waits as one group',
    },
  },
  {
    id: 'one-record-too-many',
    rule: 'A2',
    about: 'a group commit counts the first record of the next group as durable too',
    wrappers: [
      aroundReplica((step) => (state, event) => {
        if (event.kind !== 'durable' || event.length === state.log.length)
          return step(state, event);
        return step(state, { ...event, length: event.length + 1 });
      }),
    ],
    test: {
      file: 'test/replica/on-update.test.ts',
      title: 'treats only the synced prefix of the log as durable',
    },
  },
  {
    id: 'word-of-the-sender',
    rule: 'A2',
    about: 'replicaTS is merged from what the sender of gossip holds, not from what is stored here',
    wrappers: [
      aroundReplica((step) => (state, event) => {
        const effects = step(state, event);
        if (event.kind === 'message' && event.message.kind === 'gossip') {
          state.durable.mergeIn(event.message.replicaTimestamp);
        }
        return effects;
      }),
    ],
    test: {
      file: 'test/replica/on-update.test.ts',
      title: 'never takes its replicaTS from the report of a peer',
    },
  },
  {
    id: 'accept-without-past',
    rule: 'A2',
    about: 'an update is taken before its past is here, and depends on what is here instead',
    wrappers: [
      wrap<typeof waiting>(
        'src/replica/gossip/waiting.ts',
        {
          coveredPast: (coveredPast) => (turn, request) =>
            coveredPast(turn, request) ?? turn.state.value.value(),
        },
        'src/replica/gossip/updates.ts',
      ),
    ],
    test: {
      file: 'test/replica/on-update.test.ts',
      title: 'waits for missing dependencies, and fetches them at once',
    },
  },
  {
    id: 'log-without-past',
    rule: 'A3',
    about: 'an update is logged and acknowledged before its past is here',
    wrappers: [
      wrap<typeof waiting>(
        'src/replica/gossip/waiting.ts',
        {
          coveredPast: (coveredPast) => (turn, request) =>
            coveredPast(turn, request) ?? request.prev,
        },
        'src/replica/gossip/updates.ts',
      ),
    ],
    test: {
      file: 'test/replica/on-update.test.ts',
      title: 'waits for missing dependencies, and fetches them at once',
    },
  },
  {
    id: 'order-of-arrival',
    rule: 'A3',
    about: 'records are stored and executed in the order in which they arrive, whatever their prev',
    wrappers: [
      arrivingAs(({ state }, record) => {
        const isNext = record.seq === state.received.get(record.origin) + 1;
        return isNext ? { ...record, prev: VectorTimestamp.zero } : record;
      }),
    ],
    test: {
      file: 'test/replica/store.test.ts',
      title: 'stores a record only after its dependencies',
    },
  },
  {
    id: 'early-stored',
    rule: 'A3',
    about: 'a record that came early is stored without what its prev names, and executed later',
    wrappers: [
      wrap<typeof store>('src/replica/gossip/store.ts', {
        storeArrived: (storeArrived) => (turn, from, records) => {
          for (const record of records) {
            const isNext = record.seq === turn.state.received.get(record.origin) + 1;
            if (isNext && !isAlias(record)) appendOwn(turn, record);
            else storeArrived(turn, from, [record]);
          }
        },
      }),
    ],
    test: {
      file: 'test/replica/store.test.ts',
      title: 'stores a record only after its dependencies',
    },
  },
  {
    id: 'alias-without-body',
    rule: 'A4',
    about: 'an alias is stored where its body is not, and the body that comes later never executes',
    wrappers: [
      arrivingAs(({ state }, record) => {
        if (!isAlias(record) || state.log.find(record.id) !== undefined) return record;
        const { id, ...place } = record;
        return { ...place, body: { ...id, stamp: ZERO_STAMP, operation: '', args: {}, user: '' } };
      }),
      aroundReplica(
        (step) => (state, event) =>
          step(state, event).filter(
            (effect) => effect.kind !== 'apply' || effect.body.operation !== '',
          ),
      ),
    ],
    test: {
      file: 'test/replica/store.test.ts',
      title: 'fetches the body of an alias before it stores the alias',
    },
  },
  {
    id: 'first-record-only',
    rule: 'A4',
    about: 'an update executes at the first of its records in the log, stable or not',
    wrappers: [
      aroundReplica(
        (step) => (state, event) =>
          step(state, event).filter((effect) => {
            if (effect.kind !== 'apply') return true;
            const first = state.log.at(state.log.find(effect.body)?.positions[0] ?? 0);
            return first.seq <= state.value.get(first.origin);
          }),
      ),
    ],
    test: {
      file: 'test/replica/store.test.ts',
      title: 'executes the record of a peer that arrives before its own is durable',
    },
  },
  {
    id: 'executed-flags-forgotten',
    rule: 'A5',
    about: 'a start does not restore which updates the snapshot has executed',
    wrappers: [
      wrap<typeof replica>('src/replica/step.ts', {
        startReplica: (startReplica) => (self, tuning, recovered, nowMs, random) => {
          const snapshot = { ...recovered.snapshot, executed: [] };
          const started = startReplica(self, tuning, { ...recovered, snapshot }, nowMs, random);
          const { log } = started.state;
          for (let position = log.base; position < log.length; position++) {
            const { origin, seq } = log.at(position);
            const isOld = seq <= snapshot.valueTimestamp.get(origin);
            if (isOld) log.heldAt(position).executed = false;
          }
          return started;
        },
      }),
    ],
    test: {
      file: 'test/replica/on-update.test.ts',
      title: 'does not execute an update again after a restart from a snapshot',
    },
  },
  {
    id: 'mark-moved-by-client',
    rule: 'A5',
    about: 'updates that the client has answered or given up count as executed',
    wrappers: [
      aroundReplica((step) => {
        const answered = new WeakMap<object, Map<string, number>>();
        return (state, event) => {
          const marks = answered.get(state) ?? new Map<string, number>();
          answered.set(state, marks);
          if (event.kind === 'update') marks.set(event.request.session, event.request.answered);
          return step(state, event).filter(
            (effect) =>
              effect.kind !== 'apply' || effect.body.n > (marks.get(effect.body.session) ?? 0),
          );
        };
      }),
    ],
    test: { file: 'test/replica/on-update.test.ts', title: 'that its client has given up' },
  },
];

/** Makes something else of each record that a peer sends, one after the other. */
function arrivingAs(
  change: (turn: Parameters<typeof appendOwn>[0], record: TravellingRecord) => TravellingRecord,
) {
  return wrap<typeof store>('src/replica/gossip/store.ts', {
    storeArrived: (storeArrived) => (turn, from, records) => {
      for (const record of records) storeArrived(turn, from, [change(turn, record)]);
    },
  });
}
