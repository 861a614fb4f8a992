/**
 * The predicted writes of a tab's queue, by the first value of their keys (rule A43). All groups share them, so that an
 * edit does not cost each group a pass over the queue.
 */

import { isSame } from '../../base/json/same-values.js';
import type { Drafts } from '../../offline/drafts.js';
import { asSent } from '../../offline/log/done.js';
import type { Done, NewKey, StoreState } from '../../offline/log/state.js';
import type { Arguments } from '../../wire/arguments.js';
import type { Group } from '../group.js';
import type { LocalService } from '../local-service.js';
import { isDistinctive } from './distinctive.js';
import { withMoves } from './key-moves.js';
import { creates, type Prediction, shownIn } from './prediction.js';

export interface Queued {
  /** The position in the queue. */
  readonly at: number;
  /** The update's number, unless the update is still being stored. */
  readonly n: number | null;
  readonly prediction: Prediction;
}

type Move = readonly [provisional: unknown, final: unknown];

export class QueuedWrites {
  readonly #all: readonly Queued[];
  /** A `removeAll` without a key is under `undefined`. */
  readonly #byFirstValue = new Map<unknown, Queued[]>();

  /** Returns the same object while the queue stays the same. */
  static of(service: LocalService, user: string, state: StoreState, drafts: Drafts): QueuedWrites {
    const mark = `${state.changes} ${state.claims} ${drafts.assumption(state)} ${drafts.length}`;
    const known = latest.get(state);
    if (known?.mark === mark) return known.writes;
    // A pending row keeps the key of its call, because each attempt may have another stamp and other generated values. So do its edits, until that row is done.
    let done: Map<string | undefined, Done> | undefined;
    const movesFor = (newKey: NewKey): Move[] => {
      if (newKey.isProvisional !== true) return [];
      done ??= new Map(state.done.map((each) => [each.update.id, each]));
      const creator = done.get(newKey.creator);
      return creator === undefined ? [] : movesOf(service, user, newKey, creator);
    };
    const stored = state.pending.map(({ n, update, body, completed, newKeys }) => {
      const shown = (args?: Arguments): Prediction =>
        shownIn(service.predict(update, user, { args }));
      if (newKeys === undefined) {
        const asCalled = shown();
        return { n, prediction: asCalled.length > 0 ? asCalled : shown(body?.args ?? completed) };
      }
      const prediction = shown(completed);
      if (!newKeys.some(({ isProvisional }) => isProvisional)) return { n, prediction };
      const moves = new Map(newKeys.flatMap(movesFor));
      return {
        n,
        prediction: moves.size === 0 ? prediction : (withMoves(prediction, moves) as Prediction),
      };
    });
    const drafted = drafts
      .after(0, state)
      .map(({ update }) => ({ n: null, prediction: shownIn(service.predict(update, user)) }));
    const writes = new QueuedWrites(
      [...stored, ...drafted].map(({ n, prediction }, at) => ({ at, n, prediction })),
    );
    latest.set(state, { mark, writes });
    return writes;
  }

  private constructor(all: readonly Queued[]) {
    this.#all = all;
    for (const queued of all)
      for (const { key } of queued.prediction) {
        const list = this.#byFirstValue.get(key[0]);
        if (list === undefined) this.#byFirstValue.set(key[0], [queued]);
        else if (list.at(-1) !== queued) list.push(queued);
      }
  }

  /** Returns the updates that may write to a group, in their order. */
  near({ parts }: Group): readonly Queued[] {
    if (parts.some(({ prefix }) => prefix.length === 0)) return this.#all;
    const values = [undefined, ...parts.map(({ prefix }) => prefix[0])];
    const found = new Set(values.flatMap((value) => this.#byFirstValue.get(value) ?? []));
    return [...found].sort((one, other) => one.at - other.at);
  }
}

/** Returns the values of a provisional key that its done creator has changed. An edit of a short key will be listed instead. */
function movesOf(
  service: LocalService,
  user: string,
  { key, calledAs }: NewKey,
  creator: Done,
): Move[] {
  const { update, ...body } = asSent(creator);
  const called = service.predict(calledAs ? { ...update, id: calledAs } : update, user).writes;
  const final = service.predict(update, user, body).writes;
  const at = called.findIndex((write) => creates(write) && isSame(write.key, key));
  const finalKey = final.length === called.length ? final[at]?.key : undefined;
  return (finalKey ?? []).flatMap((value, part) =>
    value !== key[part] && isDistinctive(key[part]) ? [[key[part], value] as const] : [],
  );
}

const latest = new WeakMap<StoreState, { readonly mark: string; readonly writes: QueuedWrites }>();
