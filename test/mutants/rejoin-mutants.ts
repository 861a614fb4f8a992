/** Bugs in the rejoin of a branch (rules L). */

import type * as ids from '../../src/base/ids.js';
import type * as refill from '../../src/log/refill.js';
import type * as resubmit from '../../src/replica/gossip/membership/resubmit.js';
import type * as gossip from '../../src/replica/gossip/state.js';
import type * as fence from '../../src/replica/members/fence.js';
import type * as copy from '../../src/replica/members/older-copy.js';
import type * as replaced from '../../src/server/replica/backlog/replaced-records.js';
import type * as past from '../../src/server/replica/disk/restored-past.js';
import type * as history from '../../src/server/replica/history/history.js';
import type * as inherited from '../../src/server/replica/rejoin/inherited-records.js';
import type * as note from '../../src/server/replica/rejoin/rejoin-note.js';
import type * as stored from '../../src/server/replica/rejoin/stored-updates.js';
import type { Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

const file = 'test/world/branches/rejoin.test.ts';
const FOLDER = 'src/server/replica/rejoin';

/** The archive of ids hides a wrong position, until it has dropped those ids. So the mutants of positions run without it. */
const WITHOUT_ARCHIVE = wrap<typeof gossip>('src/replica/gossip/state.ts', {
  emptyGossipState: (real) => (membership, snapshot) => {
    const state = real(membership, snapshot);
    state.archive.add = () => {};
    return state;
  },
});

export const REJOIN_MUTANTS: readonly Mutant[] = [
  {
    id: 'damaged-branch-forgets-its-end',
    rule: 'L1',
    about: 'a damaged branch goes on under its identity',
    wrappers: [wrap<typeof note>(`${FOLDER}/rejoin-note.ts`, { writeNote: () => async () => {} })],
    test: { file, title: 'serves the sales behind the damage' },
  },
  {
    id: 'old-image-is-trusted',
    rule: 'L2',
    about: 'the updates of an old image keep their stamps at any age',
    wrappers: [wrap<typeof note>(`${FOLDER}/rejoin-note.ts`, { isDoubted: () => () => false })],
    test: { file, title: 'instead of bringing back a removed row' },
  },
  {
    id: 'salvaged-copy-is-handed-in',
    rule: 'L2',
    about: 'the local copy of a salvaged update hides that the members have had the update',
    wrappers: [
      WITHOUT_ARCHIVE,
      wrap<typeof stored>(
        `${FOLDER}/stored-updates.ts`,
        { partsOf: () => async function* () {} },
        `${FOLDER}/inherited-records.ts`,
      ),
    ],
    test: { file, title: 'repeats nothing that the office has forgotten' },
  },
  {
    id: 'successor-trusts-the-finals',
    rule: 'L2',
    about: 'a successor skips the records that a member has reported, before it holds them',
    wrappers: [
      wrap<typeof resubmit>('src/replica/gossip/membership/resubmit.ts', {
        resubmissionWaitsFor: () => () => null,
      }),
    ],
    test: {
      file: 'test/world/branches/inherited-order.test.ts',
      title: 'supplies what the holder has lost',
    },
  },
  {
    id: 'old-ids-are-forgotten',
    rule: 'D',
    about: 'the ids of forgotten sessions are not archived',
    wrappers: [WITHOUT_ARCHIVE],
    test: {
      file: 'test/world/branches/second-mishap.test.ts',
      title: 'that an earlier rejoin has brought',
    },
  },
  {
    id: 'nothing-is-salvaged',
    rule: 'L3',
    about: 'the records behind the damage are given up',
    wrappers: [
      wrap<typeof stored>(`${FOLDER}/stored-updates.ts`, { appendUpdates: () => async () => {} }),
    ],
    test: { file, title: 'saves the only copies of a voting member' },
  },
  {
    id: 'files-are-not-read',
    rule: 'L3',
    about: 'a branch without a snapshot rejoins without its updates',
    wrappers: [
      wrap<typeof inherited>(`${FOLDER}/inherited-records.ts`, {
        predecessorInFiles: (real) => (openStorage) => ({
          ...real(openStorage),
          async *history() {},
          async *unshared() {},
        }),
      }),
    ],
    test: { file, title: 'if no snapshot is left' },
  },
  {
    id: 'clone-stops-original',
    rule: 'L4',
    about: 'a branch exits when a clone has taken its name',
    wrappers: [
      wrap<typeof fence>('src/replica/members/fence.ts', {
        onClaimRefused:
          () =>
          (turn, { detail }) =>
            void turn.effects.push({ kind: 'halt', message: detail }),
      }),
    ],
    test: { file, title: 'while a clone has its name' },
  },
  {
    id: 'older-office-is-accepted',
    rule: 'L5',
    about: 'a member on an older copy accepts a branch that knows more',
    wrappers: [
      wrap<typeof copy>('src/replica/members/older-copy.ts', {
        refusalOfWitness: () => () => null,
      }),
    ],
    test: { file, title: 'has forgotten entries' },
  },
  {
    id: 'history-fills-disk',
    rule: 'L6',
    about: "a branch's history keeps the space that its updates need",
    wrappers: [
      wrap<typeof history>('src/server/replica/history/history.ts', {
        History: (real) => override(real, { free() {} }),
      }),
    ],
    test: { file, title: 'before that history fills its disk' },
  },
  {
    id: 'refill-ignores-position',
    rule: 'L6',
    about: 'a branch resubmits records that the backup has, and has forgotten',
    wrappers: [
      WITHOUT_ARCHIVE,
      wrap<typeof refill>('src/log/refill.ts', {
        membershipAfter: (real) => (backup) => ({ ...real(backup), dropped: [] }),
      }),
    ],
    test: { file, title: 'also those that a backup has forgotten' },
  },
  {
    id: 'refill-trusts-positions',
    rule: 'L6',
    about: 'a branch believes that the backup has every update up to its position',
    wrappers: [
      wrap<typeof past>('src/server/replica/disk/restored-past.ts', {
        pastOf: (real) => (state, after) => real({ ...state, ids: undefined }, after),
      }),
    ],
    test: { file, title: 'replaced records' },
  },
  {
    id: 'resumed-copy-is-accepted',
    rule: 'L5',
    about: 'nothing exposes a branch that has resumed with its memory',
    wrappers: [
      wrap<typeof copy>('src/replica/members/older-copy.ts', { lastRecordsFor: () => () => [] }),
    ],
    test: { file, title: 'takes 5 sales of a branch that has resumed' },
  },
  {
    id: 'backlog-hides-resumed-copy',
    rule: 'L5',
    about: "a member does not compare a branch's last records with its backlog",
    wrappers: [
      wrap<typeof replaced>('src/server/replica/backlog/replaced-records.ts', {
        replacedInBacklog: () => () => Promise.resolve(undefined),
      }),
    ],
    test: { file, title: 'has the records of a resumed client' },
  },
  {
    id: 'every-restore-is-refilled',
    rule: 'L6',
    about: 'branches join a restored cluster that has not asked for them',
    wrappers: [
      wrap<typeof ids>(
        'src/base/ids.ts',
        { isRefilledFrom: () => () => true },
        'src/server/replica/lifecycle/other-clusters.ts',
      ),
    ],
    test: { file, title: 'attracts no branch without the option' },
  },
];
