/** The answer whose rows a tab shows, and the store's own updates that those rows lack (rules A29, A43). */

import type { QueuedUpdate } from '../offline/api.js';
import { doneAfter, serialOf } from '../offline/done.js';
import type { Drafts } from '../offline/drafts.js';
import type { CachedAnswer, Pending, StoreState } from '../offline/state.js';
import type { Arguments } from '../wire/arguments.js';
import type { Group } from './group.js';
import type { LocalService } from './local-service.js';
import { type Prediction, writesIn } from './prediction.js';

/** Returns the writes of an update to one group. */
export type Predictor = (update: QueuedUpdate, completed: Arguments | undefined) => Prediction;

export function predictorFor(service: LocalService, group: Group, user: string): Predictor {
  const inGroup = new WeakMap<Prediction, Prediction>();
  return (update, completed) => {
    const all = service.predict(update, completed, user);
    const own = inGroup.get(all) ?? writesIn(all, group);
    inGroup.set(all, own);
    return own;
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
  #last: { readonly state: StoreState; readonly mark: string; readonly all: Prediction[] } | null =
    null;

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
      const prediction = this.#ahead.has(done.n) ? [] : this.#predict(done.update, done.completed);
      if (prediction.length > 0) this.#done.push(prediction);
      this.#doneUpTo = serialOf(done);
    }
    return true;
  }

  /** Returns the same list while the queue stays the same. Call `follow` first. */
  predictions(state: StoreState, drafts: Drafts): readonly Prediction[] {
    const drafted: Pick<Pending, 'n' | 'update'>[] = drafts.after(0, state);
    const mark = `${state.changes} ${state.claims} ${drafts.assumption(state)} ${drafted.length}`;
    if (this.#last?.state === state && this.#last.mark === mark) return this.#last.all;
    const open = [
      ...state.pending
        .filter(({ n }) => !this.#ahead.has(n))
        .map(({ update, body, completed }) => this.#predict(update, body?.args ?? completed)),
      ...drafted.map(({ update }) => this.#predict(update, undefined)),
    ];
    const all = [...this.#done, ...open.filter(({ length }) => length > 0)];
    this.#last = { state, mark, all };
    return all;
  }
}
