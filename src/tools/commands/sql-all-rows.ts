/** `hearsay sql --all`: runs a statement on a downloaded snapshot, so that no replica has to hold or stream its rows. */

import { HearsayError, thrownText } from '../../base/errors.js';
import { printable } from '../../base/text/printable.js';
import { runSql } from '../../client/admin/sql.js';
import { csvLine } from '../../imports/cells/text.js';
import type { ExactValue, StateDatabase } from '../../platform/ports/database.js';
import { decodeSnapshot } from '../../server/replica/disk/snapshot.js';
import { ALL_ROWS } from '../../server/shared/selected-rows.js';
import { BACKUP_OPTIONS, inDatabase, takeBackup } from '../cli/backups.js';
import { type ClusterChoice, reach } from '../cli/reach.js';
import { outputStream } from '../cli/streams.js';
import type { Surroundings } from '../cli/surroundings.js';
import { transferring } from '../cli/transfer.js';

/** Characters that are written at once. */
const PIECE_LENGTH = 100_000;

/** Returns the exit status. Rejects with HearsayError, or with FatalError if the output fails. */
export async function printAllRows(
  statement: string,
  { cluster, allowStale }: { readonly cluster: ClusterChoice; readonly allowStale: boolean },
  surroundings: Surroundings,
): Promise<number> {
  const { stdout, stderr, scheduler } = surroundings;
  const client = await reach(cluster, BACKUP_OPTIONS, surroundings);
  try {
    // Only a replica has the service, which knows the deleted rows. So a wrong statement also fails before the download.
    const { rewritten, warnings } = await runSql(client, statement, { onlyRewrite: true });
    if (rewritten === undefined)
      throw new HearsayError('INVALID', 'a query plan is short: leave --all out');
    for (const warning of warnings) stderr.write(`warning: ${printable(warning)}\n`);
    await transferring(null, surroundings, async (transfer) => {
      const { snapshot } = await takeBackup(client, scheduler, transfer, {
        allowStale,
        rows: ALL_ROWS,
      });
      await client.close();
      if (stderr.isTTY === true) transfer.warn('running the statement');
      const write = async (database: StateDatabase): Promise<void> => {
        const failures: unknown[] = [];
        await outputStream('-', surroundings)?.write(
          csvOf(database, rewritten, stdout.isTTY === true, failures),
        );
        for (const cause of failures) {
          const [message] = thrownText(cause).split(', in SQL: ');
          throw new HearsayError('INVALID', `${message}; the output is incomplete`, { cause });
        }
      };
      await inDatabase(decodeSnapshot(snapshot).database, () => {}, write);
    });
    return 0;
  } finally {
    await client.close();
  }
}

/** Adds an error of the statement to `failures`, because the stream would report it as an error of the output. */
function* csvOf(
  database: StateDatabase,
  statement: string,
  isTerminal: boolean,
  failures: unknown[],
): Generator<Uint8Array> {
  const lineOf = (row: readonly ExactValue[]): string =>
    csvLine(
      isTerminal ? row.map((value) => (typeof value === 'string' ? printable(value) : value)) : row,
    );
  let text = '';
  try {
    text = lineOf(database.columnsOf?.(statement) ?? []);
    for (const row of database.walkExactly(statement, { keepsEqualNames: true })) {
      text += lineOf(row);
      if (text.length < PIECE_LENGTH) continue;
      yield Buffer.from(text);
      text = '';
    }
  } catch (error) {
    failures.push(error);
  }
  yield Buffer.from(text);
}
