/** The answer whose rows a tab shows, and the store's own updates that those rows lack (rules A29, A43). */

import { isSame } from '../base/json/same-values.js';
import { asSent, doneAfter, serialOf } from '../offline/log/done.js';
import type { Drafts } from '../offline/drafts.js';
import type { CachedAnswer, StoreState } from '../offline/log/state.js';
import type { Sent } from '../offline/sending/update-judge.js';
import type { Group } from './group.js';
import type { LocalService } from './local-service.js';
import { type Prediction, shownIn, writesIn } from './prediction/prediction.js';
import { type Queued, QueuedWrites } from './prediction/queued-writes.js';

/** Predicts the writes to one group. */
export interface Predictor {
  readonly writesOf: (sent: Sent) => Prediction;
  /** Returns the same list while the queue stays the same. */
  readonly queued: (state: StoreState, drafts: Drafts) => readonly Omit<Queued, 'at'>[];
}

export function predictorFor(service: LocalService, group: Group, user: string): Predictor {
  const inGroup = new WeakMap<Prediction, Prediction>();
  const ownOf = (all: Prediction): Prediction => {
    const own = inGroup.get(all) ?? writesIn(all, group);
    inGroup.set(all, own);
    return own;
  };
  let last: { readonly writes: QueuedWrites; readonly own: Omit<Queued, 'at'>[] } | null = null;
  return {
    writesOf({ update, stamp, args }) {
      const called = shownIn(service.predict(update, user, { args }));
      const final = shownIn(service.predict(update, user, { args, stamp }));
      // Another prediction undoes and repeats all later ones, so the real stamp counts only if it changes a key.
      const keysOf = (writes: Prediction): unknown => writes.map(({ key }) => key);
      return ownOf(isSame(keysOf(called), keysOf(final)) ? called : final);
    },
    queued(state, drafts) {
      const writes = QueuedWrites.of(service, user, state, drafts);
      if (last?.writes === writes) return last.own;
      const own = writes
        .near(group)
        .map(({ n, prediction }) => ({ n, prediction: ownOf(prediction) }));
      return (last = { writes, own }).own;
    },
  };
}

export class Basis {
  readonly answer: CachedAnswer;
  readonly era: number;
  readonly #predict: Predictor;
  readonly #ahead: ReadonlySet<number>;
  /** The acknowledged updates that write the group, and that the answer lacks. The store's list of them is bounded. */
  readonly #done: Prediction[] = [];
  #doneUpTo: number;
  #last: { readonly queued: unknown; readonly all: Prediction[] } | null = null;

  constructor(answer: CachedAnswer, era: number, predict: Predictor) {
    this.answer = answer;
    this.era = era;
    this.#predict = predict;
    this.#ahead = new Set(answer.ahead);
    this.#doneUpTo = answer.includes;
  }

  /** Whether the rows lack the writes of an acknowledged update. */
  get lacksDone(): boolean {
    return this.#done.length > 0;
  }

  /** Notes the newly acknowledged updates. Returns false if the store has forgotten some that the rows may lack. */
  follow(state: StoreState): boolean {
    if (this.#doneUpTo < state.forgotten) return false;
    for (const done of doneAfter(state, this.#doneUpTo)) {
      const prediction = this.#ahead.has(done.n) ? [] : this.#predict.writesOf(asSent(done));
      if (prediction.length > 0) this.#done.push(prediction);
      this.#doneUpTo = serialOf(done);
    }
    return true;
  }

  /** Returns the same list while the queue stays the same. Call `follow` first. */
  predictions(state: StoreState, drafts: Drafts): readonly Prediction[] {
    const queued = this.#predict.queued(state, drafts);
    if (this.#last?.queued === queued) return this.#last.all;
    const open = queued.filter(
      ({ n, prediction }) => prediction.length > 0 && (n === null || !this.#ahead.has(n)),
    );
    const all = [...this.#done, ...open.map(({ prediction }) => prediction)];
    this.#last = { queued, all };
    return all;
  }
}
