/** Bugs in the forced log and in the change of views (rules B; numbers in `//` are those of its part J). */

import type * as assertions from '../../src/base/assert.js';
import type * as forcedLog from '../../src/log/forced-log.js';
import type * as journalWriter from '../../src/server/replica/disk/journal-writer.js';
import type * as waiting from '../../src/replica/gossip/waiting.js';
import type * as advance from '../../src/replica/order/advance.js';
import type * as backup from '../../src/replica/order/backup.js';
import type * as election from '../../src/replica/order/election.js';
import type * as follow from '../../src/replica/order/follow.js';
import type * as prepare from '../../src/replica/order/prepare.js';
import type * as quorum from '../../src/replica/order/quorum.js';
import type { OrderPeer, OrderTurn } from '../../src/replica/order/state.js';
import type * as watch from '../../src/replica/order/failure-detector.js';
import type * as log from '../../src/replica/order/write-log.js';
import { commitTo, writeLog } from '../../src/replica/order/write-log.js';
import { type Ballot, compareBallots, isSameBallot } from '../../src/timestamp/ballot.js';
import type { Mutant } from './mutant.js';
import { aroundReplica, override, pretending, wrap } from './wrappers.js';

/** Lets a function take what the forced log has in memory for what the disk has of it. */
export const beforeSync =
  <Turn extends OrderTurn>(act: (turn: Turn) => void) =>
  (turn: Turn): void => {
    const { forced } = turn.state;
    pretending(forced, { durable: forced.log }, () => act(turn));
  };

/** What a primary says is committed is taken to be so in this log, whatever view that is of. */
function believe(turn: OrderTurn, peer: OrderPeer, view: Ballot, commit: number): void {
  const { primary, primaryView } = turn.state.forced;
  if (primary === peer.name && isSameBallot(primaryView, view)) commitTo(turn, commit);
}

