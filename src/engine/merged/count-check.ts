/** Checks that the migrations' `COUNT` names each counter of its table, and nothing else (rule N26). */

import { assert } from '../../base/assert.js';
import { countStatementOf } from './count-statement.js';
import type { TableDescription } from './description.js';
import type { NameHistory } from './name-history.js';

/** Throws InvariantError. */
export function checkCounts(tables: readonly TableDescription[], history: NameHistory): void {
  for (const { version, name } of history.lastingCounts) {
    const table = tables.find((each) => each.name.toLowerCase() === name[0]);
    assert(
      table?.columns.find((each) => each.name.toLowerCase() === name[1])?.kind === 'counter',
      `migration ${version} adds the counter ${name.join('.')}, which \`tables\` lacks: list it in \`counters\`, or correct the name`,
    );
  }
  for (const { name, columns, countsFromRemoval } of tables) {
    const plain = columns.find(({ kind, addedIn }) => kind === 'counter' && addedIn === undefined);
    assert(
      countsFromRemoval === undefined || plain === undefined,
      `a migration has COUNT for ${name}, but none for its counter ${plain?.name}: if that counter is new, add ` +
        `'${countStatementOf(name, plain?.name ?? '')}'; if the table already has it, remove COUNT, because a further counter needs no SQL`,
    );
  }
}
