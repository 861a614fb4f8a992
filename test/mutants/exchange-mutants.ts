/** Bugs in what replicas tell each other, and in what they find on their disks (rules A10 to A14). */

import type * as assertions from '../../src/base/assert.js';
import type * as forcedLog from '../../src/log/forced-log.js';
import type * as hold from '../../src/server/replica/backlog/log-hold.js';
import type * as turns from '../../src/server/replica/disk/snapshot-lock.js';
import type * as saver from '../../src/server/replica/disk/snapshot-saver.js';
import type * as counted from '../../src/replica/gossip/membership/counted.js';
import type * as fetch from '../../src/replica/gossip/fetch.js';
import type * as repair from '../../src/replica/gossip/links/repair.js';
import type * as snapshots from '../../src/replica/snapshots.js';
import type * as replica from '../../src/replica/step.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Mutant } from './mutant.js';
import { aroundReplica, wrap } from './wrappers.js';

export const EXCHANGE_MUTANTS: readonly Mutant[] = [
  {
    id: 'query-without-past',
    rule: 'A10',
    about: 'a query is answered before the state covers its prev',
    wrappers: [
      aroundReplica((step) => (state, event) => {
        if (event.kind !== 'message' || event.message.kind !== 'query') return step(state, event);
        const message = { ...event.message, prev: VectorTimestamp.zero };
        return step(state, { ...event, message });
      }),
    ],
    test: {
      file: 'test/replica/on-query.test.ts',
      title: 'waits for missing dependencies, and fetches them at once',
    },
  },
  {
    id: 'counted-at-once',
    rule: 'A10',
    about: 'a replica counts for fresh queries from its start, whatever its disk has lost',
    wrappers: [
      wrap<typeof replica>('src/replica/step.ts', {
        startReplica:
          (startReplica) =>
          (...start) => {
            const started = startReplica(...start);
            started.state.counted = true;
            return started;
          },
      }),
    ],
    test: {
      file: 'test/replica/counted.test.ts',
      title: 'durably holds what each member reported first',
    },
  },
  {
    id: 'counted-by-one',
    rule: 'A10',
    about: 'a replica counts once it has caught up with those members that it has heard, be it one',
    wrappers: [
      wrap<typeof counted>('src/replica/gossip/membership/counted.ts', {
        updateCounted: (updateCounted) => (turn) => {
          updateCounted(turn);
          const { state } = turn;
          const heard = [...state.peers.values()].flatMap(({ firstHeard }) => firstHeard ?? []);
          const hasCaughtUp = heard.every((told) => told.leq(state.durable));
          if (heard.length > 0 && hasCaughtUp) state.counted = true;
        },
      }),
    ],
    test: {
      file: 'test/replica/counted.test.ts',
      title: 'only when it has heard every member',
    },
  },
  {
    id: 'never-starts-over',
    rule: 'A11',
    about: 'gossip that was lost is not sent again, neither after a hello nor by anti-entropy',
    wrappers: [
      wrap<typeof repair>('src/replica/gossip/links/repair.ts', {
        repairAfterHello: () => () => {},
        antiEntropy: (antiEntropy) => (turn) => {
          turn.state.antiEntropyLength = 0;
          antiEntropy(turn);
        },
      }),
    ],
    test: {
      file: 'test/replica/gossip.test.ts',
      title: 'resends unacknowledged records to the peers that lack them',
    },
  },
  {
    id: 'table-only-upwards',
    rule: 'A11',
    about: 'a hello never takes away from what a peer is believed to hold, though it lost its disk',
    wrappers: [
      aroundReplica((step) => (state, event) => {
        if (event.kind !== 'link-up' || event.counterpart.role !== 'replica') {
          return step(state, event);
        }
        const { counterpart } = event;
        const known = state.peers.get(counterpart.name)?.timestamp ?? VectorTimestamp.zero;
        const replicaTimestamp = counterpart.replicaTimestamp.merge(known);
        return step(state, { ...event, counterpart: { ...counterpart, replicaTimestamp } });
      }),
    ],
    test: {
      file: 'test/replica/gossip.test.ts',
      title: 'restarts from the timestamp in a greeting, even a lower one',
    },
  },
  {
    id: 'fetch-never-ends',
    rule: 'A12',
    about: 'a fetch goes on for ever, though nobody waits for it any more and nobody has it',
    wrappers: [
      wrap<typeof fetch>('src/replica/gossip/fetch.ts', {
        fetchMissing: (fetchMissing) => (turn, ranges) =>
          fetchMissing(turn, ranges, Number.POSITIVE_INFINITY),
      }),
    ],
    test: {
      file: 'test/replica/fetch.test.ts',
      title: 'gives up at the last deadline of the waiting requests',
    },
  },
  {
    id: 'no-log-for-joiner',
    rule: 'A13',
    about: 'members compact the records that follow the snapshot of a joiner',
    wrappers: [
      wrap<typeof hold>('src/server/replica/backlog/log-hold.ts', {
        LogHold: (LogHold) =>
          class extends LogHold {
            override extend(): void {}
          },
      }),
    ],
    test: {
      file: 'test/server/snapshots/large-snapshots.test.ts',
      title: 'keeps the log for a slow joiner, and compacts it afterwards',
    },
  },
  {
    id: 'snapshots-at-once',
    rule: 'A14',
    about: 'replicas copy their states at the same time',
    wrappers: [
      wrap<typeof turns>('src/server/replica/disk/snapshot-lock.ts', {
        SnapshotLock: (SnapshotLock) =>
          class extends SnapshotLock {
            override acquire(): boolean {
              return true;
            }
          },
      }),
    ],
    test: {
      file: 'test/server/snapshots/large-snapshots.test.ts',
      title: 'takes one snapshot at a time, also if a replica dies in its turn',
    },
  },
  {
    id: 'snapshot-above-log',
    rule: 'A14',
    about: 'a snapshot is saved, and loaded, that holds more than the durable log',
    wrappers: [
      wrap<typeof saver>('src/server/replica/disk/snapshot-saver.ts', {
        SnapshotSaver: (SnapshotSaver) =>
          class extends SnapshotSaver {
            constructor(init: saver.SnapshotSaverInit) {
              const durable = () => ({ ...init.durable(), items: Number.POSITIVE_INFINITY });
              super({ ...init, durable });
            }
          },
      }),
      wrap<typeof assertions>(
        'src/base/assert.ts',
        { assert: () => () => {} },
        'src/replica/step.ts',
      ),
      // Recovery accepts any forced log for the snapshot.
      wrap<typeof forcedLog>(
        'src/log/forced-log.ts',
        { orderedIn: () => () => 0 },
        'src/server/replica/disk/recovery.ts',
      ),
    ],
    test: {
      file: 'test/server/snapshots/snapshot-saver.test.ts',
      title: 'saves it once the log is durable as far as it goes',
    },
  },
  {
    id: 'snapshot-takes-records',
    rule: 'A14',
    about: 'a start takes what its snapshot holds, and drops the records above it that it had told',
    wrappers: [
      wrap<typeof replica>('src/replica/step.ts', {
        startReplica: (startReplica) => (self, tuning, recovered, nowMs, random) => {
          const { valueTimestamp } = recovered.snapshot;
          const records = recovered.records.filter(
            ({ origin, seq }) => seq <= valueTimestamp.get(origin),
          );
          return startReplica(self, tuning, { ...recovered, records }, nowMs, random);
        },
      }),
    ],
    test: {
      file: 'test/replica/start.test.ts',
      title: 'executes all of the log above its snapshot, each update once',
    },
  },
  {
    id: 'snapshot-ahead-of-its-name',
    rule: 'A14',
    about: 'a snapshot has the state as it is under the timestamp of what is durable here',
    wrappers: [
      wrap<typeof snapshots>('src/replica/snapshots.ts', {
        snapshotOf: (snapshotOf) => (state) => ({
          ...snapshotOf(state),
          valueTimestamp: state.durable.value(),
        }),
      }),
    ],
    test: { file: 'test/replica/collect.test.ts', title: 'has the timestamp of its state' },
  },
];
