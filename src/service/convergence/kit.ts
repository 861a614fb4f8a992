/**
 * The convergence kit: shows that a service ends in the same state, and its forced updates give the same
 * results, whatever order its replicas execute concurrent updates in; or finds a counterexample and
 * tells it in words. Any author of a service runs it in a test:
 *
 *     convergenceProperty(service, { database, random: new SeededRandom(seed), makeUpdate })
 *
 * It makes random histories and executes each in several causal orders on the same initial state.
 * Forced updates keep one order among them, with other causal updates around them each time.
 */

import { assert } from '../../base/assert.js';
import type { Random } from '../../base/random.js';
import type { StateDatabase } from '../../ports/database.js';
import type { Source } from '../../ports/source.js';
import type { Service } from '../define.js';
import { type HistoryUpdate, type Order, randomHistory, randomOrder } from './history.js';
import { type Promises, Trial } from './trial.js';

/** What an update does; the history adds where, when and after what. */
export interface RandomUpdate {
  readonly operation: string;
  /** The complete arguments: with what a lookup would find. */
  readonly args: Readonly<Record<string, unknown>>;
  /** @default nobody: '' */
  readonly user?: string;
}

export interface ConvergenceInit {
  /** An empty database; what it holds afterwards means nothing. */
  readonly database: StateDatabase;
  /** All chance comes from here: the same seed tries the same histories. */
  readonly random: Random;
  /** One update with well-formed arguments. Let it choose among few keys, so that updates meet. */
  readonly makeUpdate: (random: Random) => RandomUpdate;
  /** What holds in every state, whatever came before it. @default nothing is promised */
  readonly promises?: Promises;
  /** Initial data for the service's `seed`. @default none: the tables are empty at first */
  readonly source?: Source;
  /**
   * The version before, whose data this one migrates: the updates are ones of that version, executed by it before the
   * migration and by this one after it, which has to come to the same. @default none is tried
   */
  readonly earlier?: Service;
  /** @default 50 */
  readonly histories?: number;
  /** Updates in one history. @default 24 */
  readonly updates?: number;
  /** Orders in which each history is executed, beside the one in which it was made. @default 4 */
  readonly orders?: number;
}

/** What was tried, for a test to see that it was something. */
export interface ConvergenceSummary {
  readonly updates: number;
  /** How many of these were forced. */
  readonly forced: number;
  /** Orders that differed from the one in which their history was made. */
  readonly reorderings: number;
}

/** The service does not converge; the message is a counterexample in words. */
export class ConvergenceError extends Error {
  override readonly name = 'ConvergenceError';
}

/** Throws ConvergenceError, with a small counterexample, when two replicas could end up different. */
export function convergenceProperty(service: Service, init: ConvergenceInit): ConvergenceSummary {
  const { random, histories = 50, updates = 24, orders = 4 } = init;
  const trial = new Trial(service, init);
  let reorderings = 0;
  let forced = 0;
  for (let count = 0; count < histories; count++) {
    const draws = random.child(`history ${count}`);
    const history = randomHistory(draws, updates, () => {
      return checked(init.earlier ?? service, service, init.makeUpdate(draws));
    });
    forced += history.filter(({ ordering }) => ordering === 'forced').length;
    const asMade: Order = [...history.keys()];
    // The same order a second time shows an `apply` that depends on more than the state.
    const others = [asMade, ...Array.from({ length: orders }, () => randomOrder(draws, history))];
    for (const [place, other] of others.entries()) {
      if (other.join() !== asMade.join()) reorderings += 1;
      const plain = { history, first: asMade, second: other };
      // The last one forgets what it may: a mistake that needs it is one of `forget`.
      const forgets = place === others.length - 1 && init.earlier === undefined;
      const pair = { ...plain, forgets };
      if (!trial.fails(pair)) continue;
      const wrong = forgets && trial.fails(plain) ? plain : pair;
      throw new ConvergenceError(trial.describe(trial.shrink(wrong)));
    }
  }
  return { updates: histories * updates, forced, reorderings };
}

/** An update with its arguments complete. While an upgrade goes on both versions have to read it alike. */
function checked(
  earlier: Service,
  service: Service,
  { operation, args, user = '' }: RandomUpdate,
): Pick<HistoryUpdate, 'operation' | 'ordering' | 'args' | 'user'> {
  const parsed = earlier.parse('update', operation, args, user);
  const ordering = earlier.orderingOf(operation);
  assert(ordering !== undefined, `${operation} was parsed, so it is an update`);
  if (earlier === service) return { operation, ordering, user, args: parsed };
  const { name, version } = service;
  const what = `${operation} of ${name} is not the same in versions ${earlier.version} and ${version}`;
  if (service.orderingOf(operation) !== ordering) {
    throw new ConvergenceError(`${what}: it was ${ordering}; give what differs another name`);
  }
  const [before, now] = [parsed, service.parse('update', operation, parsed, user)].map((each) =>
    JSON.stringify(each),
  );
  if (before !== now) {
    throw new ConvergenceError(
      `${what}: ${before} is read as ${now}; make new arguments optional, without a default`,
    );
  }
  return { operation, ordering, user, args: parsed };
}
