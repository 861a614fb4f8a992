/**
 * Clients that import rows while others edit and remove the same keys (rule N21), and that send forced updates in groups
 * (rule N6). The comparison of the replicas' states judges the edited rows.
 */

import { HearsayError } from '../../../src/base/errors.js';
import { IMPORT, type ImportResult } from '../../../src/base/import-update.js';
import type { Random } from '../../../src/base/random.js';
import type { Client } from '../../../src/client/api.js';
import { RECENT_WRITES } from '../../../src/engine/merged/recent-writes.js';
import type { Service } from '../../../src/engine/service/define.js';
import type { SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { observeExecutions } from '../audit/executions.js';
import type { World } from '../world.js';
import { type Edit, EDITS, STOCK_TABLES } from './stock-service.js';

const ROUND_MS = 300;
const RACE_MS = 20;
const UNDER_FAULTS = { user: 'admin', timeoutMs: 3000 };
const GROUP_MOST = 6;
/** Enough for abbreviated removals. */
const PARTS = 260;

/** Other clients edit the first two items of a shelf. The importer removes the last item before it imports that item. */
const ITEMS = [0, 1, 2, 3];
const [EDITED_ITEMS, REMOVED_ITEM] = [2, 3];
const IMPORTED = { label: 'imported', pieces: 5 };

/** The time of an imported row has no session and no digest. */
const HAS_OLD_ENTRY = `SELECT 1 FROM ${RECENT_WRITES} WHERE table_name IN ('stock', 'labels') AND instr(stamp, ' ') < 16`;

/** Notes the paths that only a replica's database shows. */
export const observeStock = (service: Service, features: () => Set<string>): Service =>
  observeExecutions(service, ({ db, operation }) => {
    const { repeated, undone } = (db as SqlDatabase).heldWrites;
    if (repeated > 0) features().add('kept trials');
    if (undone > 0) features().add('undone trials');
    if (operation === IMPORT.name && db.get(HAS_OLD_ENTRY) !== undefined)
      features().add('old imports that meet writes');
  });

export class Stockists {
  readonly #world: World;
  readonly #random: Random;
  readonly #problems: string[] = [];
  /** The rows that an import has added, and that no later edit may have met. */
  readonly #imported: Pick<Edit, 'table' | 'shelf' | 'item'>[] = [];
  readonly #clearedShelves = new Set<number>();
  /** The results of the done tallies, and null for those that have certainly had no effect. */
  readonly #ranks = new Map<string, number | null>();
  #tallies = 0;
  #hasDroppedBin = false;

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  async play(isOver: () => boolean): Promise<void> {
    const world = this.#world;
    const importer = world.newClient(world.officeFrontends, UNDER_FAULTS, 'importer').client;
    const counter = world.newClient([], { ...UNDER_FAULTS, pipeline: true }, 'counter').client;
    const editors = ['editor-1', 'editor-2'].map(
      (name) => world.newClient([], { ...UNDER_FAULTS, user: '1' }, name).client,
    );
    let shelf = 0;
    const repeat = async (client: Client, step: () => Promise<unknown>): Promise<void> => {
      while (!isOver()) {
        await step();
        await world.pause(this.#random.below(ROUND_MS));
      }
      await client.close();
    };
    const fillsBinAt = 1 + this.#random.below(10);
    await Promise.all([
      repeat(importer, () =>
        ++shelf === fillsBinAt
          ? this.#fillAndDropBin(importer)
          : this.#import(importer, shelf, editors),
      ),
      // A cut-off editor goes on, so its edits arrive after the import of their shelf.
      ...editors.map((client) =>
        repeat(client, () => this.#edit(client, shelf + this.#random.below(3))),
      ),
      repeat(counter, () => this.#tallyTogether(counter)),
    ]);
  }

  /** The cluster must be at rest, so each update of a group gets its answer. */
  async playAtRest(): Promise<void> {
    const world = this.#world;
    const options = { user: '1', pipeline: true };
    const { client } = world.newClient(
      [this.#random.pick(world.officeFrontends)],
      options,
      'last-counter',
    );
    for (const error of await this.#tallyTogether(client))
      if (error !== null && error.code !== 'REFUSED')
        this.#report(`a tally at rest met ${error.code}: ${error.message}`);
    await client.close();
  }

  /** Returns the broken promises. All replicas must have the same updates. */
  finish(): readonly string[] {
    for (const { name, database } of this.#world.sites) {
      if (database === null) continue;
      this.#expectImported(name, database);
      this.#expectRanks(name, database);
    }
    return this.#problems;
  }

  async #import(client: Client, shelf: number, editors: readonly Client[]): Promise<void> {
    const table = this.#random.pick(STOCK_TABLES);
    const removal: Edit = { method: 'remove', table, shelf, item: REMOVED_ITEM };
    const isRemoved = !(
      (await client.update('editStock', removal).catch(asError)) instanceof Error
    );
    // These edits cross the import. A cut-off editor must not delay the importer.
    for (const editor of editors)
      void this.#world
        .pause(this.#random.below(RACE_MS))
        .then(() => this.#edit(editor, shelf, table));
    const values = table === 'stock' ? IMPORTED : { label: IMPORTED.label };
    const tables = ITEMS.map((item) => ({ name: table, rows: [{ shelf, item, ...values }] }));
    const ending = await client.update(IMPORT.name, { tables }).catch(asError);
    if (ending instanceof HearsayError) return;
    this.#world.features.add('imports');
    const { added } = ending.result as ImportResult;
    for (const item of ITEMS.slice(EDITED_ITEMS, isRemoved ? undefined : REMOVED_ITEM)) {
      if (added[item] === 1) this.#imported.push({ table, shelf, item });
      else this.#report(`the import has skipped the missing item ${item} of shelf ${shelf}`);
    }
  }

  async #edit(
    client: Client,
    shelf: number,
    wanted = this.#random.pick(STOCK_TABLES),
  ): Promise<void> {
    const random = this.#random;
    const method = random.pick([...EDITS, 'remove', 'patch', 'ensure'] as const);
    const table = method === 'add' ? 'stock' : wanted;
    if (method === 'removeAll') this.#clearedShelves.add(shelf);
    const edit: Edit = { method, table, shelf, item: random.below(EDITED_ITEMS) };
    await client.update('editStock', edit).catch(asError);
  }

  async #fillAndDropBin(client: Client): Promise<void> {
    const parts = Array.from({ length: PARTS }, (_, part) => ({ part, bin: 1 }));
    const tables = [
      { name: 'bins', rows: [{ bin: 1 }] },
      { name: 'parts', rows: parts },
    ];
    if ((await client.update(IMPORT.name, { tables }).catch(asError)) instanceof Error) return;
    const ending = await client.update('dropBin', { bin: 1 }).catch(asError);
    this.#hasDroppedBin = !(ending instanceof HearsayError);
  }

  #tallyTogether(client: Client): Promise<(HearsayError | null)[]> {
    const tallyOne = async (): Promise<HearsayError | null> => {
      const tally = `tally-${++this.#tallies}`;
      const args = { tally, isDeclined: this.#random.chance(1, 8) };
      const ending = await client.update('tally', args).catch(asError);
      if (!(ending instanceof HearsayError)) this.#ranks.set(tally, ending.result as number);
      else if (ending.definite) this.#ranks.set(tally, null);
      return ending instanceof HearsayError ? ending : null;
    };
    return Promise.all(Array.from({ length: 2 + this.#random.below(GROUP_MOST - 1) }, tallyOne));
  }

  #expectImported(replica: string, db: Database): void {
    for (const { table, shelf, item } of this.#imported) {
      if (this.#clearedShelves.has(shelf)) continue;
      const row = db.get(`SELECT * FROM ${table} WHERE shelf = ? AND item = ?`, [shelf, item]);
      if (
        row?.['label'] !== IMPORTED.label ||
        (row['pieces'] ?? IMPORTED.pieces) !== IMPORTED.pieces
      )
        this.#report(`item ${item} of shelf ${shelf} is ${JSON.stringify(row)} at ${replica}`);
    }
    if (this.#hasDroppedBin && db.get('SELECT 1 FROM parts') !== undefined)
      this.#report(`${replica} has a part of the removed bin`);
  }

  #expectRanks(replica: string, db: Database): void {
    const rows = db.all<{ tally: string; rank: number }>('SELECT * FROM tallies ORDER BY rank');
    if (rows.some(({ rank }, at) => rank !== at + 1))
      this.#report(`the ranks at ${replica} are ${rows.map(({ rank }) => rank).join()}`);
    const stored = new Map(rows.map(({ tally, rank }) => [tally, rank]));
    for (const [tally, rank] of this.#ranks)
      if ((stored.get(tally) ?? null) !== rank)
        this.#report(`${tally} has ended with ${rank}, but has ${stored.get(tally)} at ${replica}`);
  }

  #report(problem: string): void {
    this.#problems.push(`stock: ${problem}`);
  }
}

function asError(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error;
  throw error;
}
