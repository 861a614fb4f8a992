/** One status for each row of the table of warnings. A new row does not compile until it has a status here. */

import type { BranchStatus } from '../../src/base/peer-lag.js';
import type { ClusterStatus, MemberStatus } from '../../src/client/api.js';
import type { WarningKind } from '../../src/client/status/warnings.js';
import { MEMBER } from './terminal/fake-client.js';

const FILES = {
  count: 1,
  bytes: 1,
  quotaBytes: 9,
  missing: 0,
  damaged: 0,
  isCopying: false,
  error: null,
};

const BACKUP: MemberStatus = { ...MEMBER, name: 'rm-2', role: 'backup' };

/** Two members, with changes to each. */
export const statusWith = (
  first: Partial<MemberStatus> = {},
  second: Partial<MemberStatus> = {},
): ClusterStatus => ({
  clusterId: 'c0ffee',
  epoch: 3,
  view: MEMBER.view,
  members: [
    { ...MEMBER, ...first },
    { ...BACKUP, ...second },
  ],
  frontends: [{ name: 'fe-1', address: '127.0.0.1:7100', pid: 1 }],
});

export const LAG = { name: 'rm-2', absentSinceMs: null, records: 1, oldestMs: null, catchUp: null };

const BRANCH: BranchStatus = {
  ...LAG,
  name: 'shop-1',
  absentMs: 0,
  relay: 'rm-1',
  unreached: [],
  roundTripMs: 1,
  serviceVersion: 1,
  isOutdated: true,
  differs: false,
};

const SILENT = { status: { value: 'UNREACHABLE', source: 'auto' }, lagRecords: null } as const;

/** Each status comes with words that a screen must show: the finding, and the remedy if it has one. */
export const UNHEALTHY: Readonly<Record<WarningKind, readonly [ClusterStatus, ...string[]]>> = {
  branches: [{ ...statusWith(), branches: [BRANCH] }, 'is outdated', 'upgrade an outdated branch'],
  duplicates: [
    statusWith({ duplicates: [{ table: 'members', columns: ['email'], values: 2 }] }),
    'share 2 values of the unique email',
  ],
  spare: [
    statusWith({ spare: { names: ['sales.tip'], rows: 3, hasMore: false } }),
    'keeps sales.tip for another build',
  ],
  heldVersion: [statusWith({ clusterVersionHeldBy: ['shop-1'] }), 'upgrade of hearsay at shop-1'],
  ownBranch: [
    { ...statusWith(SILENT, SILENT), branch: { ...MEMBER, name: 'shop-1', role: 'branch' } },
    'shop-1 is a branch without a link',
  ],
  lag: [
    statusWith({ backlog: { bytes: 0, isDamaged: true } }),
    'the backlog of rm-1 is damaged: keep its data directory',
  ],
  waits: [statusWith({ waitsFor: 'the report of rm-2' }), 'rm-1 waits for the report of rm-2'],
  connections: [
    statusWith({ peerLags: [{ ...LAG, absentSinceMs: 0 }] }),
    'rm-1 has no connection to rm-2',
    'check firewalls and --advertise',
  ],
  majority: [statusWith({}, SILENT), 'no majority answers', 'run: hearsay recover'],
  secondBodies: [
    statusWith({
      secondBodies: { count: 1, latest: [{ id: 's:1', operation: 'sell', isRecorded: false }] },
    }),
    'update s:1 (sell) has a second body',
  ],
  builds: [
    statusWith({ serviceBuild: 'a' }, { serviceBuild: 'b' }),
    'code differs between rm-1 and rm-2',
    'finish the rollout',
  ],
  missingFiles: [statusWith({ files: { ...FILES, missing: 2 } }), 'rm-1 lacks 2 of the files'],
  files: [statusWith({ files: { ...FILES, bytes: 9 } }), 'raise --file-quota'],
  failedUpdates: [statusWith({ failedUpdates: 2 }), 'failed updates: 2 at rm-1'],
  jobs: [
    statusWith({
      jobs: {
        isPaused: true,
        failed: [{ name: 'mail', count: 2 }],
        overdue: [{ name: 'purge', forMs: 180_000 }],
      },
    }),
    'JOBS PAUSED',
    'failed jobs: 2 of mail',
    'purge for 3 min',
    'raise `concurrency`',
  ],
  disk: [
    statusWith({ disk: { level: 'full', freeBytes: 1, sizeBytes: 9, reserveBytes: 2 } }),
    'DISK FULL: rm-1',
    'enlarge the disk',
  ],
  limits: [statusWith({ limitsOff: 'no thread' }), 'LIMITS OFF: rm-1'],
  math: [statusWith({ mathWarnings: ['<b>pow</b>'] }), 'MATH DIFFERS at rm-1: <b>pow</b>'],
  tables: [statusWith({ tableConflicts: ['<b>days</b>'] }), 'TABLES DIFFER at rm-1: <b>days</b>'],
  orphans: [
    statusWith({ orphans: [{ table: 'cards', parent: 'boards', rows: 2, sql: 'SELECT 1' }] }),
    'ORPHANS: 2 rows of cards without a row of boards',
  ],
  absences: [
    statusWith({ unsettledUpdates: 3, lostUpdates: 4 }),
    'unsettled updates: 3 at rm-1',
    '4 at rm-1',
  ],
  clocks: [statusWith({ clockAheadMs: 60_000 }), 'the clock of rm-1 is 60 s ahead'],
  divergence: [
    statusWith({ differsFrom: ['rm-2'] }),
    'DIVERGED: the state of rm-1 differs from rm-2',
    'hearsay rebuild NAME --from PEER',
  ],
  rebuilds: [statusWith({ rebuildsFrom: 'rm-2' }), 'rm-1 is leaving to be rebuilt from rm-2'],
};
