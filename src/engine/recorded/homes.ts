/** Knows which updates and tables have a home: in this build (rule Q1), and in the cluster (rule Q2). */

import { assert, InvariantError } from '../../base/assert.js';
import { show } from '../../base/text/phrases.js';
import type { Database, StateDatabase } from '../../platform/ports/database.js';
import { type Homes, isEmpty, NO_HOMES } from '../../wire/homes.js';
import type { Arguments, Update } from '../contract/contract.js';
import type { Operations } from '../contract/operations.js';
import type { MergedTable } from '../merged/table.js';
import type { MergedTables } from '../merged/tables.js';
import type { MergedWrite } from '../merged/write.js';
import { readNote, writeNote } from '../sql/schema-notes.js';

const NOTE = 'hearsay_homes';

const hasHome = ({ description }: MergedTable): boolean => description.home !== undefined;

export class DeclaredHomes {
  readonly declared: Homes;
  readonly #tables: readonly MergedTable[];
  readonly #updates: Operations<Update>;
  readonly #noted = new WeakMap<Database, Homes>();

  /** Throws InvariantError for a home that cannot work. */
  constructor(tables: MergedTables, updates: Operations<Update>) {
    this.#tables = [...tables.values()];
    this.#updates = updates;
    const names = [...updates].flatMap(([name, { description }]) => (description.home ? name : []));
    const identities = this.#tables.filter(hasHome).map(({ description }) => description.identity);
    this.declared = { updates: names.sort(), tables: identities.sort() };
    for (const { name, key } of this.#tables.filter(hasHome))
      assert(
        key[0]?.type === 'TEXT',
        `the \`home\` of ${name} is a name, so its column must be text: declare the first key column as z.string(), in a new table if this one has data`,
      );
    assert(
      names.length === 0 || tables.size > 0,
      `${names[0]} has a \`home\`, so it can write only declared tables: declare its tables in \`tables\``,
    );
  }

  /** Returns the home that parsed arguments name, or undefined if the update has none. A value that is no text gives ''. */
  homeOf(operation: string, args: Arguments): string | undefined {
    const update = this.#updates.get(operation);
    const name = update?.description.home;
    if (update === undefined || name === undefined) return undefined;
    const home = args[name] ?? update.allDefaults.addTo(update.given.withPresentNames(args))[name];
    return typeof home === 'string' ? home : '';
  }

  inForce(db: Database): Homes {
    let noted = this.#noted.get(db);
    if (noted === undefined)
      this.#noted.set(db, (noted = (readNote(db, NOTE) ?? NO_HOMES) as Homes));
    return noted;
  }

  /** Puts further homes in force. None ever ends. */
  add(db: StateDatabase, added: Homes): void {
    if (isEmpty(added)) return;
    const known = this.inForce(db);
    const union = (part: keyof Homes): string[] =>
      [...new Set([...known[part], ...added[part]])].sort();
    writeNote(db, NOTE, { updates: union('updates'), tables: union('tables') });
    this.reload(db);
  }

  /** Call this whenever a database has got new data. */
  reload(db: Database): void {
    this.#noted.delete(db);
  }

  /** Names an update or table whose home this build declares, and that is not in force yet. */
  addedTo(db: Database): string | null {
    const { updates, tables } = this.inForce(db);
    const update = this.declared.updates.find((name) => !updates.includes(name));
    if (update !== undefined) return `the update ${update}`;
    const table = this.#tables.find(
      (each) => hasHome(each) && !tables.includes(each.description.identity),
    );
    return table === undefined ? null : `the table ${table.name}`;
  }

  /** Names an update or table that has a home in `homes`, and that this build has without one. */
  lostOf({ updates, tables }: Homes): string | null {
    const update = updates.find(
      (name) => this.#updates.has(name) && !this.declared.updates.includes(name),
    );
    if (update !== undefined) return `the update ${update}`;
    const table = this.#tables.find(
      (each) => !hasHome(each) && tables.includes(each.description.identity),
    );
    return table === undefined ? null : `the table ${table.name}`;
  }

  hasRows(db: Database, home: string): boolean {
    return this.#tables.some(
      ({ name, description: { home: column } }) =>
        column !== undefined &&
        db.get(`SELECT 1 FROM "${name}" WHERE "${column}" = ? LIMIT 1`, [home]) !== undefined,
    );
  }
}

/** The homes whose rows some writes change, by the identities of their tables. */
export type HomeRows = ReadonlyMap<string, ReadonlySet<string>>;

/** Returns undefined if the writes change no table with a home. */
export function homeRowsOf(writes: readonly MergedWrite[]): HomeRows | undefined {
  let rows: Map<string, Set<string>> | undefined;
  for (const { table, key } of writes) {
    if (!hasHome(table)) continue;
    const { identity } = table.description;
    rows ??= new Map();
    rows.set(identity, (rows.get(identity) ?? new Set<string>()).add(String(key[0])));
  }
  return rows;
}

/** Throws InvariantError unless each write to a forced table has the update's home (rule Q7). It fails alike at every site. */
export function expectOwnRows(
  operation: string,
  home: string | undefined,
  writes: readonly MergedWrite[],
): void {
  for (const { table, key } of writes) {
    if (hasHome(table) ? home !== undefined && key[0] === home : !home || !table.isForced) continue;
    if (!hasHome(table))
      throw new InvariantError(
        `${operation} has a home, so it cannot write the forced table ${table.name}: give that table a \`home\`, or use a causal table`,
      );
    throw new InvariantError(
      key.length === 0
        ? `no update may remove the rows of all homes from ${table.name}: remove them home by home`
        : `only an update whose home is ${show(key[0])} may write that row of ${table.name}: declare \`home\` in ${operation}, and pass that name`,
    );
  }
}
