/** Gives all replicas the same columns of timestamps, and numbers the starts of each replica: `rm-1~1`, `rm-1~2`. */

import { compareNames, isReservedOrigin, memberOf, nameOf, type Origin } from '../../base/ids.js';
import { withScreenNames } from '../../base/text/screen-names.js';
import type { MemberStatus } from '../../client/api.js';

type Counts = Readonly<Record<string, number>>;
type Member = Pick<MemberStatus, 'origin' | 'valueTS' | 'finishedStarts'>;

/** Returns the records that a member has executed, also of the starts that have left its timestamp. */
export const executedBy = ({ valueTS, finishedStarts }: Member): Counts | null =>
  valueTS && { ...finishedStarts, ...valueTS };

export class Starts {
  /** The origins of each replica, oldest first. */
  readonly #byName = new Map<string, string[]>();
  /** The origins of an earlier visit. A status names only the latest starts, and none that has had no record. */
  #remembered: readonly string[];

  constructor(remembered: readonly string[] = []) {
    this.#remembered = remembered;
  }

  /** What the next visit must remember to give each start the same number. */
  get known(): string[] {
    return [...this.#remembered, ...[...this.#byName.values()].flat()];
  }

  /** Notes the starts of a status. An origin has no number, so its age follows from its state. */
  learn(members: readonly Member[]): void {
    const running = members.flatMap(({ origin }) => origin ?? []);
    if (running.length > 0) this.#recall(running);
    const counted = members.flatMap(({ valueTS }) => Object.keys(valueTS ?? {}));
    this.add(members.flatMap(({ finishedStarts }) => Object.keys(finishedStarts ?? {})));
    this.add(counted.filter((origin) => !running.includes(origin)));
    this.add(running);
  }

  /** Ignores the starts of another cluster at the same address. */
  #recall(running: readonly string[]): void {
    const ids = running.map((origin) => memberOf(origin as Origin));
    if (this.#remembered.some((origin) => ids.includes(memberOf(origin as Origin))))
      this.add(this.#remembered);
    this.#remembered = [];
  }

  add(origins: readonly string[]): void {
    for (const origin of origins) {
      const name = nameOf(origin as Origin);
      const known = this.#byName.get(name) ?? [];
      if (!known.includes(origin)) this.#byName.set(name, [...known, origin]);
    }
  }

  readonly labelOf = (origin: string): string => {
    if (isReservedOrigin(origin as Origin)) return withScreenNames(origin);
    const name = nameOf(origin as Origin);
    const known = this.#byName.get(name) ?? [];
    return known.length > 1 ? `${name}~${known.indexOf(origin) + 1}` : name;
  };

  /** Lists each origin once, in the order of the labels. */
  columnsOf(origins: readonly string[]): string[] {
    return [...new Set(origins)].sort((one, other) =>
      compareNames(this.labelOf(one), this.labelOf(other)),
    );
  }
}
