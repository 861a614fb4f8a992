/** Gets an update onto disks in two zones (rule A21). A replica without a zone counts for no zone. */

import type { Name } from '../base/ids.js';
import { orderedIn } from '../log/forced-log.js';
import { isSameBallot } from '../timestamp/ballot.js';
import type { ForcedAnswered } from '../wire/messages/forced.js';
import type { Answer } from '../wire/messages.js';
import { ownBranchOf } from './branch.js';
import type { FrontendState, Replica } from './state.js';

export const ZONES_WANTED = 2;

export function zonesOf({ replicas }: FrontendState, names: Iterable<Name>): Set<string> {
  const zones = new Set<string>();
  for (const name of names) {
    const zone = replicas.get(name)?.zone ?? null;
    if (zone !== null) zones.add(zone);
  }
  return zones;
}

/** Picks the best replica of each further zone, until these and the `covered` zones are enough. */
export function inFurtherZones(ranked: readonly Replica[], covered: Iterable<string>): Replica[] {
  const zones = new Set(covered);
  const picked: Replica[] = [];
  for (const replica of ranked) {
    if (zones.size >= ZONES_WANTED) break;
    if (replica.zone === null || zones.has(replica.zone)) continue;
    zones.add(replica.zone);
    picked.push(replica);
  }
  return picked;
}

const memberNames = ({ known }: FrontendState): Name[] =>
  known?.configuration.members.map(({ name }) => name) ?? [];

/** Explains why no update can reach two zones, or returns null. An absent member may be in any zone. */
export function whyNoTwoZones(state: FrontendState): string | null {
  const names = memberNames(state);
  if (names.length === 0 || names.some((name) => state.replicas.get(name)?.link == null))
    return null;
  const [only, second] = zonesOf(state, [...names, ...ownBranchOf(state)]);
  if (second !== undefined) return null;
  const found = only === undefined ? 'no replica has a zone' : `the only zone is ${only}`;
  return `the update needs copies in two zones, but ${found}; start the replicas with --zone NAME`;
}

/** Whether any `copies` members include members of two zones. */
export function mustSpanZones(state: FrontendState, copies: number): boolean {
  const zones = memberNames(state).map((name) => state.replicas.get(name)?.zone ?? null);
  return zones.every(
    (zone) => zones.filter((each) => each === zone || each === null).length < copies,
  );
}

/** Whether a replica that has executed a forced update also has it on disk. */
export function holdsDurably(answer: Answer, { timestamp, heldAs }: ForcedAnswered): boolean {
  if (heldAs !== undefined) return heldAs.leq(answer.replicaTimestamp);
  const seq = orderedIn(timestamp);
  if (orderedIn(answer.replicaTimestamp) >= seq) return true;
  // The commit number reaches the disk later than the entry. The log of the executed view has the executed entries.
  return answer.tip.seq >= seq && isSameBallot(answer.tip.view, answer.executedView);
}
