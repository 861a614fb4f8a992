/** What the simulator is given from outside: SQLite, and a turn of the event loop. */

import type { Source } from '../../src/platform/ports/source.js';
import { defineService, inputOfService, type Service } from '../../src/engine/contract/define.js';
import { hungry } from '../../src/services/hungry/hungry.js';
import { kv } from '../../src/services/kv/kv.js';
import { movies } from '../../src/services/movies/movies.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { loadSqlJsModule } from '../../src/engine/sqlite/sql-js-module.js';
import { withMarks } from './marks.js';
import type { PlayComponents, SimulatedService } from './play.js';
import { withRooms } from './rows/rooms-service.js';
import { withTenants } from './tenants.js';
import { service as boards } from './workloads/boards-service.js';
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
    deviceSqlite: await loadSqlJsModule(2),
    services: {
      kv: await simulated(kv, NO_SOURCE),
      movies: await simulated(movies, movieSource),
      hungry: { ...(await simulated(hungry, hungrySource)), outside: hungryOutside },
      boards: await simulated(withRooms(boards), NO_SOURCE, withRooms(boards, true)),
    },
    variantsOfEdition2: {
      kv: await simulated(inEdition2(kv), NO_SOURCE),
      hungry: { ...(await simulated(inEdition2(hungry), hungrySource)), outside: hungryOutside },
    },
  };
}

const inEdition2 = (service: Service): Service =>
  defineService({ ...inputOfService(service), edition: 2 });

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
