/**
 * Keeps an edit from ending as done while its row is missing (rule A47). A row is new if only an update of this store
 * creates it. That update may be refused, or may write another key than the page has shown.
 */

import { isSame } from '../../../base/json/same-values.js';
import type { RowKey } from '../../../engine/merged/table.js';
import type { QueuedUpdate } from '../../../offline/api.js';
import type { Drafts } from '../../../offline/drafts.js';
import { asSent, isInRun, serialOf } from '../../../offline/log/done.js';
import {
  type Done,
  type NewKey,
  type Pending,
  pendingWithId,
  type Reason,
  type StoredUpdate,
  type StoreState,
} from '../../../offline/log/state.js';
import type { KnownBody, Sent } from '../../../offline/sending/update-judge.js';
import type { Arguments } from '../../../wire/arguments.js';
import { isDistinctive, isTime } from './distinctive.js';
import { DoneCreators } from './done-creators.js';
import { withMoves } from './key-moves.js';
import {
  creates,
  type Prediction,
  shownIn,
  valuesIn,
  type Write,
} from '../../prediction/prediction.js';
import { MUCH_LATER_MS } from '../../prediction/stamp-texts.js';
import type { HeldRows, PageService } from '../../edition.js';
import { DoneUpdates, OpenUpdates } from './indexed-updates.js';
import { isOn, lastCreationOrRemoval, type Row } from './row-index.js';

/** A page may hold the key of a row that so many done updates ago was still pending. Only a provisional key is sought further back. */
const DONE_SEARCHED = 256;

/** An update is `open` while it is pending or listed, and `gone` after its withdrawal or dismissal. Of a `forgotten` done update, only the id is left. */
type Fate = 'forgotten' | 'open' | 'gone';

function fateIn(state: StoreState, id: string): Fate {
  if (state.doneRuns.some((run) => isInRun(run, id))) return 'forgotten';
  return pendingWithId(state, id) || state.failed.some((each) => each.id === id) ? 'open' : 'gone';
}

type Value = string | number;

/** A row whose creating update has failed, or was withdrawn. */
export type Orphan = Row & { readonly creator: string | undefined };

const updatesOf = (entries: readonly Pick<Pending, 'update'>[]): QueuedUpdate[] =>
  entries.map(({ update }) => update);

/** Returns the writes that need a row which the update itself does not create. */
const editsIn = (writes: Prediction): Write[] =>
  writes.filter(
    (write, at) =>
      !creates(write) &&
      write.method !== 'removeAll' &&
      !writes.slice(0, at).some((earlier) => creates(earlier) && isOn(earlier, write)),
  );

export class NewRows {
  readonly done = new DoneUpdates(({ update }) => this.#asCalled(update));
  readonly #service: PageService;
  readonly #user: string;
  readonly #held: HeldRows;
  readonly #linkable = new WeakMap<QueuedUpdate, readonly Value[]>();
  readonly #creators = new DoneCreators((update) => this.#linkableValuesOf(update).length > 0);
  readonly #open = new OpenUpdates(
    (update) => this.#asCalled(update),
    (update) => this.#linkableValuesOf(update).map(String),
  );

  constructor(service: PageService, user: string, held: HeldRows) {
    this.#service = service;
    this.#user = user;
    this.#held = held;
  }

