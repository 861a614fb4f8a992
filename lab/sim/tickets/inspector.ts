/**
 * A client that punches tickets whose rows exist, were removed or were never created (rule N9). Each ticket gets one
 * punch. The cluster must refuse that punch exactly if the row is missing, and otherwise count it once.
 */

import { HearsayError } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { Client } from '../../../src/client/api.js';
import type { World } from '../world.js';
import { type Punch, PUNCHES, punchesOf } from './tickets-service.js';

/** The updates that give a ticket each state. */
const PREPARATIONS = {
  valid: ['issueTicket'],
  void: ['issueTicket', 'voidTicket'],
  forged: [],
} as const;

interface Round extends Punch {
  readonly state: keyof typeof PREPARATIONS;
  readonly operation: (typeof PUNCHES)[number];
}

const ROUND_MS = 400;
const UNDER_FAULTS = { timeoutMs: 3000 };

export class Inspector {
  readonly #world: World;
  readonly #random: Random;
  /** The counts that each ticket may have at the end. */
  readonly #allowed = new Map<Round, readonly (number | null)[]>();
  readonly #problems: string[] = [];
  #tickets = 0;
  #isAtRest = false;

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  async play(isOver: () => boolean): Promise<void> {
    const random = this.#random;
    const { client } = this.#world.newClient([], { user: '1', ...UNDER_FAULTS }, 'inspector');
    while (!isOver()) {
      const state = random.pick(['valid', 'valid', 'void', 'forged'] as const);
      const round = this.#newRound(state, random.pick(PUNCHES), random.chance(1, 5));
      if (await this.#prepare(client, round)) await this.#punch(client, round);
      await this.#world.pause(random.below(ROUND_MS));
    }
    await client.close();
  }

  /** Returns the broken promises. The cluster must be at rest, so a punch must also find the row of another session. */
  async finish(): Promise<readonly string[]> {
    const world = this.#world;
    this.#isAtRest = true;
    for (const { name, database } of world.replicas)
      for (const round of this.#allowed.keys())
        if (database !== null) this.#judgeCount(round, name, punchesOf(database, round.ticket));
    const clientAt = (name: string): Client =>
      world.newClient([this.#random.pick(world.officeFrontends)], { user: '1' }, name).client;
    const [seller, inspector] = [clientAt('ticket-seller'), clientAt('last-inspector')];
    for (const operation of PUNCHES)
      for (const state of ['valid', 'forged'] as const) {
        const round = this.#newRound(state, operation, false);
        if (await this.#prepare(seller, round)) await this.#punch(inspector, round);
      }
    for (const client of [seller, inspector]) await client.close();
    return this.#problems;
  }

  #newRound(state: Round['state'], operation: Round['operation'], skips: boolean): Round {
    const ticket = `ticket-${++this.#tickets}`;
    return { ticket, state, operation, ifMissing: skips ? 'skip' : 'refuse' };
  }

  /** Returns whether the ticket is sure to have its state. */
  async #prepare(client: Client, round: Round): Promise<boolean> {
    for (const operation of PREPARATIONS[round.state]) {
      const outcome = await client.update(operation, { ticket: round.ticket }).catch(asOutcome);
      if (outcome instanceof HearsayError) this.#judgeError(round, outcome);
      if (outcome instanceof HearsayError || !this.#lasts(outcome.copies)) return false;
    }
    return true;
  }

  async #punch(client: Client, round: Round): Promise<void> {
    const { ticket, state, operation, ifMissing } = round;
    const mustBeRefused = state !== 'valid' && ifMissing === 'refuse';
    const outcome = await client.update(operation, { ticket, ifMissing }).catch(asOutcome);
    let counts = [0, 1];
    if (outcome instanceof HearsayError) {
      if (outcome.definite) counts = [0];
      if (mustBeRefused && outcome.code === 'REFUSED') this.#world.features.add('missing rows');
      else this.#judgeError(round, outcome);
    } else if (mustBeRefused) this.#report(round, 'was done');
    else if (this.#lasts(outcome.copies)) counts = [1];
    this.#allowed.set(round, state === 'valid' ? counts : [null]);
    const answer = await client.query('punches', { ticket }).catch(asOutcome);
    if (answer instanceof HearsayError) this.#judgeError(round, answer);
    else this.#judgeCount(round, 'its session', answer.value as number | null);
  }

  /** A fault may destroy an update that has one copy. */
  #lasts(copies: number): boolean {
    return copies > 1 || this.#isAtRest;
  }

  #judgeCount(round: Round, reader: string, count: number | null): void {
    if (!this.#allowed.get(round)?.includes(count))
      this.#report(round, `counts ${count} for ${reader}`);
  }

  #judgeError(round: Round, { code, message }: HearsayError): void {
    if (this.#isAtRest || code === 'REFUSED') this.#report(round, `met ${code}: ${message}`);
  }

  #report({ operation, state, ticket, ifMissing }: Round, what: string): void {
    this.#problems.push(
      `missing rows: ${operation} (${ifMissing}) of the ${state} ${ticket} ${what}`,
    );
  }
}

function asOutcome(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error;
  throw error;
}
