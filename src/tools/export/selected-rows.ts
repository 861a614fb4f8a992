/** Selects the rows of `hearsay export --where`. A backup has all rows, and a replica may have sent all. */

import type { ByteSource } from '../../base/byte-source.js';
import { HearsayError } from '../../base/errors.js';
import { JOBS_TABLE } from '../../base/jobs.js';
import { alternatives, show } from '../../base/text/phrases.js';
import { openScratchDatabase } from '../../engine/sqlite/index.js';
import { copySelected, type Selection } from '../../server/shared/selected-rows.js';
import { inDatabase } from '../cli/backups.js';
import type { DiskTransfer } from '../cli/transfer.js';

export interface SelectedRows {
  /** Has every table of the service, and is readable until the transfer ends. */
  readonly database: ByteSource;
  readonly leftEmpty: string[];
  readonly lines: readonly string[];
}

/** Throws HearsayError INVALID if no row is selected, because a typo must not pass for an empty tenant. */
export async function selectRows(
  image: ByteSource,
  selection: Selection,
  transfer: DiskTransfer,
): Promise<SelectedRows> {
  const { column, value } = selection;
  const { database: copy, release } = await openScratchDatabase(transfer.folder);
  transfer.onEnd(release);
  try {
    const tables = await inDatabase(image, transfer.progressOf('selecting'), (state) => {
      const steps = copySelected(state, copy, selection);
      for (;;) {
        const step = steps.next();
        if (step.done === true) return step.value;
      }
    });
    const selectable = tables.filter(({ count }) => count !== null);
    const own = tables.filter(({ name }) => name !== JOBS_TABLE);
    if (own.every(({ count }) => count === null)) {
      const choice = alternatives(column, [...new Set(own.flatMap(({ columns }) => columns))]);
      throw new HearsayError('INVALID', `no table has a column ${show(column)}; ${choice}`);
    }
    if (selectable.every(({ count }) => count === 0))
      throw new HearsayError('INVALID', `no row has ${column} ${show(value)}: check that value`);
    const leftEmpty = tables.flatMap(({ name, count }) => (count === null ? name : []));
    const lines = [
      `rows ${selectable.map(({ name, count }) => `${name} ${count}`).join(', ')}`,
      ...(leftEmpty.length === 0
        ? []
        : [`left empty, for lack of ${column}: ${leftEmpty.join(', ')}`]),
    ];
    return { database: copy.fileView(), leftEmpty, lines };
  } finally {
    copy.close();
  }
}
