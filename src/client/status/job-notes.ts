/** Describes the jobs that need an operator. */

import type { JobsReport } from '../../base/jobs.js';
import type { ClusterStatus } from '../api.js';

const NO_FINDINGS: JobsReport = { isPaused: false, failed: [], overdue: [] };

/** Another member may lag, and then takes finished jobs for overdue. */
export function jobsReportIn({ members }: ClusterStatus): JobsReport {
  const reporting = members.filter(({ jobs }) => jobs !== undefined);
  return (reporting.find(({ role }) => role === 'primary') ?? reporting[0])?.jobs ?? NO_FINDINGS;
}

export const PAUSED_JOBS =
  'JOBS PAUSED: this cluster comes from a backup; if it replaces the earlier cluster, run "hearsay jobs resume"';

export function jobFindings(status: ClusterStatus): string[] {
  const { isPaused, failed, overdue } = jobsReportIn(status);
  const counts = failed.map(({ name, count }) => `${count} of ${name}`);
  const waits = overdue.map(({ name, forMs }) => `${name} for ${Math.floor(forMs / 60_000)} min`);
  return [
    ...(isPaused ? [PAUSED_JOBS] : []),
    ...(counts.length > 0 ? [`failed jobs: ${counts.join(', ')}; "hearsay jobs" lists them`] : []),
    ...(waits.length > 0 ? [`overdue jobs: ${waits.join(', ')}`] : []),
  ];
}

export const jobRemedies = (status: ClusterStatus): string[] =>
  jobsReportIn(status).overdue.length === 0
    ? []
    : [
        'start a front end of the members with --jobs FILE, or raise `concurrency`; a renamed job needs `formerNames`',
      ];
