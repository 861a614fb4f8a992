/**
 * Draws histories of releases, and upgrades pages and cluster in any order, with pending edits (rules A44, A47). Each
 * value names the column that it was written to, so a value under another name shows. A history also has keys of
 * every kind, removals by a colleague, and a restore (rules N8, N9).
 */

import { expect } from 'chai';
import { z } from 'zod';
import { MemoryLogs } from '../../lab/sim/hosts/memory-logs.js';
import { backUp } from '../../lab/sim/scenarios/restore.js';
import type { ApplyContext } from '../../src/engine/contract/contract.js';
import { type Random, SeededRandom } from '../../src/base/random.js';
import { refuse } from '../../src/base/refusal.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import type {
  MergedDatabase,
  TableDefinitions,
} from '../../src/engine/contract/table-definition.js';
import type { QueryState } from '../../src/offline/api.js';
import { RowScene, type RowTab } from './scene.js';

const SEEDS = Number(process.env['HISTORIES'] ?? 8);
const [VERSIONS, EVENTS] = [5, 40];
const [TABLE_NAMES, COLUMN_NAMES] = [
  ['red', 'blue', 'green'],
  ['a', 'b', 'c'],
];
const ALL_NAMES = TABLE_NAMES.flatMap((table) => [
  table,
  ...COLUMN_NAMES.map((column) => `${table}.${column}`),
]);

/** `id` stays through renames, and is never used again. */
interface Named {
  readonly id: string;
  readonly name: string;
}

interface Table extends Named {
  readonly columns: readonly Named[];
}

interface Release {
  readonly tables: readonly Table[];
  readonly migration: string;
}

type Row = Record<string, string>;

/** A key is its row's name, and then one of these. */
const KEY_ENDS: Record<string, (context: ApplyContext, args: Row) => string> = {
  given: () => '',
  id: ({ id }) => `#${id}`,
  time: ({ timeMs }) => `#${timeMs}`,
  date: () => `#${new Date().toISOString()}`,
  random: ({ random }) => `#${random()}`,
  default: (_, { drawn }) => `#${drawn}`,
};

