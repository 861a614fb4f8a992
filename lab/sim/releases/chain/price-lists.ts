/** Edits the prices of a chain at every site, and runs the code of `hearsay import` on price lists between those edits (rule N21). */

import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HearsayError } from '../../../../src/base/errors.js';
import type { Random } from '../../../../src/base/random.js';
import { openSqlDatabase } from '../../../../src/engine/sqlite/index.js';
import { runningCluster } from '../../../../src/imports/rows/destination.js';
import { type ImportRequest, importRows } from '../../../../src/imports/rows/import-rows.js';
import { CLOCK_WRONG_MS } from '../../../../src/replica/gossip/retention/clocks.js';
import type { ReplicaHost } from '../../hosts/replica-host.js';
import type { World } from '../../world.js';
import { clientAt, HASTY_MS } from '../site-client.js';
import { centsPerUnit, priceIn, WEB } from './chain-service.js';
import { type Effect, PriceModel } from './price-model.js';

/** Every site has these from the start, and only they are counted. With fewer, later writes would hide most faults. */
const STAPLES = Array.from({ length: 24 }, (_, at) => `staple-${at}`);
/** The count in every price list, which is soon outdated. */
const LISTED_COUNT = 5;
/** Exceeds the difference between two sites' clocks. */
const GAP_MS = 1000;
/** Resembles the branch br-1. */
const SLIP = 'BR1';

interface List {
  readonly prices: ReadonlyMap<string, number>;
  /** The home that gets a shelf. */
  readonly home?: string | undefined;
}

type Flags = Pick<ImportRequest, 'replaces' | 'setsCounters' | 'isDryRun'>;

export class PriceLists {
  readonly violations: string[] = [];
  readonly model = new PriceModel();
  /** Without its link, such a branch heeds no till whose clock is only a little later than its data (rule K10). */
  readonly slowClocks = new Set<ReplicaHost>();
  readonly #world: World;
  readonly #random: Random;
  readonly #reach: (what: string) => void;
  #serial = 0;

  constructor(world: World, reach: (what: string) => void) {
    this.#world = world;
    this.#random = world.random.child('prices');
    this.#reach = reach;
  }

