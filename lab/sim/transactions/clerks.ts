/** Clients that race for the office's few rows, and that bill each other's hours. The oracle judges what they get. */

import { HearsayError } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import { asPerhapsLate } from '../../../src/base/text/missing-row.js';
import type { Client, UpdateResult } from '../../../src/client/api.js';
import type { World } from '../world.js';
import { FORCED_TABLES, METHODS, ODD, type Step, type Transaction } from './office-service.js';
import type { SerialOracle } from './serial-oracle.js';

const CLERKS = 3;
const ROUND_MS = 300;
const UNDER_FAULTS = { user: '1', timeoutMs: 3000 };
const OWNERS = ['ann', 'bob', 'cem', 'dee', null];
const LAST_BILLS = 4;

export class Clerks {
  readonly #world: World;
  readonly #oracle: SerialOracle;
  readonly #random: Random;
  #tags = 0;
  #isAtRest = false;
  /** The updates that have certainly had no effect. */
  readonly #failed: string[] = [];

  constructor(world: World, oracle: SerialOracle, random: Random) {
    this.#world = world;
    this.#oracle = oracle;
    this.#random = random;
  }

  async play(isOver: () => boolean): Promise<void> {
    const clerk = async (_: unknown, index: number): Promise<void> => {
      const { client } = this.#world.newClient([], UNDER_FAULTS, `clerk-${index + 1}`);
      while (!isOver()) {
        if (this.#random.chance(1, 2)) await this.#transact(client);
        else await this.#workAndBill(client, client);
        // Rounds begin together, so that a trial has several updates.
        await this.#world.pause(ROUND_MS - (this.#world.scheduler.monotonicMs() % ROUND_MS));
      }
      await client.close();
    };
    await Promise.all(Array.from({ length: CLERKS }, clerk));
  }

  /** The cluster must be at rest, so every update succeeds, and a bill also finds the hour of another session. */
  async playAtRest(): Promise<void> {
    const world = this.#world;
    const clientAt = (name: string): Client =>
      world.newClient([this.#random.pick(world.officeFrontends)], { user: '1' }, name).client;
    this.#isAtRest = true;
    for (let round = 1; round <= LAST_BILLS; round++) {
      const [worker, biller] = [clientAt(`worker-${round}`), clientAt(`biller-${round}`)];
      await this.#transact(biller);
      await this.#workAndBill(worker, biller);
      for (const client of [worker, biller]) await client.close();
    }
  }

  /** Returns the broken promises. All replicas must have the same updates. */
  finish(): readonly string[] {
    const oracle = this.#oracle;
    const { sites } = this.#world;
    oracle.finish(
      new Map(sites.flatMap(({ name, database }) => (database ? [[name, database]] : []))),
    );
    for (const tag of this.#failed.filter((each) => oracle.outcomes.has(each)))
      oracle.problems.push(`transactions: ${tag} has failed for certain, but was executed`);
    return oracle.problems;
  }

  async #transact(client: Client): Promise<void> {
    const random = this.#random;
    const steps = Array.from({ length: 1 + random.below(4) }, (_, at) => this.#drawStep(at === 0));
    const args: Transaction = {
      tag: this.#tagFor('transaction'),
      steps,
      isDeclined: random.chance(1, 6),
    };
    const operation = steps[0]?.floor === 0 ? 'transact' : 'transactIfEven';
    await this.#judge(args.tag, client.update(operation, args));
  }

  /** Only a first step needs its row, because rule N9 lets an update edit a row that it has removed itself. */
  #drawStep(isFirst: boolean): Step {
    const random = this.#random;
    const method = random.pick([...METHODS, 'put', 'add', 'read'] as const);
    return {
      method,
      table: method === 'add' ? 'desks' : random.pick(FORCED_TABLES),
      ...{ floor: random.below(2), number: random.below(2), owner: random.pick(OWNERS) },
      ifMissing: isFirst ? 'refuse' : 'skip',
    };
  }

  async #workAndBill(worker: Client, biller: Client): Promise<void> {
    const tag = this.#tagFor('bill');
    // A prepared bill is older than the hours, and must still win over them.
    const isEarly = this.#random.chance(1, 3);
    const early = isEarly ? await biller.prepare('billHours', { tag }).catch(asError) : null;
    const hours = await this.#work(worker);
    const bill =
      early === null || early instanceof HearsayError
        ? biller.update('billHours', { tag })
        : biller.send(early);
    if (!(await this.#judge(tag, bill))) return;
    for (const hour of hours.filter((each) => !this.#oracle.bills.has(each)))
      this.#oracle.problems.push(`transactions: ${tag} has missed the acknowledged ${hour}`);
  }

  /** Returns the hours that are sure to last. All but the first may wait for a batch of gossip (rule A48). */
  async #work(client: Client): Promise<string[]> {
    const hours: string[] = [];
    for (let left = this.#isAtRest ? 2 : 1 + this.#random.below(4); left > 0; left--) {
      const tag = this.#tagFor('hour');
      const worked = await client.update('workHour', { tag }).catch(asError);
      if (worked instanceof HearsayError) break;
      // A fault may destroy an update that has one copy.
      if (worked.copies > 1 || this.#isAtRest) hours.push(tag);
    }
    return hours;
  }

  /** Returns whether the update is done. */
  async #judge(tag: string, call: Promise<UpdateResult>): Promise<boolean> {
    const oracle = this.#oracle;
    const ending = await call.catch(asError);
    if (!(ending instanceof HearsayError)) {
      oracle.expectEqual(
        `the result of ${tag}`,
        { value: ending.result },
        oracle.outcomes.get(tag),
      );
      if (!this.#isAtRest) this.#world.features.add('transactions');
      return true;
    }
    // The first run of a check precedes the log, so its refusal has no timestamp.
    const isEarly = ending.message === ODD && ending.timestamp === null;
    if (ending.code === 'REFUSED' && !isEarly) this.#judgeRefusal(tag, ending.message);
    else if (this.#isAtRest && !isEarly)
      oracle.problems.push(`transactions: ${tag} met ${ending.code}: ${ending.message}`);
    else if (ending.definite) this.#failed.push(tag);
    return false;
  }

  /** Under faults or at a branch, a refusal may add that the missing row is perhaps late (rule N9). */
  #judgeRefusal(tag: string, refusal: string): void {
    const expected = this.#oracle.outcomes.get(tag);
    const executed = expected && 'refusal' in expected ? expected.refusal : '';
    if (refusal === ODD) this.#world.features.add('checks that refuse in a trial');
    const isUnsure = refusal !== executed && refusal === asPerhapsLate(executed, 'the primary');
    if (isUnsure && !this.#isAtRest) this.#world.features.add('unsure refusals');
    else this.#oracle.expectEqual(`the result of ${tag}`, { refusal }, expected);
  }

  #tagFor(kind: string): string {
    return `${kind}-${++this.#tags}`;
  }
}

function asError(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error;
  throw error;
}