  /** Returns the new rows that a call edits, and the provisional keys that its arguments mention. */
  keysNeededBy(call: QueuedUpdate, state: StoreState, drafts: Drafts): NewKey[] {
    this.#open.follow(state, drafts);
    const recent = updatesOf(state.done.slice(-DONE_SEARCHED));
    const edited = editsIn(this.#asCalled(call)).flatMap((edit) => {
      const creator = this.#creatorOf(edit, recent) ?? this.#earlyCreatorOf(edit, state);
      if (creator === undefined) return [];
      const isProvisional = this.#provisionalIn(creator, MUCH_LATER_MS).some((value) =>
        edit.key.includes(value),
      );
      const key = edit.key as Value[];
      if (isProvisional) return { key, creator: creator.id, isProvisional };
      const mayExist = !this.#held.covers(edit.table, key) && !this.#followsFromId(edit, creator);
      return { key, creator: creator.id, ...(mayExist && { mayExist }) };
    });
    const mentioned = new Set<Value>();
    const text = JSON.stringify(call.args);
    for (const update of updatesOf(this.#creators.follow(state)).concat(
      recent,
      this.#open.linkedIn(text),
    ))
      for (const value of this.#linkableValuesOf(update))
        if (text.includes(String(value)) && this.#meansRowOf(update, value)) mentioned.add(value);
    return [...edited, ...Array.from(mentioned, (value) => ({ key: [value] }))];
  }

  /** Notes the done updates before the store forgets them. */
  follow(state: StoreState): void {
    this.#creators.follow(state);
  }

  /** Whether an update shows a new row whose key depends on the update's stamp. */
  hasProvisionalKey(update: QueuedUpdate): boolean {
    const created = this.#asCalled(update).filter(
      (write) => creates(write) && this.#service.heldTables.includes(write.table),
    );
    const values = created.length === 0 ? [] : this.#provisionalIn(update, MUCH_LATER_MS);
    return created.some(({ key }) => values.some((value) => key.includes(value)));
  }

  /** Returns the updates with provisional keys that the store has forgotten, and that this tab still knows. */
  #forgottenCreators(state: StoreState): Done[] {
    return this.#creators.follow(state).filter((done) => serialOf(done) <= state.forgotten);
  }

  creates({ update }: Pending, { key, creator }: NewKey): boolean {
    if (update.id === creator) return true;
    const writes = this.#asCalled(update);
    if (writes.length === 0) return names(update, { key });
    return writes.some(
      (write) => creates(write) && key.every((value) => write.key.includes(value)),
    );
  }

  /** Returns the rows that an update needs and that no update of this store will create. Another user may have created them. */
  orphanedRowsOf({ update, newKeys = [] }: Pending, willCreate: (id: string) => boolean): Orphan[] {
    return newKeys
      .filter(({ key, creator }) => creator && !willCreate(creator) && !key.includes(creator))
      .flatMap((newKey) =>
        this.#rowsWith(newKey, update, []).map((row) => ({ ...row, creator: newKey.creator })),
      )
      .filter(({ table, key }) => this.#held.isStored(table, key) !== true);
  }

  /**
   * Returns the arguments with which an update reaches its new rows, or why it cannot. `batch` has the updates that are
   * sent before it, oldest first.
   */
  judge(
    { update, newKeys = [], calledAfter }: Pending,
    { args = update.args, stamp }: KnownBody,
    batch: readonly Sent[],
    state: StoreState,
  ): { readonly args: Arguments } | Reason {
    const moves = new Map<unknown, unknown>();
    for (const newKey of newKeys) {
      const rows = this.#rowsWith(newKey, update, this.#sentBefore(state, batch));
      const found = rows.flatMap((row) => {
        // The index lacks the keys that a retried update has shown under its first id.
        const earlier = this.#sentBefore(state, batch, newKey.calledAs ? undefined : row);
        const final = this.#finalKeyOf(row, newKey, earlier);
        return final === null ? [] : [[row.key, final] as const];
      });
      if (found[0] === undefined) {
        const fate = newKey.creator === undefined ? undefined : fateIn(state, newKey.creator);
        if (fate === 'forgotten' && newKey.isProvisional === true) return UNTRACED;
        if (fate === 'forgotten' || this.#onlyRemoves(update, newKey)) continue;
        if (this.#countsWithout(update, newKey, fate === 'gone' && calledAfter !== undefined))
          continue;
        const isUnknown = ({ table, key }: Row): boolean =>
          this.#held.isStored(table, key) === undefined;
        // The page has not shown this edit, and the creating update may have failed because the row exists.
        if (newKey.mayExist === true && rows.every(isUnknown)) continue;
        return MISSING;
      }
      const [key, final] = found[0];
      for (const [at, value] of key.entries()) if (value !== final[at]) moves.set(value, final[at]);
    }
    if (moves.size === 0) return { args };
    const moved = withMoves(args, moves) as Arguments;
    // Only the user can say whether an edit of one day is meant for another day.
    const isDoubtful = ![...moves.keys()].every(isDistinctive) && !isSame(moved, args);
    if (isDoubtful && calledAfter === undefined) return MOVED;
    // The edit may derive the key from its own time.
    const { writes } = this.#service.predict(update, this.#user, { args: moved, stamp });
    const isLeftBehind = editsIn(writes).some(({ key }) => key.some((value) => moves.has(value)));
    return isLeftBehind || (newKeys.some(({ creator }) => creator) && writes.length === 0)
      ? MOVED
      : { args: moved };
  }

  #asCalled(update: QueuedUpdate): Prediction {
    return this.#service.predict(update, this.#user).writes;
  }

  /** Yields the updates that take effect before the next update of a batch, latest first. With `row`, it may omit those of other rows. */
  *#sentBefore(state: StoreState, batch: readonly Sent[], row?: Row): Generator<Sent> {
    if (row === undefined) {
      yield* batch.toReversed();
      for (const done of state.done.toReversed()) yield asSent(done);
    } else yield* this.done.latestFirst(state, batch, row);
    yield* this.#forgottenCreators(state).map(asSent).reverse();
  }

  /**
   * Whether an update is sent without a missing row, like a sale that only adds points to its customer. `isGivenUp`: the
   * user has dropped the update that creates the row, and retries this update for its other writes.
   */
  #countsWithout(update: QueuedUpdate, { key }: NewKey, isGivenUp: boolean): boolean {
    const writes = this.#asCalled(update);
    const missed = editsIn(writes).filter((edit) => isSame(edit.key, key));
    if (missed.length === 0) return false;
    if (isGivenUp) return missed.length < writes.length;
    return writes.some(creates) && missed.every(({ method }) => method === 'add');
  }

  /** A removal has its effect also if the row is missing. */
  #onlyRemoves(update: QueuedUpdate, { key }: NewKey): boolean {
    const edits = editsIn(this.#asCalled(update)).filter((edit) => isSame(edit.key, key));
    return edits.length > 0 && edits.every(({ method }) => method === 'remove');
  }

  /** Returns the update that creates a row, if the row is new. */
  #creatorOf(row: Row, recent: readonly QueuedUpdate[]): QueuedUpdate | undefined {
    if (!this.#service.heldTables.includes(row.table)) return undefined;
    const isStored = this.#held.isStored(row.table, row.key);
    const removes = (update: QueuedUpdate): boolean =>
      this.#asCalled(update).some((write) => write.method.startsWith('remove') && isOn(write, row));
    if (isStored === true && !this.#open.mayRemove(row) && !recent.some(removes)) return undefined;
    let creator: QueuedUpdate | undefined;
    for (const update of this.#calledBefore(row, recent)) {
      const writes = this.#asCalled(update);
      const last = lastCreationOrRemoval(writes, row);
      if (last !== undefined && !creates(last)) return creator;
      const mayCreate =
        writes.length === 0 &&
        names(update, row) &&
        (isStored === false || this.#service.objectionTo(update, this.#user) != null);
      if (last !== undefined || mayCreate) creator ??= update;
      // A stored row is new only if an even earlier update removes it.
      if (creator !== undefined && isStored !== true) return creator;
    }
    return undefined;
  }

  *#calledBefore(row: Row, recent: readonly QueuedUpdate[]): Generator<QueuedUpdate> {
    yield* this.#open.latestFirst(row);
    yield* recent.toReversed();
  }

  /** Returns the done update that has shown a missing row under this key, before the cluster gave that row another key. */
  #earlyCreatorOf(row: Row, state: StoreState): QueuedUpdate | undefined {
    if (!row.key.some(isDistinctive) || this.#held.isStored(row.table, row.key) !== false)
      return undefined;
    const hasShownRow = ({ update }: Done): boolean =>
      this.#asCalled(update).some((write) => creates(write) && isOn(write, row)) &&
      this.#provisionalIn(update, MUCH_LATER_MS).some((value) => row.key.includes(value));
    const early = [...this.#forgottenCreators(state), ...state.done.slice(0, -DONE_SEARCHED)];
    return early.findLast(hasShownRow)?.update;
  }

  /** Whether an update takes a row's key from its id or its random numbers, so that no other update can create that row. */
  #followsFromId(row: Row, creator: QueuedUpdate): boolean {
    const writesRow = (update: QueuedUpdate): boolean =>
      this.#asCalled(update).some((write) => isOn(write, row));
    if (!writesRow(creator)) return row.key.includes(creator.id);
    return !writesRow({ ...creator, id: `${creator.id}0` });
  }

  /** A time may also be the key of a row that the cluster has. */
  #meansRowOf(update: QueuedUpdate, value: Value): boolean {
    const isUnstored = ({ table, key }: Write): boolean =>
      key.includes(value) && this.#held.isStored(table, key) === false;
    return !isTime(value) || this.#asCalled(update).some(isUnstored);
  }

  /** Returns the provisional key values that the store can recognise in a later update's arguments. */
  #linkableValuesOf(update: StoredUpdate): readonly Value[] {
    if (update.isFixed === true) return [];
    let values = this.#linkable.get(update);
    if (values === undefined) {
      // A value that lasts for longer than a second may be meant as it is.
      values = this.#provisionalIn(update, 1000, isDistinctive);
      this.#linkable.set(update, values);
    }
    return values;
  }

  /** Returns the shown key values of an update's new rows that a stamp of `laterMs` after the call would change. */
  #provisionalIn(
    update: QueuedUpdate,
    laterMs: number,
    isWanted: (value: unknown) => boolean = () => true,
  ): Value[] {
    const valuesOf = (writes: Prediction): Value[] =>
      writes.flatMap((write) => (creates(write) ? (write.key.filter(isWanted) as Value[]) : []));
    const shown = valuesOf(shownIn(this.#service.predict(update, this.#user)));
    if (shown.length === 0) return shown;
    const stamp = { physicalMs: Math.floor(update.timeMs) + laterMs, logical: 0 };
    const later = valuesOf(this.#service.predict(update, this.#user, { stamp }).writes);
    return shown.filter((value) => !later.includes(value));
  }

  /** Returns the rows that an update's new key may mean. The page that has queued the update may have had other tables. */
  #rowsWith(
    { key, creator }: NewKey,
    update: QueuedUpdate,
    earlier: Iterable<Sent>,
  ): readonly Row[] {
    if (creator !== undefined) {
      const edit = editsIn(this.#asCalled(update)).find((each) => isSame(each.key, key));
      return edit ? [edit] : this.#service.heldTables.map((table) => ({ table, key }));
    }
    const [value = ''] = key;
    for (const sent of earlier)
      if (this.#linkableValuesOf(sent.update).includes(value))
        return this.#asCalled(sent.update).filter(
          (write) => creates(write) && write.key.includes(value),
        );
    return [];
  }

  /** Returns the key that the cluster has given a row, or null if the cluster lacks the row. */
  #finalKeyOf(row: Row, { creator, calledAs }: NewKey, earlier: Iterable<Sent>): RowKey | null {
    let named: RowKey | null = null;
    for (const { update, ...body } of earlier) {
      const call = update.id === creator && calledAs ? { ...update, id: calledAs } : update;
      const { writes, rejection } = this.#service.predict(call, this.#user);
      const last = lastCreationOrRemoval(writes, row);
      if (last === undefined) {
        if (writes.length === 0 && rejection === null && names(call, row))
          named ??= row.key.map((value) => (value === call.id ? update.id : value));
        continue;
      }
      if (!creates(last)) return named;
      const isLike = (write: Write): boolean => creates(write) && write.table === row.table;
      const final = this.#service.predict(update, this.#user, body).writes.filter(isLike);
      if (final.some((write) => isOn(write, row))) return row.key;
      const called = writes.filter(isLike);
      if (final.length === called.length) return final[called.indexOf(last)]?.key ?? null;
    }
    return named ?? (this.#held.isStored(row.table, row.key) === true ? row.key : null);
  }
}

/** The device cannot run some updates, such as those that read a table. Such an update may create each row that it names. */
function names({ id, args }: QueuedUpdate, { key }: Pick<Write, 'key'>): boolean {
  const last = key.at(-1);
  return last === id || valuesIn(args).includes(last);
}

const MISSING: Reason = {
  code: 'REFUSED',
  message:
    'the update was not sent, because the update that creates its row has not taken effect: retry that update first',
};

const UNTRACED: Reason = {
  code: 'REFUSED',
  message:
    'the update was not sent, because its row may have got another key, which this device no longer knows: retry the update while the row shows, or enter it again',
};

const MOVED: Reason = {
  code: 'REFUSED',
  message:
    'the update was not sent, because its row got another key when the cluster created that row: retry the update to send it to that row',
};
