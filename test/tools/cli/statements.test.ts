/** The warnings about constant SQL when a service is loaded. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { COMMENT_BEFORE_SEMICOLON, PARAMETERS_AS_LIST } from '../../../src/compat/stored-errors.js';
import { compileService } from '../../../src/tools/service-file/compile.js';
import { examine } from '../../../src/tools/service-file/examine.js';
import type { Service } from '../../../src/engine/service/define.js';
import { defineService } from '../../../src/engine/service/define.js';
import { services } from '../../../src/services/registry.js';
import { z } from 'zod';

const shop = defineService({
  name: 'shop',
  version: 1,
  tables: { items: { key: { item: z.string() }, columns: { count: z.int() } } },
  queries: {},
  updates: {},
});

async function warningsOf(file: string, service: Service): Promise<readonly string[]> {
  const compilation = await compileService(file);
  if ('problem' in compilation) throw new Error(compilation.problem);
  return (await examine(service, compilation.compiled)).warnings;
}

describe('the SQL of a service file', function () {
  this.timeout(30_000);

  it('gets a warning for each constant statement with a mistake, and for no other', async () => {
    const lines: [code: string, warning?: string][] = [
      ["const TABLE = 'items', WRONG = 'SELECT cuont FROM items';"],
      ["let changing = 'nothing'; changing = 'items';"],
      ['export function f(db: any, other: any, name: string) {'],
      ["  db.all('SELECT item FROM items WHERE count > ?', [1]);"],
      ["  db.all('SELECT item FROM itmes WHERE count > ?', [1]);", '5:3: no such table: itmes'],
      ["  db.get('SELCT 1');", '6:3: near "SELCT": syntax error'],
      ['  db.get(WRONG);', '7:3: no such column: cuont'],
      [`  other.get(\`SELECT x FROM \${TABLE}\` + ' LIMIT 1');`, '8:3: no such column: x'],
      [`  db.get(\`SELECT x FROM \${name}\`); db.get('SELECT 1 FROM ' + changing);`],
      ["  other.get('key'); db.get('SELECT item FROM ' + name.trim());"],
      ["  db.put('item', { item: name });", '11:3: no such table: item'],
      ['  db.patch(TABLE, { item: name }, { cont: 1 });', '12:3: no such column: cont'],
      ["  db.put('items', { item: name, ...other, count: name ? f : other });"],
      ["  const sql = 'SELECT y FROM items';"],
      ['  db.run(sql);', '15:3: no such column: y'],
      [
        `  db.all('SELECT "item" FROM items WHERE "cuont" <> ?; -- all', [1]);`,
        '16:3: "cuont" is no column, so SQLite reads it as text: correct the name, or write text in single quotes',
      ],
      [
        "  db.all('SELECT * FROM items JOIN items b USING (count)');",
        '17:3: two columns are named item, and a row keeps only the last: list the columns, and rename one with AS',
      ],
      ["  db.get('SELECT :name', { name });", `18:3: ${PARAMETERS_AS_LIST}`],
      ["  db.run('DELETE FROM items; -- all');", `19:3: ${COMMENT_BEFORE_SEMICOLON}`],
      [
        "  db.get('SELECT $2, $1', [1, 2]);",
        '20:3: $2 gets parameter 1, because SQLite reads it as a name: write ?2',
      ],
      ['}'],
      ['export const g = (db: any, sql: string) => db.run(sql);'],
    ];
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-sql-'));
    try {
      const file = join(folder, 'shop.ts');
      writeFileSync(file, lines.map(([code]) => code).join('\n'));
      const warnings = (await warningsOf(file, shop)).map((line) =>
        line.replace(/.*shop\.ts:/, ''),
      );
      expect(warnings).to.deep.equal(lines.flatMap(([, warning]) => warning ?? []));
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('gets no warning in the built-in services, but many against other tables', async () => {
    for (const [name, service] of services) {
      const source = new URL(`../../../../src/services/${name}/${name}.ts`, import.meta.url);
      const own = (warnings: readonly string[]): string[] =>
        warnings.filter((line) => line.includes(join('services', name)));
      expect(own(await warningsOf(fileURLToPath(source), service))).to.deep.equal([]);
      expect(own(await warningsOf(fileURLToPath(source), shop))).to.have.length.above(3);
    }
  });
});
