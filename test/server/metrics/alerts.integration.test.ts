/** The alert rules on series that are made up: each fires when it should, and no other one with it. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ROOT, read } from '../../docs/pages.js';
import { isInstalled, promtool } from './prometheus.js';

const RULES = join(ROOT, 'deploy/alerts.yml');

/** Values from the first minute on, in promtool's form: `5+2x20` begins at 5 and adds 2 for 20 minutes. */
type SeriesOfValues = Readonly<Record<string, string>>;

const of = (name: string, labels: string): string => `${name}{job="films",${labels}}`;

const reachable = (process: string, member: string): string =>
  of('hearsay_member_reachable', `process="${process}",member="${member}"`);

const up = of('up', 'instance="10.0.0.1:7200"');
const lag = of('hearsay_member_lag_seconds', 'process="rm-1",member="rm-2"');
const diverged = of('hearsay_member_diverged', 'process="rm-1",member="rm-2"');
const ofBranch = (name: string): string =>
  of(`hearsay_branch_${name}`, 'process="rm-1",branch="shop-1"');
const clock = of('hearsay_clock_ahead_seconds', 'process="rm-1"');
const doubted = of('hearsay_clock_doubted_seconds', 'process="rm-1"');
const floor = of('hearsay_floor_ahead_seconds', 'process="rm-1"');
const primary = of('hearsay_primary', 'process="rm-1"');
const free = of('hearsay_disk_free_bytes', 'process="rm-1"');
const diskLow = of('hearsay_disk_low', 'process="rm-1"');
const log = of('hearsay_log_records', 'process="rm-1"');
const logBytes = of('hearsay_log_bytes', 'process="rm-1"');
const backlog = of('hearsay_backlog_bytes', 'process="rm-1"');
const fill = of('hearsay_scope_fill_ratio', 'process="rm-1",scope="team"');
const state = of('hearsay_state_bytes', 'process="rm-1"');
const quota = of('hearsay_state_quota_bytes', 'process="rm-1"');
const waiting = of('hearsay_journal_waiting_records', 'process="rm-1"');
const syncs = of('hearsay_journal_sync_seconds_count', 'process="rm-1"');
const ofCertificate = (name: string): string =>
  of(name, 'instance="10.0.0.1:7200",process="rm-1",file="cert",position="1"');
const expiry = ofCertificate('hearsay_certificate_expiry_timestamp_seconds');
const renewalDue = ofCertificate('hearsay_certificate_renewal_due');
const syncsWithin = (bound: string): string =>
  of('hearsay_journal_sync_seconds_bucket', `process="rm-1",le="${bound}"`);
const answered = (outcome: string): string =>
  of('hearsay_operations_total', `process="fe-1",kind="query",outcome="${outcome}"`);

/** All is well, and about to be not: a little more of anything, and somebody is called. */
const WELL: SeriesOfValues = {
  // One of them does not reach it.
  [reachable('fe-1', 'rm-2')]: '1x40',
  [reachable('rm-1', 'rm-2')]: '0x40',
  [up]: '1x40',
  [diskLow]: '0x40',
  'up{job="another-program"}': '0x40',
  [lag]: '25x40',
  [diverged]: '0x40',
  [clock]: '9x40',
  [floor]: '0x40',
  // A short-lived certificate, with 35 minutes left when the rules are checked.
  [expiry]: '3600x40',
  [renewalDue]: '0x40',
  [primary]: '1x40',
  [of('hearsay_primary', 'process="rm-2"')]: '0x40',
  [free]: '15x40',
  [of('hearsay_disk_size_bytes', 'process="rm-1"')]: '100x40',
  // It shrinks now and then.
  [log]: '90 95 100 10 20 30 40 50 60 70 80 90 95 100 10 20 30 40 50 60 70 80 90 95 100 10 20 30',
  [of('hearsay_log_records_max', 'process="rm-1"')]: '100x40',
  [logBytes]: '75x40',
  [of('hearsay_log_max_bytes', 'process="rm-1"')]: '100x40',
  [backlog]: '0x40',
  [state]: '79x40',
  [fill]: '0.79x40',
  [quota]: '100x40',
  [waiting]: '3x40',
  [syncsWithin('0.1')]: '0+100x40',
  [syncsWithin('0.25')]: '0+1000x40',
  [syncsWithin('0.5')]: '0+1000x40',
  [syncsWithin('+Inf')]: '0+1000x40',
  [syncs]: '0+1000x40',
  [answered('OK')]: '0+1000x40',
  // Users may be wrong as often as they like.
  [answered('INVALID')]: '0+1000x40',
  [answered('TIMEOUT')]: '0+10x40',
};

interface Case {
  readonly when: string;
  readonly but: SeriesOfValues;
  /** The alerts that fire. */
  readonly fires: readonly string[];
}

