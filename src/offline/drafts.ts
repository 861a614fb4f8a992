/**
 * A tab's updates that are still being stored. Live queries show these drafts at once, with the ids that the log gives
 * them unless another tab writes first.
 */

import type { QueuedUpdate } from './api.js';
import { nextCallTime } from './log/call-times.js';
import {
  callIn,
  type CallTimes,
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

  /** Returns the times of the store's calls, with those of the drafts (rule N8). */
  callTimes({ calledAtMs, usedTimes }: StoreState): CallTimes {
    const last = this.#entries.findLast(({ isFixed }) => isFixed);
    if (last === undefined) return { calledAtMs, usedTimes };
    const isRewound = this.#entries.some(({ rewinds }) => rewinds !== undefined);
    return { calledAtMs: isRewound ? last.timeMs : Math.max(last.timeMs, calledAtMs), usedTimes };
  }

  /** Returns the time for a call with fixed inputs. Only a call without earlier drafts follows a clock that was set back. */
  nextTimeMs(state: StoreState, wallMs: number): number {
    const times = this.callTimes(state);
    return nextCallTime(
      times,
      Math.max(Math.floor(wallMs), this.length > 0 ? times.calledAtMs : 0),
    );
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
