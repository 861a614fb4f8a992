/**
 * A tab's updates that are still being stored. Live queries show these drafts at once, with the ids that the log gives
 * them unless another tab writes first.
 */

import type { QueuedUpdate } from './api.js';
import {
  callIn,
  type Entry,
  type EntryOf,
  frozen,
  type Pending,
  type StoreState,
} from './log/state.js';

type QueueEntry = EntryOf<'queue'>;

export class Drafts {
  #entries: QueueEntry[] = [];
  /** A device caches its predictions by these objects, and each call of a burst looks at all drafts. */
  readonly #updates = new WeakMap<QueueEntry, QueuedUpdate>();
  #stored = 0;
  #dropped = 0;

  get length(): number {
    return this.#entries.length;
  }

  /** Returns the time for a call with fixed inputs. These times ascend strictly, so that each is fit for a key (rule N8). */
  nextTimeMs({ calledAtMs }: StoreState, wallMs: number): number {
    const draftedAtMs = this.#entries.findLast(({ isFixed }) => isFixed)?.timeMs ?? 0;
    return Math.max(Math.floor(wallMs), calledAtMs + 1, draftedAtMs + 1);
  }

  add(entry: QueueEntry): void {
    this.#entries.push(entry);
  }

  /** Removes the drafts among the entries of a write. `pending` of them have joined the queue. */
  remove(entries: readonly (Entry | null)[], pending: number): void {
    const ended = new Set(entries);
    const { length } = this.#entries;
    this.#entries = this.#entries.filter((entry) => !ended.has(entry));
    this.#stored += pending;
    this.#dropped += length - this.#entries.length - pending;
  }

  /** Stays equal while each draft joins the queue with the id that `after` has given it. */
  assumption({ session, n }: StoreState): string {
    return `${session} ${n - this.#stored} ${this.#dropped}`;
  }

  /** Returns the drafts with a number above `last`. */
  after(last: number, state: StoreState): Pick<Pending, 'n' | 'update'>[] {
    const first = Math.max(last, state.n) + 1;
    return this.#entries.slice(first - state.n - 1).map((entry, index) => {
      const n = first + index;
      return { n, update: this.#updateOf(entry, `${state.session}:${n}`) };
    });
  }

  #updateOf(entry: QueueEntry, id: string): QueuedUpdate {
    let update = this.#updates.get(entry);
    if (update?.id !== id) this.#updates.set(entry, (update = frozen({ id, ...callIn(entry) })));
    return update;
  }
}
