/** What the simulator is given from outside: SQLite, and a turn of the event loop. */

import type { Source } from '../../src/platform/ports/source.js';
import type { Service } from '../../src/engine/service/define.js';
import { hungry } from '../../src/services/hungry/hungry.js';
import { kv } from '../../src/services/kv/kv.js';
import { movies } from '../../src/services/movies/movies.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { loadSqlJsModule } from '../../src/engine/sqlite/sql-js-module.js';
import { withMarks } from './clients/marks.js';
import type { PlayComponents, SimulatedService } from './play.js';
import { withFolders } from './references/folders-service.js';
import { withRooms } from './rows/rooms-service.js';
import { withShops } from './rows/shops-service.js';
import { withTenants } from './clients/tenants.js';
import { withTickets } from './tickets/tickets-service.js';
import { withOffice } from './transactions/office-service.js';
import { boardsIn } from './workloads/boards-service.js';
import { inEdition2, recordedKv, withLoggedCalls } from './workloads/editions.js';
import { hungryOutside, hungrySource } from './workloads/hungry.js';
import { movieSource } from './workloads/movies.js';
import type { WorldComponents } from './world.js';

export const WORLD_COMPONENTS: WorldComponents = {
  openDatabase: (_machine, _member, edition = 1) => openSqlDatabase({ edition }),
  settled: () => new Promise((resolve) => setImmediate(resolve)),
};

export async function makeComponents(): Promise<PlayComponents> {
  return {
    ...WORLD_COMPONENTS,
    loadDeviceSqlite: () => loadSqlJsModule(2),
    services: {
      kv: await simulated(kv, NO_SOURCE),
      movies: await simulated(movies, movieSource),
      hungry: await simulatedHungry(hungry),
      boards: await simulatedBoards(boardsIn(2)),
    },
    laterEditions: {
      2: {
        kv: await simulated(inEdition2(kv), NO_SOURCE),
        hungry: await simulatedHungry(inEdition2(hungry)),
      },
      3: {
        kv: await simulated(
          withShops(withOffice(withFolders(withTickets(recordedKv())))),
          NO_SOURCE,
        ),
        hungry: await simulatedHungry(
          withShops(withOffice(withFolders(withTickets(withLoggedCalls(hungry))))),
        ),
        boards: await simulatedBoards(withTickets(boardsIn(3))),
      },
    },
  };
}

const simulatedHungry = async (plain: Service): Promise<SimulatedService> => ({
  ...(await simulated(plain, hungrySource)),
  outside: hungryOutside,
});

const simulatedBoards = (plain: Service): Promise<SimulatedService> =>
  simulated(withRooms(plain), NO_SOURCE, withRooms(plain, true));

/** Nothing to begin with. */
const NO_SOURCE: Source = { label: 'nothing', rows: () => [] };

async function simulated(plain: Service, source: Source, next = plain): Promise<SimulatedService> {
  const service = withMarks(plain, next);
  const database = await openSqlDatabase({ edition: service.edition });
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
