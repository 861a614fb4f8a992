/**
 * Enforces foreign keys for a service that asks for it. That is sound only between forced tables: causal updates run
 * in different orders, so a child row could meet its parent at one replica and miss it at another.
 */

import { assert, InvariantError } from '../../base/assert.js';
import { FatalError } from '../../base/errors.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { Schema, Schemas, ServiceInput } from '../contract/contract.js';
import { type ServiceTables, tablesIn, type TablesMade, tablesMadeBy } from './schema.js';

/** SQLite's `application_id` in data that were written with foreign keys enforced: "hsFK". */
const ENFORCED = 0x6873464b;

interface ForeignKey {
  readonly child: string;
  readonly parent: string;
  readonly isDeferred: boolean;
}

type Declared = Pick<ServiceInput<Schemas, Schemas>, 'name' | 'foreignKeys'> & {
  readonly schema: Schema;
};

export class ForeignKeys {
  readonly #service: string;
  readonly #isEnforced: boolean;

  /** Throws InvariantError if a key cannot be enforced as asked, or would be ignored unasked. */
  constructor({ name, schema, foreignKeys }: Declared, tables: ServiceTables) {
    assert(
      foreignKeys === undefined || typeof foreignKeys === 'boolean',
      `foreignKeys of ${name} must be true or false`,
    );
    this.#service = name;
    this.#isEnforced = foreignKeys === true;
    const keys = keysOf(tablesMadeBy(`${schema.causal ?? ''}\n;${schema.forced ?? ''}`));
    if (this.#isEnforced) for (const key of keys) expectEnforceable(name, key, tables);
    if (foreignKeys !== undefined || keys.length === 0) return;
    const list = keys.map(({ child, parent }) => `${child} to ${parent}`).join(', ');
    const remedy = keys.every((key) => joinsForcedTables(key, tables))
      ? 'set `foreignKeys: true` to enforce them'
      : `remove REFERENCES, and ${READ_THE_PARENT}`;
    throw new InvariantError(
      `the foreign keys of ${name} (${list}) would be ignored, and so would ON DELETE CASCADE: ${remedy}; ` +
        'if data exist already, set `foreignKeys: false`, because their updates must replay without the keys',
    );
  }

  /** Records the setting in the data, and applies it until the next `load`. No transaction may be open. */
  enable(db: StateDatabase): void {
    if (wasEnforced(db) !== this.#isEnforced)
      db.exec(`PRAGMA application_id = ${this.#isEnforced ? ENFORCED : 0}`);
    if (this.#isEnforced) db.exec('PRAGMA foreign_keys = ON');
  }

  /** Throws FatalError if updates in the log would replay under another setting than they first ran with. */
  expectUnchanged(db: StateDatabase): void {
    const before = wasEnforced(db);
    if (before === this.#isEnforced || keysOf(tablesIn(db)).length === 0) return;
    throw new FatalError(
      `these data of ${this.#service} were written with foreign keys ${before ? 'enforced' : 'ignored'}, and their ` +
        `updates must replay the same way: set \`foreignKeys: ${before}\`, or begin with new data` +
        (before
          ? ''
          : "; to guard a reference, let a forced apply read the parent row, and return refuse('…') if it is missing"),
    );
  }

  /** Throws FatalError if a migration left a row without its parent. */
  expectSatisfied(db: StateDatabase): void {
    if (!this.#isEnforced) return;
    const orphan = db.get<{ table: string; parent: string }>('PRAGMA foreign_key_check');
    if (orphan === undefined) return;
    throw new FatalError(
      `the migrations of ${this.#service} leave a row of ${orphan.table} without its parent in ${orphan.parent}; ` +
        'the data are unchanged: fix the migration, then start again',
    );
  }
}

const wasEnforced = (db: StateDatabase): boolean =>
  db.get('PRAGMA application_id')?.['application_id'] === ENFORCED;

const READ_THE_PARENT = "look for the parent row in the update's `check`";

const joinsForcedTables = ({ child, parent }: ForeignKey, tables: ServiceTables): boolean =>
  [child, parent].every((name) =>
    [...tables].some(([table, ordering]) => table.toLowerCase() === name && ordering === 'forced'),
  );

function expectEnforceable(service: string, key: ForeignKey, tables: ServiceTables): void {
  const { child, parent, isDeferred } = key;
  const cannot = `${service} cannot enforce the foreign key from ${child} to ${parent}`;
  assert(
    joinsForcedTables(key, tables),
    `${cannot}: both must be forced tables, because causal updates have no common order; remove REFERENCES, and ${READ_THE_PARENT}`,
  );
  assert(
    !isDeferred,
    `${cannot}: remove INITIALLY DEFERRED, because many updates share one transaction`,
  );
}

function keysOf({ tables }: TablesMade): ForeignKey[] {
  return tables.flatMap((statement) => {
    const words = statement.replace(/'(?:[^']|'')*'/g, "''");
    const [, , child = ''] = words.split(' ');
    const isDeferred = /(?<! not) deferrable initially deferred/.test(words);
    return [...words.matchAll(/(?<![(,]) references ([^\s,)]+)/g)].map(([, parent = '']) => ({
      child,
      parent,
      isDeferred,
    }));
  });
}