  async open(): Promise<void> {
    const prices = new Map(STAPLES.map((item) => [item, this.#newPrice()]));
    const error = await this.#import({ prices }, {});
    if (error !== null) throw error;
    for (const [item, cents] of prices)
      this.#note({ item, cents, sold: LISTED_COUNT, isAtOffice: true, fate: 'done' });
  }

  /** Makes some edits, and then often imports a list. */
  async trade(): Promise<void> {
    const random = this.#random;
    const edited = new Set<string>();
    for (let edits = random.below(4); edits > 0; edits--) edited.add(await this.#edit());
    if (random.chance(1, 3)) return;
    const replaces = random.chance(3, 4);
    const items = [`listed-${++this.#serial}`, ...edited, random.pick(this.model.items)];
    const office = random.pick(this.#world.replicas);
    const prices = new Map<string, number>();
    for (const item of replaces ? new Set(items) : [items[0] as string, ...STAPLES]) {
      const present = priceAt(office, item)?.cents;
      prices.set(item, present !== undefined && random.chance(2, 3) ? present : this.#newPrice());
    }
    const home = random.pick([
      undefined,
      undefined,
      undefined,
      WEB,
      WEB,
      WEB,
      SLIP,
      random.pick(this.#world.branches).name,
    ]);
    const unseen = [...prices].filter(([item]) => this.#mayLackEdit(office, item));
    const hasEqual = unseen.some(([item, cents]) => priceAt(office, item)?.cents === cents);
    const hasNew = unseen.some(([item]) => priceAt(office, item) === undefined);
    if (!(await this.#importAfterDryRun({ prices, home }, replaces))) return;
    this.#reach(replaces ? 'a correction' : 'an import of new rows');
    if (replaces && hasEqual) this.#reach('an equal price over an unseen edit');
    if (replaces && hasNew) this.#reach('a new row over an unseen row');
    if (office.service.version > 1) this.#reach('an import after the conversion');
  }

  #mayLackEdit(office: ReplicaHost, item: string): boolean {
    return this.#world.branches.some((branch) => {
      const cents = priceAt(branch, item)?.cents;
      return (
        cents !== undefined &&
        cents !== priceAt(office, item)?.cents &&
        this.model.pricesOf(item).includes(cents)
      );
    });
  }

  /** The cluster must be at rest. */
  async takeStock(): Promise<void> {
    const prices = new Map(STAPLES.map((item) => [item, this.#newPrice()]));
    const error = await this.#import({ prices, home: WEB }, { replaces: true, setsCounters: true });
    if (error !== null)
      return void this.violations.push(`STUCK: no import at rest: ${error.message}`);
    const [office] = this.#world.replicas as [ReplicaHost];
    await this.#world.pause(HASTY_MS);
    for (const [item, cents] of prices) {
      const row = priceAt(office, item);
      if (row?.cents !== cents || row.sold !== LISTED_COUNT)
        this.violations.push(`COUNT: --counters has left ${item} as ${JSON.stringify(row)}`);
    }
  }

  wrongAt(site: ReplicaHost): string[] {
    const problems: string[] = [];
    for (const item of this.model.items) {
      const row = priceAt(site, item);
      const prices = this.model.pricesOf(item);
      if (!prices.includes(row?.cents))
        problems.push(
          `PRICE: ${item} costs ${row?.cents} at ${site.name}, and not ${prices.join(' or ')}`,
        );
      const { least, most } = this.model.countsOf(item);
      if (STAPLES.includes(item) && !(row && least <= row.sold && row.sold <= most))
        problems.push(
          `COUNT: ${item} has ${row?.sold} at ${site.name}, and not ${least} to ${most}`,
        );
    }
    const shelf = site.database?.get('SELECT shop FROM shelves WHERE shop != ?', [WEB]);
    if (shelf)
      problems.push(`HOME: an import has written ${JSON.stringify(shelf)} at ${site.name}`);
    return problems;
  }

  #note(effect: Omit<Effect, 'atMs'>): void {
    this.model.note({ ...effect, atMs: this.#world.scheduler.wallMs() });
  }

  #newPrice(): number {
    return 100 + ++this.#serial;
  }

  /** Returns the edited item. */
  async #edit(): Promise<string> {
    const world = this.#world;
    const random = this.#random;
    const site = random.pick(random.chance(3, 4) ? world.branches : world.replicas);
    const operation = random.pick(['offer', 'offer', 'reprice', 'reprice', 'count']);
    const item = operation === 'offer' ? `offered-${++this.#serial}` : random.pick(STAPLES);
    const price = operation === 'count' ? null : { cents: this.#newPrice() };
    const host = clientAt(world, [site.name], HASTY_MS);
    const error = await errorOf(host.client.update(operation, { item, ...price }));
    host.vanish();
    if (error?.definite !== true)
      this.#note({
        item,
        ...(price ?? { sold: 1 }),
        lagMs: this.slowClocks.has(site) ? CLOCK_WRONG_MS : 0,
        isAtOffice: !site.isBranch,
        fate: error ? 'unknown' : 'done',
      });
    await world.pause(GAP_MS);
    return item;
  }

  /** Returns whether the list was imported. A list that the dry run refuses must write nothing, which the model checks. */
  async #importAfterDryRun(list: List, replaces: boolean): Promise<boolean> {
    const refusal = await this.#import(list, { replaces, isDryRun: true });
    const error = await this.#import(list, { replaces });
    if (error?.message.includes('was restored')) this.#reach('an import that waits for the refill');
    else if (error?.message.includes('because of a home'))
      this.#reach('an import that a home refuses');
    const isHalfDone = error?.message.includes('has stopped after') === true;
    if (error !== null && (isHalfDone || refusal === null))
      this.violations.push(
        `IMPORT: after a dry run that ${refusal ? 'failed' : 'passed'}: ${error.message}`,
      );
    if (error !== null && !isHalfDone) return false;
    for (const [item, cents] of list.prices)
      if (replaces || !STAPLES.includes(item))
        this.#note({ item, cents, isAtOffice: true, fate: error ? 'unknown' : 'done' });
    await this.#world.pause(GAP_MS);
    return error === null;
  }

  async #import({ prices, home }: List, flags: Flags): Promise<HearsayError | null> {
    const office = this.#random.pick(this.#world.replicas);
    const { service } = office;
    using folder = mkdtempDisposableSync(join(tmpdir(), 'hearsay-prices-'));
    const lines = [...prices].map(
      ([item, cents]) => `${item},${cents / centsPerUnit(service.version)},${LISTED_COUNT}\n`,
    );
    writeFileSync(join(folder.path, 'prices.csv'), `item,amount,sold\n${lines.join('')}`);
    if (home !== undefined)
      writeFileSync(join(folder.path, 'shelves.csv'), `shop,item\n${home},shelf-${this.#serial}\n`);
    const host = clientAt(this.#world, [office.name], HASTY_MS, 'admin');
    const request = { path: folder.path, service, notation: {}, renames: [], ...flags };
    const importing = async (): Promise<unknown> => {
      await host.client.ready();
      return importRows(runningCluster(host.client, service), request, {
        openScratch: async () => ({ database: await openSqlDatabase(), release() {} }),
        print() {},
        showing: (_, work) => work(async () => {}),
      });
    };
    const error = await errorOf(importing());
    host.vanish();
    return error;
  }
}

const priceAt = ({ database, service }: ReplicaHost, item: string): ReturnType<typeof priceIn> =>
  database === null ? undefined : priceIn(database, service.version, item);

const errorOf = (work: Promise<unknown>): Promise<HearsayError | null> =>
  work.then(
    () => null,
    (error: Error) => (error instanceof HearsayError ? error : Promise.reject(error)),
  );
