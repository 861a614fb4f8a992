/** Tests the declaration `sameForAllUsers`: the callers of a workload must get equal answers (rule A23). */

import { type Claims, NO_CLAIMS } from '../../../base/claims.js';
import { HearsayError } from '../../../base/errors.js';
import type { Random } from '../../../base/random.js';
import type { Arguments } from '../../../engine/contract/contract.js';
import type { Service } from '../../../engine/service/define.js';
import type { History } from './history.js';
import type { Promises } from './promises.js';

type Ask = (operation: string, args?: Arguments, user?: string, claims?: Claims) => unknown;
type Caller = readonly [user: string, claims: Claims];

/** Each history compares so many callers, on so many arguments of each query. */
const CALLERS = 6;
const ARGUMENTS = 2;

export class SameForAll {
  readonly #service: Service;
  /** The keys are the values as JSON. */
  readonly #callers = new Map<string, Caller>();
  readonly #arguments = new Map<string, Map<string, Arguments>>();
  /** The queries that have answered two callers. */
  readonly #compared = new Set<string>();

  constructor(service: Service) {
    this.#service = service;
    for (const query of service.sharing.declared) this.#arguments.set(query, new Map());
  }

  /** Returns promises that behave like the given ones, and contribute their callers and arguments. */
  listeningTo(promises: Promises): Promises {
    if (this.#arguments.size === 0) return promises;
    const noting =
      (ask: Ask): Ask =>
      (operation, args = {}, user = '', claims = NO_CLAIMS) => {
        this.#callers.set(JSON.stringify([user, claims]), [user, claims]);
        this.#arguments.get(operation)?.set(JSON.stringify(args), args);
        return ask(operation, args, user, claims);
      };
    return Object.fromEntries(
      Object.entries(promises).map(([words, holds]) => [
        words,
        (ask: Ask) => holds(noting(ask) as never),
      ]),
    );
  }

  /** Returns the declarations as promises about one history, or null if the service has none. */
  promisesFor(history: History, random: Random): Promises | null {
    if (this.#arguments.size === 0) return null;
    for (const { user, claims = NO_CLAIMS, args, sent = args } of history) {
      this.#callers.set(JSON.stringify([user, claims]), [user, claims]);
      this.#borrowArguments(sent, user);
    }
    const callers = sample(random, this.#callers, CALLERS);
    const promises: Record<string, (ask: Ask) => boolean> = {};
    for (const [query, known] of this.#arguments) {
      for (const args of sample(random, known, ARGUMENTS)) {
        const claim = `${query} ${JSON.stringify(args)} gives all users the same answer`;
        promises[`${claim}; remove its \`sameForAllUsers\``] = (ask) => {
          const answers = callers.flatMap((caller) => answerOf(() => ask(query, args, ...caller)));
          if (answers.length > 1) this.#compared.add(query);
          return new Set(answers).size <= 1;
        };
      }
    }
    return promises;
  }

  /** Throws HearsayError INVALID if a declaration was never put to the test. */
  expectAllCompared(): void {
    const query = this.#service.sharing.declared.find((name) => !this.#compared.has(name));
    if (query === undefined) return;
    const cause = `${query} declares \`sameForAllUsers\`, and never answered two callers`;
    const remedy =
      this.#arguments.get(query)?.size === 0
        ? `no update has its arguments, so \`ask\` for ${query} in one of the \`promises\``
        : 'let makeUpdate return several users who may read the same rows';
    throw new HearsayError('INVALID', `this proves nothing: ${cause}; ${remedy}`);
  }

  /** Gives each query the update's arguments that have the names of its own. */
  #borrowArguments(given: Arguments, user: string): void {
    for (const { name: query, arguments: wanted } of this.#service.operations) {
      const known = this.#arguments.get(query);
      if (known === undefined) continue;
      for (const fields of [wanted, wanted.filter(({ required }) => required)]) {
        const names = fields.map(({ name }) => name).filter((name) => name in given);
        const args = Object.fromEntries(names.map((name) => [name, given[name]]));
        try {
          this.#service.parse('query', query, args, user);
          known.set(JSON.stringify(args), args);
        } catch (error) {
          if (!(error instanceof HearsayError)) throw error;
        }
      }
    }
  }
}

function sample<Value>(random: Random, from: ReadonlyMap<string, Value>, count: number): Value[] {
  const [left, drawn]: [Value[], Value[]] = [[...from.values()], []];
  while (left.length > 0 && drawn.length < count)
    drawn.push(...left.splice(random.below(left.length), 1));
  return drawn;
}

/** Returns no answer for a caller who is not admitted. A refusal by `run` counts, because a shared run would skip it. */
function answerOf(ask: () => unknown): string[] {
  try {
    return [JSON.stringify(ask())];
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    return error.code === 'REFUSED' ? ['refused'] : [];
  }
}
