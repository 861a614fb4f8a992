/** What the simulator is given from outside: SQLite, and a turn of the event loop. */

import type { Source } from '../../src/platform/ports/source.js';
import { refuse } from '../../src/base/refusal.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { hungry } from '../../src/services/hungry/hungry.js';
import { kv } from '../../src/services/kv/kv.js';
import { movies } from '../../src/services/movies/movies.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { loadSqlJsModule } from '../../src/engine/sqlite/sql-js-module.js';
import { withMarks } from './clients/marks.js';
import { withStock } from './imports/stock-service.js';
import type { PlayComponents, SimulatedService } from './play.js';
import { withFolders } from './references/folders-service.js';
import { withRooms } from './rows/rooms-service.js';
import { withShops } from './rows/shops-service.js';
import { withTenants } from './clients/tenants.js';
import { withTills } from './homes/till-service.js';
import { withTickets } from './tickets/tickets-service.js';
import { withOffice } from './transactions/office-service.js';
import { boardsOf } from './workloads/boards-service.js';
import { hungryOutside, hungrySource } from './workloads/hungry.js';
import { movieSource } from './workloads/movies.js';
import { recordedKv } from './workloads/recorded-kv.js';
import type { WorldComponents } from './world.js';

export const boards = boardsOf({ defineService, refuse });

export const WORLD_COMPONENTS: WorldComponents = {
  openDatabase: () => openSqlDatabase(),
  settled: () => new Promise((resolve) => setImmediate(resolve)),
};

export async function makeComponents(): Promise<PlayComponents> {
  return {
    ...WORLD_COMPONENTS,
    loadDeviceSqlite: () => loadSqlJsModule(),
    services: {
      kv: await simulated(withTransactions(recordedKv()), NO_SOURCE),
      movies: await simulated(withTickets(movies), movieSource),
      hungry: {
        ...(await simulated(withTransactions(hungry), hungrySource)),
        outside: hungryOutside,
      },
      boards: await simulated(
        withRooms(withTickets(boards)),
        NO_SOURCE,
        withRooms(withTickets(boards), true),
      ),
    },
    builtInKv: await simulated(withTransactions(kv), NO_SOURCE),
  };
}

const withTransactions = (plain: Service): Service =>
  withShops(withOffice(withFolders(withStock(withTickets(plain)))));

/** Nothing to begin with. */
const NO_SOURCE: Source = { label: 'nothing', rows: () => [] };

async function simulated(
  first: Service,
  source: Source,
  second = first,
): Promise<SimulatedService> {
  const [plain, next] = [withTills(first, false), withTills(second, true)];
  const service = withMarks(plain, next);
  const database = await openSqlDatabase();
  service.createTables(database);
  service.seed(database, source, () => {});
  const initialState = database.export();
  database.close();
  return {
    service,
    serviceWithTenants: withMarks(withTenants(plain), withTenants(next)),
    initialState,
  };
}
