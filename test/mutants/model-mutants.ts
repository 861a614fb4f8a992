/** Bugs in lazy replication that the replay of the model's traces must detect (lab/model/README.md). */

import type * as store from '../../src/replica/gossip/store.js';
import type * as table from '../../src/replica/gossip/timestamp-table.js';
import type * as waiting from '../../src/replica/gossip/waiting.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

const test = { file: 'test/model/replay.test.ts', title: 'replay on the cores' };

export const MODEL_MUTANTS: readonly Mutant[] = [
  {
    id: 'early-dropped',
    rule: 'A3',
    about: 'a record that arrives before its dependencies is dropped, and does not wait',
    wrappers: [
      wrap<typeof store>('src/replica/gossip/store.ts', {
        storeArrived: (storeArrived) => (turn, from, records) => {
          for (const record of records)
            if (record.prev.leq(turn.state.received)) storeArrived(turn, from, [record]);
        },
      }),
    ],
    test,
  },
  {
    id: 'query-by-one-origin',
    rule: 'A10',
    about: 'a query is answered once the state has any part of its dependencies',
    wrappers: [
      wrap<typeof waiting>(
        'src/replica/gossip/waiting.ts',
        {
          coveredPast: (coveredPast) => (turn, request) =>
            [...request.prev].some(([origin, count]) => count <= turn.state.value.get(origin))
              ? request.prev
              : coveredPast(turn, request),
        },
        'src/replica/gossip/queries.ts',
      ),
    ],
    test,
  },
  {
    id: 'report-before-covered',
    rule: 'A13',
    about: 'a report of a peer allows compaction before the state covers that report',
    wrappers: [
      wrap<typeof table>('src/replica/gossip/timestamp-table.ts', {
        noteCovered: () => (_state, peer) => {
          peer.covered = peer.timestamp;
        },
      }),
    ],
    test,
  },
  {
    id: 'report-for-all-peers',
    rule: 'A13',
    about: 'the report of one peer counts for every peer',
    wrappers: [
      wrap<typeof table>('src/replica/gossip/timestamp-table.ts', {
        hear: (hear) => (turn, _peer, replicaTimestamp) => {
          for (const peer of turn.state.peers.values()) hear(turn, peer, replicaTimestamp);
        },
      }),
    ],
    test,
  },
];
