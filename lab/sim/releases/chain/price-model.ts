/** Says which prices and counts a chain may end with. The latest write of a price wins, and no correction changes a count (rule N21). */

export interface Effect {
  readonly item: string;
  readonly cents?: number;
  readonly sold?: number;
  readonly atMs: number;
  /** How far its write time may be behind. */
  readonly lagMs?: number;
  /** Only the office has it, so a refill may lose it. */
  readonly isAtOffice: boolean;
  /** `unknown` has had no answer, and so may take effect at any later time. */
  fate: 'done' | 'unknown' | 'maybe lost';
}

export class PriceModel {
  /** In the order of time. */
  readonly #effects: Effect[] = [];
  #backedUp = 0;

  get items(): string[] {
    return [...new Set(this.#effects.map(({ item }) => item))];
  }

  note(effect: Effect): void {
    this.#effects.push(effect);
  }

  onBackup(): void {
    this.#backedUp = this.#effects.length;
  }

  onOfficeLost(): void {
    for (const effect of this.#effects.slice(this.#backedUp))
      if (effect.isAtOffice && effect.fate === 'done') effect.fate = 'maybe lost';
  }

  /** Undefined stands for a missing row. */
  pricesOf(item: string): (number | undefined)[] {
    const writes = this.#effects.filter((each) => each.item === item && each.cents !== undefined);
    const done = writes.filter(({ fate }) => fate === 'done');
    const decidedMs = Math.max(...done.map(({ atMs, lagMs = 0 }) => atMs - lagMs));
    const prices = writes
      .filter(({ fate, atMs }) => atMs >= decidedMs || fate === 'unknown')
      .map(({ cents }) => cents);
    return done.length === 0 ? [...prices, undefined] : prices;
  }

  countsOf(item: string): { least: number; most: number } {
    const counts = { least: 0, most: 0 };
    for (const { sold = 0, fate } of this.#effects.filter((each) => each.item === item)) {
      counts.most += sold;
      if (fate === 'done') counts.least += sold;
    }
    return counts;
  }
}
