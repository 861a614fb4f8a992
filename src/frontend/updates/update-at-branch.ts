/**
 * Sends a causal update to the branch, and to w members if the client wants more than one copy (rule K4). A fresh query
 * misses an update that fewer members hold, so until then the branch's record is no second copy.
 */

import { isOwnBranch, ownBranchOf, wantsMembers } from '../branch.js';
import { countCopies, leadOf, ownCopyOf, zonesWithCopy } from './copies.js';
import { candidates, isReliable } from '../routing.js';
import { sendUpdate } from './send-update.js';
import { copiesWanted, type PendingUpdate } from '../state.js';
import { refuseIfAllDid, type Turn } from '../turn.js';
import { inFurtherZones, ZONES_WANTED, zonesOf } from '../zones.js';

export function askAtBranch(turn: Turn, pending: PendingUpdate): void {
  const { state, nowMs } = turn;
  const lead = leadOf(pending);
  const ranked = candidates(state, pending, lead.session, nowMs);
  const members = ranked.filter((replica) => !isOwnBranch(state, replica));
  const asked = [...pending.outstanding.keys()].filter(
    (name) => !isOwnBranch(state, { name }) && isReliable(state, name, nowMs),
  );
  const missing = copiesWanted(state) - countCopies(turn, pending) - asked.length;
  const further = members.slice(0, Math.max(0, missing));
  if (further.length === 0 && lead.durability === 'two-zones')
    further.push(
      ...inFurtherZones(members, [
        ...zonesWithCopy(turn, pending),
        ...zonesOf(state, [...asked, ...ownBranchOf(state)]),
      ]),
    );
  // The first holder gossips the body, so the branch comes last.
  sendUpdate(turn, pending, [
    ...further,
    ...ranked.filter((replica) => isOwnBranch(state, replica)),
  ]);
  if (pending.acknowledged.size === 0) refuseIfAllDid(turn, pending);
}

export function isEnoughAtBranch(turn: Turn, pending: PendingUpdate): boolean {
  const lead = leadOf(pending);
  if (ownCopyOf(turn, pending) === undefined) return false;
  if (!wantsMembers(lead)) return true;
  if (countCopies(turn, pending) < copiesWanted(turn.state)) return false;
  return lead.durability !== 'two-zones' || zonesWithCopy(turn, pending).size >= ZONES_WANTED;
}
