/**
 * The playground's service: the ratings of one film, and the tickets for its showing. `rate` is causal, and `take` is
 * forced. It stands in for the engine, so that the file needs no SQLite.
 */

import type { UpdateBody } from '../../src/log/record.js';
import { laterStamp, type Stamp } from '../../src/timestamp/stamp.js';
import type { Outcome } from '../../src/wire/messages.js';
import { Stock } from '../cores/stock.js';

export const FILM = 'Casablanca';

/** The stars that each user has given. */
export type Ratings = Readonly<Record<string, number>>;

export const orderingOf = (operation: string): 'causal' | 'forced' =>
  operation === 'take' ? 'forced' : 'causal';

export class Cinema extends Stock {
  readonly #ratings = new Map<string, { readonly stars: number; readonly stamp: Stamp }>();

  get ratings(): Ratings {
    const users = [...this.#ratings].sort(([one], [other]) => (one < other ? -1 : 1));
    return Object.fromEntries(users.map(([user, { stars }]) => [user, stars]));
  }

  override copy(): Cinema {
    const copy = this.copyTo(new Cinema());
    for (const [user, rating] of this.#ratings) copy.#ratings.set(user, rating);
    return copy;
  }

  /** Keeps each user's latest rating, in whatever order the ratings arrive. */
  override apply(body: UpdateBody): string | null {
    const { user, stamp, args } = body;
    const known = this.#ratings.get(user)?.stamp ?? stamp;
    if (laterStamp(known, stamp) === stamp)
      this.#ratings.set(user, { stars: Number(args['stars']), stamp });
    return super.apply(body);
  }

  override read(): Outcome {
    return { kind: 'value', value: this.ratings };
  }
}
