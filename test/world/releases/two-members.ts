/** Two members of a service, which run any declaration of its tables. */

import { z } from 'zod';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { startWorld, type World } from '../world.js';

export type Stop = 'shutDown' | 'crash';

const args = z.object({ table: z.string(), row: z.record(z.string(), z.json()) });

/** Only the migration to `sqlVersion` has SQL. */
export function build(
  version: number,
  tables: TableDefinitions,
  sql = '',
  sqlVersion = version,
): Service {
  const apply = (db: object, { table, row }: z.output<typeof args>): null => {
    (db as { put(table: string, row: object): void }).put(table, row);
    return null;
  };
  return defineService({
    ...{ name: 'shop', version, tables, queries: {} },
    migrations: Object.fromEntries(
      Array.from({ length: version - 1 }, (_, at) => [at + 2, at + 2 === sqlVersion ? sql : '']),
    ),
    updates: {
      put: { ordering: 'causal', args, apply },
      force: { ordering: 'forced', args, apply },
    },
  });
}

export class Members {
  readonly world: World;

  private constructor(world: World) {
    this.world = world;
  }

  static async start(service: Service, replicas = 2): Promise<Members> {
    return new Members(await startWorld({ service, replicas, frontends: 0, serves: true }));
  }

  /** Writes through the front end of one member, and lets the other member catch up. */
  async put(name: string, table: string, row: object, operation = 'put'): Promise<void> {
    const { world } = this;
    const client = await world.client([name], { user: 'ann' });
    await world.until(client.update(operation, { table, row }));
    await world.until(client.close());
    await world.run(2000);
  }

  /** Returns the refusal of the start, or the warnings of that member. */
  async release(name: string, service: Service, stop: Stop = 'shutDown'): Promise<string> {
    const { world } = this;
    const host = world.replica(name);
    await world.until(host[stop]());
    world.said.length = 0;
    host.service = service;
    const refusal = await world.until(host.start()).then(() => null, String);
    if (refusal !== null) return `refused: ${refusal}`;
    await world.run(3000);
    return this.warningsAt(name);
  }

  warningsAt(name: string): string {
    const isAboutTables = /CHANGED COLUMN|TABLES DIFFER|SHARED DEFAULT/;
    return this.world.said
      .filter((line) => line.startsWith(`warn ${name}:`) && isAboutTables.test(line))
      .join('\n');
  }

  rowsAt(name: string, table: string): Record<string, unknown>[] {
    return this.world.replica(name).database?.all(`SELECT * FROM ${table}`) ?? [];
  }
}
