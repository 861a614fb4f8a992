/**
 * Numbers the forced orders that the search meets, with one book of invariants for each. Many states share
 * a book, so a numbered book never changes: new commits go into a copy.
 */

import type { KeptMembership } from '../../src/log/membership.js';
import { firstViolation, InvariantBook } from '../invariants/book.js';
import { describeEntry, isSameEntry, nameOfView, type Violation } from '../invariants/names.js';
import { at } from './lists.js';
import type { ForcedView } from './process.js';

/** The number of the order in which nothing is committed. */
export const EMPTY_ORDER = 0;

interface Extension {
  readonly order: number;
  readonly violation: Violation;
}

export class OrderTable {
  readonly #founders: KeptMembership;
  readonly #books: InvariantBook[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #extensions = new WeakMap<ForcedView, Map<number, Extension>>();

  constructor(founders: KeptMembership) {
    this.#founders = founders;
    this.#numberOf(this.#emptyBook());
  }

  bookOf(order: number): InvariantBook {
    return at(this.#books, order);
  }

  /** Adds the commits in the log of `replica` to an order. */
  extend(order: number, replica: string, log: ForcedView): Extension {
    let known = this.#extensions.get(log);
    if (known === undefined) this.#extensions.set(log, (known = new Map<number, Extension>()));
    let extension = known.get(order);
    if (extension === undefined) known.set(order, (extension = this.#extend(order, replica, log)));
    return extension;
  }

  #extend(order: number, replica: string, { entries, commit, lnv }: ForcedView): Extension {
    const book = this.#emptyBook();
    for (const { entry, view } of this.bookOf(order).committed) book.commit(replica, entry, view);
    const committed = Array.from({ length: commit }, (_, index) => at(entries, index));
    const violation =
      firstViolation(committed, (entry) => book.commit(replica, entry, lnv)) ??
      book.checkLog(replica, lnv, (entry) => isSameEntry(entry, entries[entry.seq - 1]));
    return { order: this.#numberOf(book), violation };
  }

  #emptyBook(): InvariantBook {
    const book = new InvariantBook();
    book.found(this.#founders);
    return book;
  }

  #numberOf(book: InvariantBook): number {
    const text = book.committed
      .map(({ entry, view }) => `${nameOfView(view)} ${describeEntry(entry)}`)
      .join('\n');
    let number = this.#numbers.get(text);
    if (number === undefined) {
      number = this.#books.push(book) - 1;
      this.#numbers.set(text, number);
    }
    return number;
  }
}
