/** Invariants that compare several processes, looked at in every state of the world. */

import { type CountHolders, firstViolation, type InvariantBook } from '../invariants/book.js';
import { isSameEntry, type Violation } from '../invariants/names.js';
import { at } from './lists.js';
import { EMPTY_ORDER, type OrderTable } from './order.js';
import type { ProcessView, ReplicaView } from './process.js';
import type { Topology } from './topology.js';
import type { WorldState } from './world-state.js';

/** What is wrong with a state of the world. */
export function faultsOfWorld(
  topology: Topology,
  orders: OrderTable,
  state: WorldState,
  views: readonly ProcessView[],
): string[] {
  const faults = faultsOfAcknowledged(topology, state, views);
  if (state.order !== EMPTY_ORDER) {
    const book = orders.bookOf(state.order);
    const violation =
      book.checkAllMajorities(holdersIn(topology, views)) ??
      checkCuts(topology, book, state, views);
    if (violation !== null) faults.push(violation);
  }
  for (const [index, { replica: one }] of views.entries()) {
    if (one === null) continue;
    for (const { replica: other } of views.slice(index + 1)) {
      if (other !== null) faults.push(...compared(one, other));
    }
  }
  return faults;
}

/** An acknowledged update is on as many disks as the acknowledgement said. */
function faultsOfAcknowledged(
  { bits }: Topology,
  { acknowledged, acknowledgedTwice }: WorldState,
  views: readonly ProcessView[],
): string[] {
  if (acknowledged === 0) return [];
  const faults: string[] = [];
  for (const [update, place] of bits) {
    const bit = 1 << place;
    const promised = (acknowledgedTwice & bit) !== 0 ? 2 : (acknowledged & bit) !== 0 ? 1 : 0;
    const copies = views.filter(({ durableUpdates }) => durableUpdates.has(update)).length;
    if (copies < promised) {
      faults.push(`${update} was acknowledged with copies: ${promised} and is on ${copies} disks`);
    }
  }
  return faults;
}

function holdersIn(topology: Topology, views: readonly ProcessView[]): CountHolders {
  const disks = new Map(
    views.map(({ disk }, process) => [at(topology.members, process).name, disk]),
  );
  return (entry, members) =>
    members.filter(({ name }) => isSameEntry(entry, disks.get(name)?.entries[entry.seq - 1]))
      .length;
}

function checkCuts(
  { bits }: Topology,
  book: InvariantBook,
  { acknowledgedIn }: WorldState,
  views: readonly ProcessView[],
): Violation {
  return firstViolation(bits, ([update, index]) => {
    const epoch = at(acknowledgedIn, index);
    if (epoch === 0) return null;
    const records = views.flatMap(({ durableUpdates }) => durableUpdates.get(update) ?? []);
    // A forced update has no records: the forced log continues through all epochs.
    return records.length === 0 ? null : book.checkCuts(update, epoch, records);
  });
}

/** Views are made once for each state of a process: what was compared is not compared again. */
const verdicts = new WeakMap<ReplicaView, WeakMap<ReplicaView, readonly string[]>>();

function compared(one: ReplicaView, other: ReplicaView): readonly string[] {
  let known = verdicts.get(one);
  if (known === undefined) verdicts.set(one, (known = new WeakMap()));
  let faults = known.get(other);
  if (faults === undefined) known.set(other, (faults = compare(one, other)));
  return faults;
}

function compare(one: ReplicaView, other: ReplicaView): string[] {
  const faults: string[] = [];
  const conflict = one.names.conflictWith(other.names);
  if (conflict !== null) faults.push(conflict);
  if (one.value.equals(other.value) && one.service !== other.service) {
    faults.push(`I9: equal valueTS and two states: ${one.service} and ${other.service}`);
  }
  for (const [seq, text] of one.forcedStates) {
    const same = other.forcedStates.get(seq) ?? text;
    if (same !== text)
      faults.push(`I17: two forced states after entry ${seq}: ${text} and ${same}`);
  }
  return faults;
}