export const FORCED_MUTANTS: readonly Mutant[] = [
  // 1
  {
    id: 'prepare-ok-before-sync',
    rule: 'B3',
    about: 'a backup answers the primary before the entries are durable there',
    wrappers: [
      wrap<typeof backup>('src/replica/order/backup.ts', {
        answerPrimary: (answerPrimary) => (turn) => {
          turn.state.forced.hasReachedDisk = true;
          beforeSync(answerPrimary)(turn);
        },
      }),
    ],
    test: { file: 'test/world/forced/forced-elections.test.ts', title: 'while the backup writes' },
  },
  // 1
  {
    id: 'own-copy-before-sync',
    rule: 'B3',
    about: 'a primary sends an entry while it writes it, and counts its own copy at once',
    wrappers: [
      wrap<typeof prepare>('src/replica/order/prepare.ts', {
        prepareAll: beforeSync,
        commitWhatQuorumHolds: beforeSync,
      }),
    ],
    test: { file: 'test/world/forced/forced-elections.test.ts', title: 'while the primary writes' },
  },
  // 2
  {
    id: 'vote-before-sync',
    rule: 'B8',
    about: 'a vote is told before the promise is durable',
    wrappers: [wrap<typeof election>('src/replica/order/election.ts', { keepPromise: beforeSync })],
    test: { file: 'test/world/forced/forced-elections.test.ts', title: 'right after its vote' },
  },
  // 3
  {
    id: 'view-before-its-log',
    rule: 'B9',
    about:
      'a backup writes down that it is in a view, then, in another write, the log of that view',
    wrappers: [
      wrap<typeof log>(
        'src/replica/order/write-log.ts',
        {
          writeLog:
            (writeLog) =>
            (turn, { view, lnv, ...entries }) => {
              if (view !== undefined && lnv !== undefined) writeLog(turn, { view, lnv });
              writeLog(turn, entries);
            },
        },
        'src/replica/order/state-transfer.ts',
      ),
      // Transitions of one step would be in one write all the same.
      wrap<typeof journalWriter>('src/server/replica/disk/journal-writer.ts', {
        JournalWriter: (JournalWriter) =>
          class extends JournalWriter {
            override append(item: journalWriter.JournalItem): void {
              super.append(item);
              this.flush();
            }
          },
      }),
    ],
    test: {
      file: 'test/world/forced/forced-elections.test.ts',
      title: 'between a view and its log',
    },
  },
  // 4
  {
    id: 'commit-number-of-another-view',
    rule: 'B10',
    about: 'a commit number of the primary counts for a log that is still that of an older view',
    wrappers: [
      wrap<typeof prepare>('src/replica/order/prepare.ts', {
        onPrepare: (onPrepare) => (turn, peer, message) => {
          onPrepare(turn, peer, message);
          believe(turn, peer, message.view, message.commit);
        },
      }),
      wrap<typeof watch>('src/replica/order/failure-detector.ts', {
        onStanding: (onStanding) => (turn, peer, standing) => {
          onStanding(turn, peer, standing);
          believe(turn, peer, standing.lnv, standing.commit);
        },
      }),
    ],
    test: {
      file: 'test/replica/forced-views.test.ts',
      title: 'an entry that only the old primary held is replaced, and its retry is executed once',
    },
  },
  {
    id: 'committed-entry-without-its-view',
    rule: 'B10',
    about: 'a committed entry that a later view ordered is taken, and the own view goes on',
    wrappers: [
      wrap<typeof log>(
        'src/replica/order/write-log.ts',
        {
          writeLog: (writeLog) => (turn, transition) =>
            writeLog(turn, { ...transition, view: turn.state.forced.log.view }),
        },
        'src/replica/order/committed.ts',
      ),
      wrap<typeof follow>(
        'src/replica/order/follow.ts',
        { stepBack: () => () => {} },
        'src/replica/order/committed.ts',
      ),
    ],
    test: {
      file: 'test/replica/forced-discarded.test.ts',
      title: 'commits nothing in a view between those two (N=5)',
    },
  },
  // 5
  {
    id: 'entry-without-its-past',
    rule: 'B3',
    about: 'a backup logs an entry whose past it lacks',
    wrappers: [
      wrap<typeof backup>('src/replica/order/backup.ts', {
        appendEarly: (appendEarly) => (turn) => {
          const { early, log } = turn.state.forced;
          for (const [seq, entry] of early) {
            if (seq === log.op + 1) writeLog(turn, { entries: [entry] });
          }
          appendEarly(turn);
        },
      }),
    ],
    test: {
      file: 'test/replica/forced-rules.test.ts',
      title: 'a backup fetches the dependencies of an entry before it stores the entry (F1)',
    },
  },
  // 6
  {
    id: 'waits-inside-the-log',
    rule: 'B2',
    about:
      'a primary gives an update its place before its past is here, and all later ones wait for it',
    wrappers: [
      wrap<typeof waiting>(
        'src/replica/gossip/waiting.ts',
        {
          coveredPast: (coveredPast) => (turn, request) =>
            coveredPast(turn, request) ?? request.prev,
        },
        'src/replica/order/order.ts',
      ),
    ],
    test: {
      file: 'test/replica/forced-rules.test.ts',
      title: 'missing dependencies delay only their own request, and the error names them (I19)',
    },
  },
  {
    id: 'committed-by-too-few',
    rule: 'B3',
    about: 'an entry counts as committed when one member less than a majority holds it',
    wrappers: [
      wrap<typeof quorum>('src/replica/order/quorum.ts', {
        heldByQuorum: (heldByQuorum) => (state, heldBy) => {
          const [last] = [...heldBy].sort(([, one], [, other]) => one - other);
          if (last === undefined) return heldByQuorum(state, heldBy);
          const most = Math.max(...heldBy.values());
          return heldByQuorum(state, new Map(heldBy).set(last[0], most));
        },
      }),
    ],
    test: {
      file: 'test/replica/forced-views.test.ts',
      title: 'a primary without a majority answers nothing',
    },
  },
  {
    id: 'shorter-log-elected',
    rule: 'B8',
    about: 'a member votes for a candidate whose log is behind its own',
    wrappers: [
      aroundReplica((step) => (state, event) => {
        if (event.kind !== 'message') return step(state, event);
        const { message } = event;
        if (message.kind !== 'pre-vote' && message.kind !== 'vote') return step(state, event);
        const { lnv, op } = state.forced.log;
        return step(state, { ...event, message: { ...message, lnv, op } });
      }),
    ],
    test: { file: 'test/world/forced/forced-elections.test.ts', title: 'while the backup writes' },
  },
  {
    id: 'longer-log-elected',
    rule: 'B8',
    about: 'logs are compared by their length, whatever their views',
    wrappers: [
      wrap<typeof forcedLog>('src/log/forced-log.ts', {
        ForcedLog: (ForcedLog) =>
          override(ForcedLog, {
            compareTo({ lnv, op }) {
              return this.op - op || compareBallots(this.lnv, lnv);
            },
          }),
      }),
    ],
    test: {
      file: 'test/world/forced/forced-elections.test.ts',
      title: 'a longer log of an older view',
    },
  },
  {
    id: 'votes-for-another-ballot',
    rule: 'B8',
    about:
      'a candidate that has taken a later log over begins that view, with the votes for its own',
    wrappers: [
      wrap<typeof follow>(
        'src/replica/order/follow.ts',
        { become: () => () => {} },
        'src/replica/order/state-transfer.ts',
      ),
      aroundReplica((step) => (state, event) => {
        if (event.kind !== 'message' || event.message.kind !== 'vote-answered') {
          return step(state, event);
        }
        return step(state, {
          ...event,
          message: { ...event.message, view: state.forced.log.view },
        });
      }),
      wrap<typeof assertions>(
        'src/base/assert.ts',
        { assert: () => () => {} },
        'src/replica/order/election.ts',
      ),
    ],
    test: {
      file: 'test/replica/forced-election.test.ts',
      title: 'starts no view with earlier votes after it adopts the log of a later view',
    },
  },
  {
    id: 'forgetful-voter',
    rule: 'B12',
    about: 'a member that has lost its disk votes at once, though it knows nothing of its promises',
    wrappers: [
      wrap<typeof advance>('src/replica/order/advance.ts', {
        advanceOrder: (advanceOrder) => (turn) => {
          if (!turn.state.forced.log.mayVote) writeLog(turn, { mayVote: true });
          advanceOrder(turn);
        },
      }),
    ],
    test: { file: 'test/world/forced/forced-elections.test.ts', title: 'has a damaged journal' },
  },
  // 15
  {
    id: 'no-stickiness',
    rule: 'B7',
    about: 'a member that hears its primary helps to elect another one',
    wrappers: [
      wrap<typeof follow>(
        'src/replica/order/follow.ts',
        { hearsPrimary: () => () => false },
        'src/replica/order/election.ts',
      ),
    ],
    test: {
      file: 'test/world/forced/forced-partitions.test.ts',
      title: 'a chain with the primary at its end',
    },
  },
  // 15
  {
    id: 'no-check-quorum',
    rule: 'B7',
    about: 'a primary that no majority answers goes on as one',
    wrappers: [
      wrap<typeof watch>('src/replica/order/failure-detector.ts', {
        checkPrimaryOnTick: (checkPrimaryOnTick) => (turn) => {
          for (const peer of turn.state.membersAndLearners.values()) peer.answeredAtMs = turn.nowMs;
          checkPrimaryOnTick(turn);
        },
      }),
    ],
    test: {
      file: 'test/world/forced/forced-partitions.test.ts',
      title: 'a primary that cannot receive',
    },
  },
  // 20
  {
    id: 'no-nack',
    rule: 'B8',
    about: 'a member that promised a view nobody leads does not tell the primary of an earlier one',
    wrappers: [
      aroundReplica(
        (step) => (state, event) =>
          step(state, event).filter(
            (effect) => effect.kind !== 'send' || effect.message.kind !== 'nack',
          ),
      ),
    ],
    test: {
      file: 'test/world/forced/forced-elections.test.ts',
      title: 'that one member has voted for',
    },
  },
  // 21
  {
    id: 'better-log-not-taken-over',
    rule: 'B9',
    about: 'a candidate that was refused for its log does not take the better one over',
    wrappers: [
      aroundReplica((step) => (state, event) => {
        if (event.kind !== 'message' || event.message.kind !== 'vote-answered') {
          return step(state, event);
        }
        return step(state, { ...event, message: { ...event.message, isBehind: false } });
      }),
    ],
    test: {
      file: 'test/world/forced/forced-partitions.test.ts',
      title: 'a star whose centre has missed',
    },
  },
];