const rowNameIn = (key = ''): string => key.replace(/#.*/, '');

const pick = <Item>(random: Random, items: readonly Item[]): Item | undefined =>
  items.length === 0 ? undefined : items[random.below(items.length)];

const unused = (names: readonly string[], taken: readonly Named[]): string[] =>
  names.filter((name) => taken.every((each) => each.name !== name));

function releaseAfter({ tables }: Release, id: string, random: Random): Release {
  const table = pick(random, tables) as Table;
  const column = pick(random, table.columns);
  const [newTable, newColumn] = [
    unused(TABLE_NAMES, tables),
    unused(COLUMN_NAMES, table.columns),
  ].map((names) => pick(random, names));
  const otherTables = tables.filter((each) => each !== table);
  const others = table.columns.filter((each) => each !== column);
  const changed = (fields: Partial<Table>, sql = ''): Release => ({
    tables: [...otherTables, { ...table, ...fields }],
    migration: sql && `ALTER TABLE ${table.name} ${sql}`,
  });
  const addition = newColumn && changed({ columns: [...table.columns, { id, name: newColumn }] });
  const choices = [
    addition,
    addition,
    column &&
      newColumn &&
      changed(
        { columns: [...others, { ...column, name: newColumn }] },
        `RENAME ${column.name} TO ${newColumn}`,
      ),
    column && changed({ columns: others }, `DROP COLUMN ${column.name}`),
    newTable && changed({ name: newTable }, `RENAME TO ${newTable}`),
    newTable && {
      tables: [...tables, { id, name: newTable, columns: [{ id: `${id}a`, name: 'a' }] }],
      migration: '',
    },
    otherTables.length > 0 && { tables: otherTables, migration: `DROP TABLE ${table.name}` },
  ];
  return pick(random, choices.filter(Boolean)) as Release;
}

/** Each column has an update, and an optional argument of the update that creates a row. */
function serviceOf(releases: readonly Release[], isClosed: () => boolean): Service {
  const { tables } = releases.at(-1) as Release;
  const [text, kind] = [z.string(), { about: 'A test', ordering: 'causal' }];
  const key = { ws: text, id: text };
  const each = <Value>(items: readonly Named[], entryOf: (item: Named) => [string, Value]) =>
    Object.fromEntries(items.map(entryOf));
  let draws = 0;
  const keyArguments = {
    by: text.optional(),
    drawn: z.int().default(() => draws++),
  };
  type Db = MergedDatabase<TableDefinitions>;
  const updatesOf = ({ id: table, name, columns }: Table): [string, object][] => [
    [
      `create${table}`,
      {
        ...kind,
        args: z.object({
          ...key,
          ...keyArguments,
          ...each(columns, ({ id }) => [id, text.optional()]),
        }),
        check: () => (isClosed() ? refuse('closed') : undefined),
        apply: (db: Db, args: Row, context: ApplyContext) =>
          db.put(name, {
            ws: 'w',
            id: `${args['id']}${KEY_ENDS[args['by'] ?? 'given']?.(context, args)}`,
            ...each(columns, (column) => [column.name, args[column.id]]),
          }),
      },
    ],
    [
      `remove${table}`,
      { ...kind, args: z.object(key), apply: (db: Db, row: Row) => db.remove(name, row) },
    ],
    ...columns.map((column): [string, object] => [
      `set${column.id}`,
      {
        ...kind,
        args: z.object({ ...key, value: text }),
        apply: (db: Db, { value, ...row }: Row) =>
          db.patch(name, row, { [column.name]: value } as never),
      },
    ]),
  ];
  return defineService({
    ...{ name: 'history', version: releases.length },
    migrations: Object.fromEntries(
      releases.slice(1).map(({ migration }, at) => [at + 2, migration]),
    ),
    tables: Object.fromEntries(
      tables.map(({ name, columns }) => [
        name,
        { key, columns: each(columns, (column) => [column.name, text.default('')]) },
      ]),
    ),
    scopes: {
      workspace: {
        by: ['ws'],
        tables: tables.map(({ name }) => name),
        queries: ['read'],
        allow: () => true,
      },
    },
    queries: {
      read: {
        about: 'A test',
        args: z.object({ ws: text, table: text, columns: text }),
        run: (db, { ws, table, columns }) =>
          db.all(`SELECT ${columns} FROM ${table} WHERE ws = ? ORDER BY id`, [ws]),
      },
    },
    updates: Object.fromEntries(tables.flatMap(updatesOf)) as {},
  });
}

/** A call that the page has stored. Each call writes a cell of its own. */
interface Edit {
  readonly operation: string;
  readonly table: string;
  readonly row: string;
  readonly column: string | undefined;
}

const valueOf = (row: string, column: string): string => `${column} of ${row}`;

function shows({ columns }: Table, row: Row, edit: Edit): boolean {
  const column = columns.find(({ id }) => id === edit.column);
  return (
    rowNameIn(row['id']) === edit.row &&
    (column === undefined || row[column.name] === valueOf(edit.row, column.id))
  );
}

class History {
  readonly counts = { values: 0, hidden: 0, done: 0, listed: 0, missed: 0, lost: 0 };
  readonly #logs = new MemoryLogs();
  /** The key under which the page has first shown each row. */
  readonly #keys = new Map([['first 0', 'first 0']]);
  /** The edits that had taken effect when a colleague removed their row. */
  readonly #removed = new Set<Edit>();
  readonly #random: Random;
  readonly #releases: Release[];
  readonly #services: Service[];
  readonly #edits: Edit[] = [];
  /** The rows that the page has shown or created, by the id of their table. */
  readonly #rowIds = new Map<string, Set<string>>();
  readonly #faults: string[] = [];
  readonly #order: 'dependencies' | undefined;
  #rows!: RowScene;
  #page!: RowTab;
  #at = { cluster: 0, page: 0 };
  #events = 0;
  #isOffline = false;
  #isClosed = false;

  constructor(seed: number) {
    const random = (this.#random = new SeededRandom(seed));
    const columns = ['a', 'b'].map((name) => ({ id: `first${name}`, name }));
    const releases = [
      { tables: [{ id: 'first', name: 'red', columns }], migration: '' },
    ] as Release[];
    while (releases.length < VERSIONS)
      releases.push(releaseAfter(releases.at(-1) as Release, `v${releases.length + 1}`, random));
    this.#releases = releases;
    this.#services = releases.map((_, at) =>
      serviceOf(releases.slice(0, at + 1), () => this.#isClosed),
    );
    this.#order = pick(random, [undefined, 'dependencies'] as const);
  }

  async play(): Promise<void> {
    let restored: Parameters<typeof RowScene.playIn>[0] | undefined;
    await RowScene.playIn({ service: this.#services[0] as Service, replicas: 1 }, async (rows) => {
      this.#rows = rows;
      await rows.update('createfirst', { id: 'first 0', firsta: valueOf('first 0', 'firsta') });
      await this.#load(0);
      await this.#actFor(EVENTS);
      if (this.#random.below(2) === 0) return this.#settle();
      const { world } = rows.scene;
      const backup = {
        ...(await backUp(world)),
        service: this.#services[this.#at.cluster] as Service,
      };
      await this.#actFor(EVENTS / 2);
      await this.#page.store.close();
      restored = {
        ...backup,
        replicas: 1,
        seed: 2,
        wallStartMs: world.scheduler.wallMs() + 60_000,
      };
    });
    if (restored === undefined) return;
    await RowScene.playIn(restored, async (rows) => {
      this.#rows = rows;
      await this.#upgrade(this.#at.cluster);
      await this.#load(this.#at.page);
      await this.#actFor(EVENTS / 2);
      await this.#settle();
    });
  }

  async #actFor(events: number): Promise<void> {
    for (let count = 0; count < events; count++) {
      if (this.#random.below(8) === 0) await this.#removeRow();
      await this.#act(++this.#events);
      await this.#rows.scene.world.pause(pick(this.#random, [0, 0, 3000]) as number);
    }
  }

  /** A removal wins over an edit in flight, so the page is offline meanwhile. */
  async #removeRow(): Promise<void> {
    this.#page.tab.goOffline();
    await this.#rows.scene.world.pause(3000);
    const table = pick(this.#random, this.#tablesAt(this.#at.cluster)) as Table;
    const row = pick(this.#random, await this.#read(table));
    if (row !== undefined) {
      for (const edit of this.#edits) if (shows(table, row, edit)) this.#removed.add(edit);
      await this.#rows.update(`remove${table.id}`, { id: row['id'] });
    }
    this.#setOffline(this.#isOffline);
  }

  #read({ name }: Table): Promise<Row[]> {
    return this.#rows.query('read', { table: name, columns: '*' }) as Promise<Row[]>;
  }

  #tablesAt(version: number): readonly Table[] {
    return (this.#releases[version] as Release).tables;
  }

  async #act(event: number): Promise<void> {
    const random = this.#random;
    const later = (version: number): number =>
      Math.min(VERSIONS - 1, version + 1 + random.below(2));
    const choice = random.below(12);
    if (choice === 0) return this.#upgrade(later(this.#at.cluster));
    if (choice === 1) return this.#load(later(this.#at.page));
    if (choice === 2) return this.#load(random.below(VERSIONS));
    if (choice === 3) return void (this.#isClosed = !this.#isClosed);
    if (choice <= 5) return this.#setOffline(!this.#isOffline);
    const table = pick(random, this.#tablesAt(this.#at.page)) as Table;
    const column = pick(random, table.columns)?.id;
    const known = this.#rowIds.get(table.id) ?? new Set(table.id === 'first' ? ['first 0'] : []);
    this.#rowIds.set(table.id, known);
    const isFree = (row: string): boolean =>
      this.#keys.has(row) &&
      this.#edits.every((each) => each.row !== row || each.column !== column);
    const edited =
      choice > 8 && column !== undefined ? pick(random, [...known].filter(isFree)) : undefined;
    const row = edited ?? `${table.id} ${event}`;
    known.add(row);
    const fields = column && { [edited === undefined ? column : 'value']: valueOf(row, column) };
    const operation = edited === undefined ? `create${table.id}` : `set${column}`;
    const by = edited === undefined ? pick(random, Object.keys(KEY_ENDS)) : undefined;
    if (edited === undefined && (by ?? 'given') === 'given') this.#keys.set(row, row);
    await this.#page.store.update(operation, {
      ws: 'w',
      id: this.#keys.get(row) ?? row,
      ...(by && { by }),
      ...fields,
    });
    this.#edits.push({ operation, table: table.id, row, column });
  }

  #setOffline(isOffline: boolean): void {
    this.#isOffline = isOffline;
    if (isOffline) this.#page.tab.goOffline();
    else this.#page.tab.goOnline();
  }

  async #upgrade(version: number): Promise<void> {
    this.#at.cluster = version;
    // The cluster skips versions, and no migration here needs a backfill.
    for (const host of this.#rows.scene.world.replicas) host.allowedDrops = ALL_NAMES;
    await this.#rows.release(this.#services[version] as Service);
  }

  /** Loads the page of a version, which watches each table as a whole and column by column. */
  async #load(version: number): Promise<void> {
    await this.#page?.store.close();
    this.#at.page = version;
    const init = {
      service: this.#services[version] as Service,
      isOffline: this.#isOffline,
      order: this.#order,
      logs: this.#logs,
    };
    this.#page = await this.#rows.open(init);
    for (const table of this.#tablesAt(version))
      for (const read of [table.columns, ...table.columns.map((column) => [column])]) {
        const columns = read === table.columns ? '*' : `id, ${read[0]?.name}`;
        const query = this.#page.store.query('read', { ws: 'w', table: table.name, columns });
        query.subscribe((state) => this.#check(state, table, read));
      }
  }

  #check({ value = [], error }: QueryState, table: Table, read: readonly Named[]): void {
    if (error?.code === 'VERSION') this.counts.hidden++;
    const lasting = this.#tablesAt(VERSIONS - 1).find(({ id }) => id === table.id)?.columns;
    const isKept =
      table.id === 'first' &&
      lasting &&
      read.every(({ id }) => lasting.some((each) => each.id === id));
    if (isKept && error?.message.startsWith('the query reads'))
      this.#faults.push(`the page of ${JSON.stringify(this.#at)} fails at a mere rename`);
    for (const row of value as Row[]) {
      const { id: key = '' } = row;
      const id = rowNameIn(key);
      if (!this.#keys.has(id)) this.#keys.set(id, key);
      if (this.#keys.get(id) !== key)
        this.#faults.push(`the key ${this.#keys.get(id)} has become ${key}`);
      const isOwn = (column: Named): boolean =>
        row[column.name] === valueOf(id, column.id) ||
        (row[column.name] === '' && (id !== 'first 0' || column.id !== 'firsta'));
      this.counts.values += read.filter(({ name }) => row[name] !== '').length;
      if (!id.startsWith(`${table.id} `) || !read.every(isOwn))
        this.#faults.push(
          `the page of ${JSON.stringify(this.#at)} shows ${JSON.stringify(row)} in ${table.id}`,
        );
    }
  }

  /** Checks the edits after the last release, and again after a retry of all listed edits. */
  async #settle(): Promise<void> {
    this.#isOffline = false;
    await this.#upgrade(VERSIONS - 1);
    await this.#load(VERSIONS - 1);
    const { store } = this.#page;
    // A live answer follows the search for lost updates.
    const [{ name }] = this.#tablesAt(VERSIONS - 1) as [Table];
    await this.#rows.becomes(
      this.#page.watch('read', { table: name, columns: 'id' }),
      'a live answer',
      ({ guarantee }) => guarantee === 'fresh',
    );
    for (const isRetried of [false, true]) {
      this.#isClosed &&= !isRetried;
      for (const { id } of isRetried ? store.status.get().failed : []) await store.retry(id);
      await this.#rows.drained(store);
      const { failed } = store.status.get();
      const listed = failed.map(
        ({ operation, args }) => `${operation} ${rowNameIn(String(args['id']))}`,
      );
      this.counts.missed += failed.filter(({ message }) => message.includes('was removed')).length;
      this.counts.lost += failed.filter(({ message }) => message.includes('restore')).length;
      this.counts.listed += listed.length;
      for (const edit of this.#edits)
        if (!listed.includes(`${edit.operation} ${edit.row}`)) await this.#expectStored(edit);
    }
    const story = this.#releases.map(({ migration }) => migration).join('; ');
    expect(this.#faults.slice(0, 3), story).to.deep.equal([]);
  }

  async #expectStored(edit: Edit): Promise<void> {
    const table = this.#tablesAt(VERSIONS - 1).find(({ id }) => id === edit.table);
    if (table === undefined || this.#removed.has(edit)) return;
    this.counts.done++;
    if (!(await this.#read(table)).some((row) => shows(table, row, edit)))
      this.#faults.push(`the edit of ${edit.column} in ${edit.row} is neither stored nor listed`);
  }
}

describe('a history of releases', function () {
  this.timeout(60_000);
  const totals = { values: 0, hidden: 0, done: 0, listed: 0, missed: 0, lost: 0 };

  for (let seed = 1; seed <= SEEDS; seed++) {
    it(`shows no value of another column, and stores or lists each edit (seed ${seed})`, async () => {
      const history = new History(seed);
      await history.play();
      for (const [name, count] of Object.entries(history.counts))
        totals[name as keyof typeof totals] += count;
    });
  }

  it('has shown values, hidden answers, and both stored and listed edits', () => {
    for (const [name, count] of Object.entries(totals)) expect(count, name).to.be.above(0);
  });
});