const CASES: readonly Case[] = [
  { when: 'all is well', but: {}, fires: [] },
  ...Object.entries({
    HearsayFilesNearQuota: { bytes: '95x40', quota_bytes: '100x40' },
    HearsayFilesDamaged: { damaged_total: '0x9 1x30' },
    HearsayObjectStoreFails: { store_failures_total: '0+1x40' },
  }).map(([alert, series]) => ({
    when: `the files call for ${alert}`,
    but: Object.fromEntries(
      Object.entries(series).map(([name, values]) => [
        of(`hearsay_files_${name}`, 'process="rm-1"'),
        values,
      ]),
    ),
    fires: [alert],
  })),
  ...['3x40', '4x40'].map((values) => ({
    when: `one member lacks 3 files, and another ${values}`,
    but: {
      [of('hearsay_files_missing', 'process="rm-1"')]: '3x40',
      [of('hearsay_files_missing', 'process="rm-2"')]: values,
    },
    fires: values === '3x40' ? [] : ['HearsayFilesNotCopied'],
  })),
  {
    when: 'a replica keeps a failed update',
    but: { [of('hearsay_failed_updates', 'process="rm-1"')]: '1x40' },
    fires: ['HearsayUpdatesFailed'],
  },
  {
    when: 'jobs have failed',
    but: { [of('hearsay_failed_jobs', 'process="rm-1"')]: '2x40' },
    fires: ['HearsayJobsWait'],
  },
  {
    when: 'jobs are overdue',
    but: { [of('hearsay_jobs_overdue_seconds', 'process="rm-1"')]: '900x40' },
    fires: ['HearsayJobsWait'],
  },
  {
    when: 'the jobs of a restored cluster are paused',
    but: { [of('hearsay_jobs_paused', 'process="rm-1"')]: '1x40' },
    fires: ['HearsayJobsWait'],
  },
  {
    when: 'rows have lost their parent',
    but: { [of('hearsay_orphan_rows', 'process="rm-1"')]: '2x40' },
    fires: ['HearsayOrphans'],
  },
  {
    when: 'a replica keeps an unsettled update',
    but: { [of('hearsay_unsettled_updates', 'process="rm-1"')]: '1x40' },
    fires: ['HearsayUpdatesUnsettled'],
  },
  {
    when: 'a member has lost updates to damage',
    but: { [of('hearsay_lost_updates', 'process="rm-1"')]: '1x40' },
    fires: ['HearsayUpdatesLost'],
  },
  {
    when: 'a retired replica is awaited',
    but: { [of('hearsay_awaited_replicas', 'process="rm-1"')]: '1x40' },
    fires: ['HearsayReplicaAwaited'],
  },
  {
    when: 'many starts are unconfirmed',
    but: { [of('hearsay_timestamp_entries', 'process="rm-1"')]: '300x40' },
    fires: ['HearsayTimestampsLong'],
  },
  {
    when: 'nobody reaches a replica, which is behind therefore',
    but: { [reachable('fe-1', 'rm-2')]: '0x40', [lag]: '0+60x40' },
    fires: ['HearsayReplicaGone'],
  },
  {
    when: 'a replica is reached and does not catch up',
    but: { [lag]: '0+60x40' },
    fires: ['HearsayMemberLags'],
  },
  { when: 'one process is not scraped', but: { [up]: '0x40' }, fires: ['HearsayScrapeFails'] },
  {
    when: 'no scrape has a token',
    but: { [up]: '0x40', [primary]: '_', [of('hearsay_primary', 'process="rm-2"')]: '_' },
    fires: ['HearsayScrapeFails'],
  },
  { when: 'states differ', but: { [diverged]: '1x40' }, fires: ['HearsayReplicasDiverged'] },
  { when: 'a clock is behind', but: { [clock]: '-11x40' }, fires: ['HearsayClockWrong'] },
  { when: 'a clock is doubted', but: { [doubted]: '90000x40' }, fires: ['HearsayClockWrong'] },
  { when: 'a floor is ahead', but: { [floor]: '3600x40' }, fires: ['HearsayClockWrong'] },
  {
    when: 'a certificate is due for renewal',
    but: { [renewalDue]: '1x40' },
    fires: ['HearsayCertificateExpiresSoon'],
  },
  {
    when: 'a certificate has expired',
    but: { [expiry]: '1200x40', [renewalDue]: '1x40' },
    fires: ['HearsayCertificateExpired'],
  },
  {
    when: 'an expired certificate fails the scrapes',
    but: { [expiry]: '600x9 stale', [renewalDue]: '1x9 stale', [up]: '1x9 0x30' },
    fires: ['HearsayCertificateExpired', 'HearsayScrapeFails'],
  },
  {
    when: 'an expired certificate was renewed',
    but: { [expiry]: '600x20 90000x20', [renewalDue]: '1x20 0x20' },
    fires: [],
  },
  {
    when: 'an expired certificate was removed from its file',
    but: { [expiry]: '600x20 stale', [renewalDue]: '1x20 stale' },
    fires: [],
  },
  { when: 'nobody leads', but: { [primary]: '0x40' }, fires: ['HearsayNoPrimary'] },
  {
    when: 'some writes take long',
    but: { [syncsWithin('0.25')]: '0+980x40' },
    fires: ['HearsayDiskSlow'],
  },
  {
    when: 'a write does not end',
    but: {
      [syncsWithin('0.1')]: '5x40',
      [syncsWithin('0.25')]: '5x40',
      [syncsWithin('0.5')]: '5x40',
      [syncsWithin('+Inf')]: '5x40',
      [syncs]: '5x40',
    },
    fires: ['HearsayDiskSlow'],
  },
  {
    when: 'a disk nears its reserve',
    but: { [diskLow]: '1x40' },
    fires: ['HearsayDiskNearReserve'],
  },
  { when: 'a disk is nearly full', but: { [free]: '9x40' }, fires: ['HearsayDiskFull'] },
  {
    when: 'requests are not answered in time',
    but: { [answered('TIMEOUT')]: '0+50x40' },
    fires: ['HearsayRequestsFail'],
  },
  { when: 'a state nears its quota', but: { [state]: '81x40' }, fires: ['HearsayQuotaNearlyUsed'] },
  {
    when: 'a scope nears its limit',
    but: { [fill]: '0.81x40' },
    fires: ['HearsayScopeNearlyFull'],
  },
  { when: 'there is no quota', but: { [quota]: '0x40' }, fires: [] },
  { when: 'a backlog stays', but: { [backlog]: '5x40' }, fires: ['HearsayBacklogOnDisk'] },
  {
    when: 'a backlog grows fast',
    but: { [backlog]: '5+1x40' },
    fires: ['HearsayBacklogFillsDisk', 'HearsayBacklogOnDisk'],
  },
  {
    when: 'a branch is closed for a weekend, and its updates wait on disk',
    but: {
      [ofBranch('connected')]: '0x40',
      [ofBranch('absent_seconds')]: '250000+60x40',
      [backlog]: '5x40',
    },
    fires: [],
  },
  {
    when: 'a branch is closed, and a backlog stays for a member',
    but: { [ofBranch('connected')]: '0x40', [backlog]: '5x40', [lag]: '100+60x40' },
    fires: ['HearsayBacklogOnDisk', 'HearsayMemberLags'],
  },
  ...(
    [
      ['disk_level', '1', 'HearsayBranchDiskLow'],
      ['clock_ahead_seconds', '-3600', 'HearsayBranchClockWrong'],
      ['lost_updates', '3', 'HearsayBranchLostUpdates'],
      ['unsettled_updates', '3', 'HearsayBranchUpdatesWait'],
      ['further_failed_updates', '3', 'HearsayBranchUpdatesWait'],
      ['rejected', '1', 'HearsayBranchRejected'],
    ] as const
  ).map(([metric, value, alert]) => ({
    when: `a branch has ${metric} ${value}`,
    but: { [ofBranch(metric)]: `${value}x40`, [ofBranch('connected')]: '1x40' },
    fires: [alert],
  })),
  {
    when: 'a branch is away for weeks',
    but: { [ofBranch('absent_seconds')]: '1300000+60x40' },
    fires: ['HearsayBranchAway'],
  },
  {
    when: 'a branch is outdated',
    but: { [ofBranch('outdated')]: '1x40' },
    fires: ['HearsayBranchOutdated'],
  },
  {
    when: 'a branch differs',
    but: { [ofBranch('diverged')]: '1x40' },
    fires: ['HearsayBranchDiverged'],
  },
  { when: 'a log stays large', but: { [logBytes]: '90x40' }, fires: ['HearsayLogDoesNotShrink'] },
  { when: 'a log stays long', but: { [log]: '90x40' }, fires: ['HearsayLogDoesNotShrink'] },
];

describe('alert rules', () => {
  it('are each fired by a case here', () => {
    const rules = [...read('deploy/alerts.yml').matchAll(/- alert: (\w+)/g)].map(
      ([, name]) => name,
    );
    expect(rules).to.have.length(36);
    expect(new Set(CASES.flatMap(({ fires }) => fires))).to.deep.equal(new Set(rules));
  });

  it('fire when they should, and only then', function () {
    if (!isInstalled) return this.skip();
    const tests = CASES.map(({ when, but, fires }) => ({
      name: when,
      interval: '1m',
      input_series: Object.entries({ ...WELL, ...but }).map(([series, values]) => ({
        series,
        values,
      })),
      promql_expr_test: [
        {
          expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: '25m',
          exp_samples: fires.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
        },
      ],
    }));
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-alerts-'));
    const file = join(folder, 'cases.yml');
    try {
      // JSON is YAML as well.
      writeFileSync(
        file,
        JSON.stringify({ rule_files: [RULES], evaluation_interval: '1m', tests }),
      );
      const { status, said } = promtool(['test', 'rules', file]);
      expect(status, said).to.equal(0);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
