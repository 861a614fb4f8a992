/** Runs a service's seed as the start of a replica would. The synchronous property would miss the failure of an `async` seed. */

import type { Service } from '../../engine/service/define.js';
import { fillTables } from '../../engine/service/index.js';
import { openSqlDatabase } from '../../engine/sqlite/index.js';
import type { Source } from '../../platform/ports/source.js';

export async function trySeed(service: Service, source: Source): Promise<void> {
  const database = await openSqlDatabase();
  try {
    await fillTables(service, database, source, () => {});
  } finally {
    database.close();
  }
}
