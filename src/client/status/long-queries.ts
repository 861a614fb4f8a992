/** Describes the queries that run in readers, for `status` and the page (rule A49). */

import { SQL } from '../../base/sql-query.js';
import type { LongQueryStatus } from '../../wire/status.js';
import type { ClusterStatus } from '../api.js';
import { replicasOf } from './member-notes.js';

export const longQueriesIn = (status: ClusterStatus): LongQueryStatus[] =>
  replicasOf(status).flatMap(({ longQueries = [] }) => longQueries);

/** `rm-1:3 (revenue, for 12 s)` */
export const longQueryText = ({ id, operation, runningMs }: LongQueryStatus): string =>
  `${id} (${operation === SQL.name ? 'a statement' : operation}, for ${Math.round(runningMs / 1000)} s)`;
