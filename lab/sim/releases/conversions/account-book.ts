/** A model of the payments. It knows only cents and the order of the calls, and nothing of units, columns or migrations. */

import type { Payment } from './payments-service.js';

/** The values that a row may have. A call with an unknown outcome leaves several. Null stands for a missing row. */
interface Possible {
  cents: (number | null)[];
  notes: string[];
}

export interface Effect {
  readonly cents?: number;
  /** Absent if the note stays. */
  readonly note?: string;
  /** The call may or may not have changed the note. */
  readonly mayKeepNote?: boolean;
}

export class AccountBook {
  readonly #rows = new Map<string, Possible>();
  /** Every amount that a call has named, by row. No other amount may ever show. */
  readonly #named = new Map<string, Set<number>>();

  begin(id: string, { cents }: Effect): void {
    if (!this.#rows.has(id)) this.#rows.set(id, { cents: [null], notes: [''] });
    if (cents !== undefined) this.#named.set(id, new Set(this.#named.get(id)).add(cents));
  }

  end(id: string, { cents, note, mayKeepNote = false }: Effect, isDone: boolean): void {
    const row = this.#rows.get(id) as Possible;
    if (cents !== undefined) row.cents = isDone ? [cents] : [...row.cents, cents];
    if (note !== undefined) row.notes = isDone && !mayKeepNote ? [note] : [...row.notes, note];
  }

  hasNote(id: string): boolean {
    return this.#rows.get(id)?.notes.every((note) => note !== '') === true;
  }

  copy(): AccountBook {
    const copy = new AccountBook();
    for (const [id, row] of this.#rows) copy.#rows.set(id, structuredClone(row));
    return copy;
  }

  /** Describes each amount that no call has named. */
  misread(place: string, shown: readonly Payment[]): string[] {
    return shown.flatMap(({ id, cents }) =>
      this.#named.get(id)?.has(cents) === true ? [] : `MISREAD: ${place} shows ${cents} for ${id}`,
    );
  }

  /** Describes each of these rows that is not up to date. */
  wrong(place: string, shown: readonly Payment[], ids = [...this.#rows.keys()]): string[] {
    return ids.flatMap((id) => {
      const { cents, notes } = this.#rows.get(id) as Possible;
      const row = shown.find((each) => each.id === id);
      const isRight =
        cents.includes(row?.cents ?? null) && (row?.note === undefined || notes.includes(row.note));
      return isRight
        ? []
        : `WRONG: ${place} has ${JSON.stringify(row)} for ${id}, and not ${JSON.stringify({ cents, notes })}`;
    });
  }
}
