/** Keeps a store's open and done updates in indexes by their rows (rule A47). */

import type { Prediction } from '../../prediction/prediction.js';
import type { QueuedUpdate } from '../../../offline/api.js';
import type { Drafts } from '../../../offline/drafts.js';
import { asSent, doneAfter, serialOf } from '../../../offline/log/done.js';
import {
  type Done,
  emptyStore,
  pendingAfter,
  pendingWith,
  type StoreState,
} from '../../../offline/log/state.js';
import type { Sent } from '../../../offline/sending/update-judge.js';
import { type Row, RowIndex } from './row-index.js';

/** An index is rebuilt once it has twice the store's updates, and this many more. */
const SPARE_UPDATES = 16;

/** A failed update has no number. */
interface Open {
  readonly update: QueuedUpdate;
  readonly n?: number;
}

/** The failed updates, the pending updates and the drafts, in this order. */
export class OpenUpdates {
  readonly #writesOf: (update: QueuedUpdate) => Prediction;
  readonly #linksOf: (update: QueuedUpdate) => readonly string[];
  #index = new RowIndex<Open>();
  #linkable: { readonly link: string; readonly open: Open }[] = [];
  #state = emptyStore();
  #mark = '';
  #n = 0;
  /** What the ids of the indexed drafts rest on. Null without a draft. */
  #assumption: string | null = null;

  constructor(
    writesOf: (update: QueuedUpdate) => Prediction,
    linksOf: (update: QueuedUpdate) => readonly string[],
  ) {
    this.#writesOf = writesOf;
    this.#linksOf = linksOf;
  }

  /** Returns the updates whose provisional keys occur in a text. */
  linkedIn(text: string): QueuedUpdate[] {
    return this.#linkable
      .filter(({ link, open }) => text.includes(link) && this.#isOpen(open))
      .map(({ open }) => open.update);
  }

  follow(state: StoreState, drafts: Drafts): void {
    const { failed, pending, rollbacks } = state;
    const [mark, assumed] = [
      `${rollbacks} ${failed.length} ${failed.at(-1)?.id}`,
      drafts.assumption(state),
    ];
    const continues =
      state === this.#state &&
      mark === this.#mark &&
      (this.#assumption ?? assumed) === assumed &&
      this.#index.size <= 2 * (failed.length + pending.length + drafts.length) + SPARE_UPDATES;
    if (!continues) {
      this.#index = new RowIndex();
      this.#linkable = [];
      this.#n = 0;
      for (const update of failed) this.#add({ update });
    }
    for (const open of [...pendingAfter(state, this.#n), ...drafts.after(this.#n, state)])
      this.#add(open);
    this.#state = state;
    this.#mark = mark;
    this.#n = state.n + drafts.length;
    this.#assumption = drafts.length > 0 ? assumed : null;
  }

  mayRemove(row: Row): boolean {
    return this.#index.mayRemove(row);
  }

  *latestFirst(row: Row): Generator<QueuedUpdate> {
    for (const open of this.#index.latestFirst(row)) if (this.#isOpen(open)) yield open.update;
  }

  #add(open: Open): void {
    this.#index.add(open, this.#writesOf(open.update));
    for (const link of this.#linksOf(open.update)) this.#linkable.push({ link, open });
  }

  #isOpen({ n = Infinity }: Open): boolean {
    return n > this.#state.n || pendingWith(this.#state, n) !== undefined;
  }
}

/** The done updates that the store remembers. */
export class DoneUpdates {
  readonly #writesOf: (sent: Sent) => Prediction;
  #index = new RowIndex<Done>();
  readonly #byId = new Map<string | undefined, Done>();
  /** The store replaces this list when it removes an update that the cluster has lost. */
  #done: readonly Done[] = [];
  #serial = 0;

  constructor(writesOf: (sent: Sent) => Prediction) {
    this.#writesOf = writesOf;
  }

  withId(state: StoreState, id: string | undefined): Done | undefined {
    this.#follow(state);
    const done = this.#byId.get(id);
    return done && serialOf(done) > state.forgotten ? done : undefined;
  }

  /** Yields the updates of a batch, and then the done updates after the serial `after` that may create or remove a row. */
  *latestFirst(state: StoreState, batch: readonly Sent[], row: Row, after = 0): Generator<Sent> {
    yield* batch.toReversed();
    this.#follow(state);
    for (const done of this.#index.latestFirst(row))
      if (serialOf(done) > Math.max(after, state.forgotten)) yield asSent(done);
  }

  #follow(state: StoreState): void {
    if (state.done !== this.#done || this.#index.size > 2 * state.done.length + SPARE_UPDATES) {
      this.#index = new RowIndex();
      this.#byId.clear();
      this.#done = state.done;
      this.#serial = 0;
    }
    for (const done of doneAfter(state, this.#serial)) {
      this.#index.add(done, this.#writesOf(asSent(done)));
      this.#byId.set(done.update.id, done);
      this.#serial = serialOf(done);
    }
  }
}
