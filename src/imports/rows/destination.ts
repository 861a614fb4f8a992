/** Where the rows of an import go: into a running cluster, or into the initial state of a new one. */

import { HearsayError } from '../../base/errors.js';
import { IMPORT, type ImportArguments, type ImportResult } from '../../base/import-update.js';
import { LIMITS } from '../../base/limits.js';
import type { SqlAnswer } from '../../base/sql-query.js';
import { runSql } from '../../client/admin/sql.js';
import type { PageClient } from '../../client/api.js';
import { replicasOf } from '../../client/status/member-notes.js';
import { type MergedTable, mergeWrite } from '../../engine/merged/index.js';
import { noteProgress, runImport } from '../../engine/recorded/index.js';
import { latestConversionIn, MOVES_SQL } from '../../engine/releases/index.js';
import type { Service } from '../../engine/service/define.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { ClusterStatus } from '../../wire/status.js';
import { conversionVersionOf } from './export-version.js';

export interface Destination {
  /** Throws HearsayError unless it has these tables, and takes the rows. */
  expectFit(tables: readonly MergedTable[]): Promise<void>;
  /** Throws HearsayError if the primary would decline updates with these terms. Writes no row. */
  expectTerms(terms: Pick<ImportArguments, 'overwrites' | 'homes'>): Promise<void>;
  /** Whether a site may hold causal updates that `select` does not show. */
  mayLackEdits(): Promise<boolean>;
  select(sql: string): Promise<Pick<SqlAnswer, 'rows' | 'truncated'>>;
  /** Returns how many bytes the state may grow before it reaches its quota, and whether new rows will need no notes (rule N21). */
  room(): Promise<Room>;
  /** Returns how many rows of each entry were written. */
  send(args: ImportArguments): Promise<readonly number[]>;
}

interface Room {
  readonly bytes: number;
  readonly quotaBytes: number;
  readonly isBackdated: boolean;
}

/** Later updates wait longer, so that an import outlasts a failover or a restart. */
const FIRST_ANSWER_MS = 10_000;

const EARLIER_RELEASE =
  "a member or front end runs an earlier hearsay, which cannot check homes or correct an absent site's edits: upgrade all members and front ends first";

const SAME_BUILD = 'give --service the build that the cluster runs';

export function runningCluster(
  client: Pick<PageClient, 'query' | 'update' | 'service' | 'status'>,
  service: Pick<Service, 'name' | 'version'>,
): Destination {
  let hasReadStale = false;

  async function update(args: ImportArguments, timeoutMs: number): Promise<ImportResult> {
    const answer = await client.update(IMPORT.name, args, { timeoutMs }).catch((error: unknown) => {
      const isUnknown =
        error instanceof HearsayError && error.message.includes('takes no argument');
      throw isUnknown ? new HearsayError('VERSION', EARLIER_RELEASE, { cause: error }) : error;
    });
    const result = answer.result as ImportResult;
    if (result.overwrites !== args.overwrites) throw new HearsayError('VERSION', EARLIER_RELEASE);
    return result;
  }

  /** The primary reads the rows as its own version does (rule N22). */
  async function expectSameConversions(tables: readonly MergedTable[]): Promise<void> {
    const versions = (await client.status()).members.flatMap(({ status, serviceVersion }) =>
      status.value === 'UNREACHABLE' ? [] : (serviceVersion ?? []),
    );
    const lowest = Math.min(...versions);
    const highest = Math.max(...versions);
    const own = Math.max(0, ...tables.flatMap(({ columns }) => columns.map(conversionVersionOf)));
    if (lowest < own)
      throw new HearsayError(
        'VERSION',
        `a member runs version ${lowest}, and migration ${own} converts a column of these rows: finish that release first`,
      );
    if (highest <= service.version) return;
    // During a release, a member without the latest migrations may answer.
    if (
      lowest < highest ||
      latestConversionIn((await runSql(client, MOVES_SQL)).rows) > service.version
    )
      throw new HearsayError(
        'INVALID',
        `the cluster runs version ${highest}, which may have converted a column of version ${service.version}: ${SAME_BUILD}`,
      );
  }

  return {
    async expectFit(tables) {
      if (client.service !== service.name)
        throw new HearsayError(
          'INVALID',
          `the cluster runs ${client.service}, not ${service.name}: ${SAME_BUILD}`,
        );
      const listing = runSql(client);
      // The refusal of an import says more than that of SQL.
      const rows = await listing.then(
        (answer) => answer.rows,
        () => undefined,
      );
      for (const { name, key, description } of rows === undefined ? [] : tables) {
        const [, itsKey, itsColumns] = rows?.find(([table]) => table === name) ?? [];
        const columns = typeof itsColumns === 'string' ? itsColumns.split(', ') : [];
        if (
          itsKey === key.map((column) => column.name).join(', ') &&
          description.columns.every((column) => columns.includes(column.name))
        )
          continue;
        throw new HearsayError(
          'INVALID',
          `the cluster has ${itsKey === undefined ? `no table ${name}` : `other columns in ${name}`}: ${SAME_BUILD}`,
        );
      }
      // An update without rows fails soon if the user may not import, or the cluster cannot.
      await update({ tables: [] }, FIRST_ANSWER_MS);
      await listing;
      await expectSameConversions(tables);
    },

    expectTerms: async (terms) => void (await update({ tables: [], ...terms }, FIRST_ANSWER_MS)),

    async mayLackEdits() {
      const status = await client.status();
      // Even a branch that seems connected may have lost its link a moment ago.
      return hasReadStale || !hasAllMembers(status) || (status.branches ?? []).length > 0;
    },

    async select(sql) {
      const answer = await runSql(client, sql);
      hasReadStale ||= answer.warnings.length > 0;
      return answer;
    },

    async room() {
      const status = await client.status();
      const isBackdated =
        hasAllMembers(status) && (status.branches ?? []).every(({ absentMs }) => absentMs === 0);
      const rooms = replicasOf(status).flatMap(({ quota }) =>
        quota ? { bytes: quota.bytes - quota.usedBytes, quotaBytes: quota.bytes, isBackdated } : [],
      );
      return rooms.reduce((least, room) => (room.bytes < least.bytes ? room : least), UNLIMITED);
    },

    send: async (args) => (await update(args, LIMITS.timeoutMs)).added,
  };
}

const hasAllMembers = ({ members }: ClusterStatus): boolean =>
  members.every(
    ({ status, awaited = [] }) => status.value !== 'UNREACHABLE' && awaited.length === 0,
  );

const UNLIMITED: Room = {
  bytes: Number.POSITIVE_INFINITY,
  quotaBytes: Number.POSITIVE_INFINITY,
  isBackdated: true,
};

/** Initial data have the empty stamp, so every update wins over them. */
export const initialState = (db: StateDatabase, { recording }: Service): Destination => ({
  expectFit: async () => {},
  expectTerms: async () => {},
  mayLackEdits: async () => false,
  select: async (sql) => ({
    rows: db.all(sql).map((row) => Object.values(row) as SqlAnswer['rows'][number]),
    truncated: false,
  }),
  room: async () => UNLIMITED,
  async send(args) {
    const result = runImport(db, recording.tables, args, (write) => mergeWrite(db, write, ''));
    noteProgress(db, result);
    return result.added;
  },
});
