/** The service files of a shop, and a folder in which the packed command runs them. */

import { expect } from 'chai';
import { ProjectCopy } from '../../tooling/project-copy.js';
import { type Ended, HearsayProcess } from './hearsay-process.js';
import { runCommand } from './run-command.js';

const FIRST_COLUMNS = {
  price: 'z.string()',
  mail: 'z.string()',
  size: "z.enum(['s', 'm'])",
  box: 'z.object({ width: z.int() }).optional()',
  note: "z.string().default('')",
  fax: 'z.string().optional()',
};

export interface ShopBuild {
  /** Replaces these columns of `items`. Null removes a column. */
  readonly columns?: Partial<Record<keyof typeof FIRST_COLUMNS, string | null>>;
  /** Those of version 2 and later. */
  readonly migrations?: readonly string[];
  /** Replaces these fields of the definition. */
  readonly fields?: string;
}

function sourceOf({ columns, migrations = [], fields = '' }: ShopBuild): string {
  const declared = Object.entries({ ...FIRST_COLUMNS, ...columns })
    .flatMap(([name, schema]) => (schema === null ? [] : `${name}: ${schema}`))
    .join(', ');
  return `
    import { defineService } from 'hearsay';
    import { z } from 'zod';
    const key = { id: z.int() };
    export default defineService({
      name: 'shop',
      version: ${migrations.length + 1},
      migrations: ${JSON.stringify(Object.fromEntries(migrations.map((sql, at) => [at + 2, sql])))},
      tables: {
        items: { ordering: 'forced', key, columns: { ${declared} }, unique: [['mail']] },
        sales: { key, columns: { item: z.int() }, references: [{ columns: ['item'], table: 'items', onRemove: 'cascade' }] },
      },
      queries: {},
      updates: {
        sell: { ordering: 'causal', args: z.object({ ...key, item: z.int() }), apply: (db, row) => db.put('sales', row) },
      },
      ${fields}
    });`;
}

export class ShopFolder extends ProjectCopy {
  #builds = 0;

  constructor() {
    super([]);
    this.linkModules();
  }

  /** Writes a file, and returns its path. */
  file(name: string, text: string): string {
    this.write(name, text);
    return this.path(name);
  }

  /** Writes a service file, and returns the flag that names it. */
  service(build: ShopBuild = {}): string[] {
    return ['--service', this.file(`shop-${++this.#builds}.mjs`, sourceOf(build))];
  }

  /** Starts a member on a data folder, by default with free ports. */
  serve(
    data: string,
    flags: readonly string[],
    [peers, clients]: readonly number[] = [0, 0],
  ): HearsayProcess {
    return new HearsayProcess(
      ...['serve', '--name', data, '--data', this.path(data), ...flags],
      ...['--listen', `127.0.0.1:${peers}`, '--client-listen', `127.0.0.1:${clients}`],
    );
  }
}

export const untilReady = (server: HearsayProcess): Promise<unknown> =>
  server.untilSaid(/-fe: is ready at/);

export async function stop(running: HearsayProcess): Promise<void> {
  running.kill('SIGTERM');
  await running.ended;
}

/** Runs a preparing command in the test's process, which is cheaper. */
export async function succeed(...words: readonly string[]): Promise<void> {
  const { status, stderr } = await runCommand(...words);
  expect(status, stderr).to.equal(0);
}

export function expectRefusal({ status, stderr }: Ended, cause: RegExp): void {
  expect(stderr).to.match(cause);
  expect(status, stderr).to.be.within(1, 4);
}

/** A server that is not refused would run for ever, so this stops it. */
export async function expectRefusedStart(server: HearsayProcess, cause: RegExp): Promise<void> {
  await untilReady(server).then(
    () => server.kill('SIGKILL'),
    () => {},
  );
  expectRefusal(await server.ended, cause);
}
