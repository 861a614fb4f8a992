/** Two users whose devices compete for the names of shops and the numbers of invoices. No write may reach a row that its user never saw (rule N12). */

import type { MemberId } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import { deviceOf } from '../../../src/device/device-rows.js';
import type { SqlJs } from '../../../src/engine/sqlite/sql-js.js';
import type { FailedUpdate } from '../../../src/offline/api.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { lossesById } from '../checks/losses.js';
import type { World } from '../world.js';
import { type Call, NEW_SHOPS, ShopDevice } from './shop-device.js';
import { booksIn, MAIN_SHOP } from './shops-service.js';

const USERS = ['1', '2'];
/** Bounds the cost of a run with a long overtime. */
const STEPS = 160;
const THINK_MS = 80;
const PATIENCE_MS = 90_000;
const POLL_MS = 100;

export class Shopkeepers {
  readonly #world: World;
  readonly #random: Random;
  readonly #devices: readonly ShopDevice[];
  readonly #failed = new Map<string, FailedUpdate>();

  constructor(world: World, sqlite: SqlJs, random: Random) {
    // A tab that lacks a shop's rows warns of the other tab's predictions.
    const device = deviceOf(
      world.service,
      async () => sqlite,
      (warning) => world.note(warning),
    );
    this.#world = world;
    this.#random = random;
    this.#devices = USERS.map((user) => new ShopDevice(world, user, device, random.child(user)));
  }

  async play(isOver: () => boolean): Promise<void> {
    for (let step = 0; step < STEPS && !isOver(); step++) {
      this.#random.pick(this.#devices).takeStep();
      await this.#world.pause(this.#random.below(THINK_MS));
    }
  }

  /** Lets the devices send their queues, and closes them. Returns the problems. */
  async drain(): Promise<string[]> {
    const problems: string[] = [];
    for (const device of this.#devices) {
      let failed = device.drained();
      for (let waitedMs = 0; failed === null && waitedMs < PATIENCE_MS; waitedMs += POLL_MS) {
        await this.#world.pause(POLL_MS);
        failed = device.drained();
      }
      if (failed === null) problems.push('shops: a device does not send its updates');
      for (const update of failed ?? []) this.#failed.set(update.id, update);
      device.close();
    }
    return problems;
  }

  /** Returns the broken promises. All replicas must have the same updates. */
  judge(lostDisks: ReadonlySet<MemberId>): string[] {
    const db = this.#world.replicas[0]?.database as Database;
    const losses = lossesById(this.#world, lostDisks);
    const problems = [MAIN_SHOP, ...NEW_SHOPS].flatMap((shop) => strayWritesIn(db, shop));
    for (const [id, call] of this.#devices.flatMap(({ calls }) => [...calls])) {
      const { outcome, message = '' } = this.#failed.get(id) ?? {};
      const subject = `${call.operation} ${call.args.tag}`;
      if (outcome === undefined && !hasEffect(db, call) && !losses.has(id))
        problems.push(`${subject} is neither in effect nor listed`);
      if (!message.includes('has not created')) continue;
      this.#world.features.add('edits of rows that got another key');
      if (invoiceOf(db, call)?.tag === call.args.invoiceSeen)
        problems.push(
          `${subject} has failed, although its invoice has kept its number: ${message}`,
        );
    }
    return problems.map((problem) => `shops: ${problem}`);
  }
}

const invoiceOf = (db: Database, { args }: Call) =>
  booksIn(db, args.shop).invoices.find(({ n }) => n === args.n);

function hasEffect(db: Database, call: Call): boolean {
  const { shop, tag, invoiceSeen } = call.args;
  const books = booksIn(db, shop);
  if (call.operation === 'payInvoice')
    return invoiceOf(db, call)?.tag === invoiceSeen && invoiceOf(db, call)?.paidAs !== null;
  return [books, ...books.invoices, ...books.remarks].some((row) => row.tag === tag);
}

function strayWritesIn(db: Database, shop: string): string[] {
  const { tag: ofShop, invoices, remarks } = booksIn(db, shop);
  const writes = [
    ...invoices.map(({ shopSeen }) => [shopSeen, ofShop]),
    ...invoices.map(({ tag, paidAs }) => [paidAs ?? tag, tag]),
    ...remarks.map(({ n, invoiceSeen }) => [
      invoiceSeen,
      invoices.find((each) => each.n === n)?.tag,
    ]),
  ];
  return writes
    .filter(([seen, reached]) => seen !== reached)
    .map(
      ([seen, reached]) =>
        `in ${shop}, a write for ${seen} has reached ${reached}, which its user never saw`,
    );
}
