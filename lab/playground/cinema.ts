/**
 * The playground's service: the ratings of one film, and the hour and tickets of its show. `rate` and `schedule` are
 * causal, and `take` is forced. It stands in for the engine, so that the file needs no SQLite.
 */

import type { UpdateBody } from '../../src/log/record.js';
import { compareStamps, laterStamp, type Stamp } from '../../src/timestamp/stamp.js';
import type { Outcome } from '../../src/wire/messages.js';
import { Stock } from '../cores/stock.js';

export const FILM = 'Casablanca';

/** The stars that each user has given. */
export type Ratings = Readonly<Record<string, number>>;

/** The hour of the show, and the write that has set it. */
export interface Show {
  readonly hour: number;
  readonly user: string;
  readonly stamp: Stamp;
}

/** What a query returns. */
export interface Listing {
  readonly ratings: Ratings;
  readonly show: Show | null;
}

export const orderingOf = (operation: string): 'causal' | 'forced' =>
  operation === 'take' ? 'forced' : 'causal';

export class Cinema extends Stock {
  show: Show | null = null;
  readonly #ratings = new Map<string, { readonly stars: number; readonly stamp: Stamp }>();

  get ratings(): Ratings {
    const users = [...this.#ratings].sort(([one], [other]) => (one < other ? -1 : 1));
    return Object.fromEntries(users.map(([user, { stars }]) => [user, stars]));
  }

  override copy(): Cinema {
    const copy = this.copyTo(new Cinema());
    for (const [user, rating] of this.#ratings) copy.#ratings.set(user, rating);
    copy.show = this.show;
    return copy;
  }

  /** Keeps the latest write of each value, in whatever order the writes arrive. */
  override apply(body: UpdateBody): string | null {
    const { user, stamp, args, operation } = body;
    if (operation === 'schedule') this.#schedule({ hour: Number(args['hour']), user, stamp });
    else if (laterStamp(this.#ratings.get(user)?.stamp ?? stamp, stamp) === stamp)
      this.#ratings.set(user, { stars: Number(args['stars']), stamp });
    return super.apply(body);
  }

  /** The users' names break a tie. */
  #schedule(show: Show): void {
    const known = this.show ?? show;
    const lead = compareStamps(show.stamp, known.stamp);
    if (lead > 0 || (lead === 0 && show.user >= known.user)) this.show = show;
  }

  override read(): Outcome {
    return { kind: 'value', value: { ratings: this.ratings, show: this.show } satisfies Listing };
  }
}
