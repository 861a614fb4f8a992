/**
 * Finds the bases of a call whose row no open group shows, because its key is the id of a predicted update. An open form may keep
 * that key after the real rows have arrived, and a link may keep it through a reload (rule N12).
 */

import { keyFoundFor } from '../../base/rows/written-rows.js';
import type { QueuedUpdate } from '../../offline/api.js';
import type { TabContext } from '../../offline/context.js';
import {
  type Done,
  type NewKey,
  numberIn,
  pendingWithId,
  type StoreState,
} from '../../offline/log/state.js';
import type { LocalService } from '../local-service.js';
import { creates, isWriteIn, type Prediction, type Write } from './prediction.js';
import { isAt, type ShownRows } from './trial-runs.js';

export type Basis = NewKey & { readonly creator: string };

type Stored = Pick<Done, 'update' | 'written'>;

function updateWithId(state: StoreState, id: unknown): Stored | undefined {
  if (typeof id !== 'string' || !(numberIn(id) <= state.n)) return undefined;
  const failed = state.failed.find((update) => update.id === id);
  return (
    (failed && { update: failed }) ??
    pendingWithId(state, id) ??
    state.done.findLast(({ update }) => update.id === id)
  );
}

export function basesByIds(
  { service, context }: { readonly service: LocalService; readonly context: TabContext },
  writes: Prediction,
  shown: readonly ShownRows[],
): Basis[] {
  const { state } = context.journal;
  const recordingOf = (update: QueuedUpdate) => service.predict(update, context.options.user);

  /** Another update may give a row of its own table the same key. */
  const isKnown = (row: Write): boolean =>
    shown.some(
      ({ group, copy }) =>
        isWriteIn(row, group) && group.schema.tables.get(row.table)?.has(copy.db, row.key),
    ) ||
    [
      writes,
      ...[...state.pending, ...state.done].map(({ update }) => recordingOf(update).writes),
    ].some((all) => all.some((each) => creates(each) && isAt(each, row.table, row.key)));

  function basesOn(write: Write, at: number): Basis[] {
    const { update, written = '' } = updateWithId(state, write.key[at]) ?? {};
    if (update === undefined || recordingOf(update).rerun === undefined) return [];
    const key = write.key.slice(0, at + 1) as NewKey['key'];
    const creator = update.id;
    const tables = service.heldTablesWithKeyOf(key.length);
    if (key.length < write.key.length || write.method === 'removeAll') {
      const parentMarks = tables.map((table) => service.marks.of(table, key));
      return parentMarks.length === 0 ? [] : [{ key, creator, parentMarks }];
    }
    const mark = service.marks.of(write.table, key);
    const isUnknownEdit = !creates(write) && tables.includes(write.table) && !isKnown(write);
    return isUnknownEdit || keyFoundFor(written, mark) !== undefined
      ? [{ key, creator, mark }]
      : [];
  }

  const parents = writes.flatMap(({ parents = [] }) => parents);
  return [
    ...writes,
    ...parents.map((row): Write => ({ ...row, method: 'patch', values: {} })),
  ].flatMap((write) => write.key.flatMap((_, at) => basesOn(write, at)));
}
