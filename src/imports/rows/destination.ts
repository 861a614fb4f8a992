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
import { conversionVersionOf } from './export-version.js';

export interface Destination {
  /** Throws HearsayError unless it has these tables, and takes the rows. */
  expectFit(tables: readonly MergedTable[], wish: { readonly isDryRun: boolean }): Promise<void>;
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

const SAME_BUILD = 'give --service the build that the cluster runs';

export function runningCluster(
  client: Pick<PageClient, 'query' | 'update' | 'service' | 'status'>,
  service: Pick<Service, 'name' | 'version'>,
): Destination {
  const update = async (args: ImportArguments, timeoutMs: number): Promise<ImportResult> =>
    (await client.update(IMPORT.name, args, { timeoutMs })).result as ImportResult;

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
    async expectFit(tables, { isDryRun }) {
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
      if (!isDryRun) await update({ tables: [] }, FIRST_ANSWER_MS);
      await listing;
      await expectSameConversions(tables);
    },

    select: (sql) => runSql(client, sql),

    async room() {
      const status = await client.status();
      const isBackdated =
        status.members.every(
          (member) => member.status.value !== 'UNREACHABLE' && !member.awaited?.length,
        ) && (status.branches ?? []).every(({ absentMs }) => absentMs === 0);
      const rooms = replicasOf(status).flatMap(({ quota }) =>
        quota ? { bytes: quota.bytes - quota.usedBytes, quotaBytes: quota.bytes, isBackdated } : [],
      );
      return rooms.reduce((least, room) => (room.bytes < least.bytes ? room : least), UNLIMITED);
    },

    send: async (args) => (await update(args, LIMITS.timeoutMs)).added,
  };
}

const UNLIMITED: Room = {
  bytes: Number.POSITIVE_INFINITY,
  quotaBytes: Number.POSITIVE_INFINITY,
  isBackdated: true,
};

/** Initial data have the empty stamp, so every update wins over them. */
export const initialState = (db: StateDatabase, { recording }: Service): Destination => ({
  expectFit: async () => {},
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
