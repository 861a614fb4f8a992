/** Applies the forced log's membership changes to work in progress and to the set of peers (rules C2, D2). */

import { trace } from '../../base/followed-requests.js';
import { compareNames, type Name } from '../../base/ids.js';
import {
  type Configuration,
  type Member,
  type MembershipChange,
  replicasIn,
} from '../../log/membership.js';
import { resumeRequest } from '../gossip/resume.js';
import { assignRoles } from '../gossip/branches/roles.js';
import { allWaiting } from '../gossip/waiting.js';
import { readyAll } from '../order/pending.js';
import { endWhereVoid } from './ending.js';
import { MemberPeer, type MembersState, type MembersTurn } from './state.js';
import { tellRetired } from './tell.js';

/** Processes the membership changes since the last call. */
export function followLog(turn: MembersTurn): void {
  const { state } = turn;
  if (state.membership === state.followed) return;
  const hadAbsences = state.followed?.absent !== undefined;
  state.followed = state.membership;
  for (const change of state.forced.changes.splice(0)) onChange(turn, change);
  knowMembers(state);
  if (hadAbsences) {
    // Requests that waited for an absent member's records depend on a cut once the absence ends (rule D10).
    for (const waiting of allWaiting(turn)) resumeRequest(turn, waiting);
    readyAll(turn);
  }
}

function onChange(turn: MembersTurn, change: MembershipChange): void {
  const { activation, proposals } = turn.state;
  trace(turn, () => ({ event: 'members changed', detail: wordsOf(change) }));
  switch (change.kind) {
    case 'configure':
      activation.reports.clear();
      activation.unheard = null;
      proposals.commonVersion = 0;
      proposals.resubmitted.clear();
      // An operator accepts the losses of the requested change only.
      activation.isForced = proposals.operators.some(
        ({ force, id }) => force && change.configuration.leaving.includes(id),
      );
      activation.reportedAtMs = Number.NEGATIVE_INFINITY;
      activation.committedAtMs = turn.nowMs;
      break;
    case 'activate':
    case 'seal':
      endWhereVoid(turn);
      break;
    case 'recover':
      tellRetired(turn);
      break;
    case 'credential':
    case 'drop':
      break;
  }
  proposals.isDue = true;
  turn.effects.push({ kind: 'configured' });
}

function wordsOf(change: MembershipChange): string {
  switch (change.kind) {
    case 'configure': {
      const { epoch } = change.configuration;
      return `epoch ${epoch}: ${replicasIn(change.configuration)
        .map(({ id }) => id)
        .toSorted(compareNames)
        .join(' ')}`;
    }
    case 'activate':
      return `epoch ${change.epoch} is in force; settled: ${change.finals.map(({ origin, final }) => `${origin}:${final}`).join(' ') || 'nothing'}`;
    case 'seal':
      return `sealed: ${change.seals.map(({ origin, final }) => `${origin}:${final}`).join(' ') || 'nothing'}; confirmed by: ${change.confirmations.map(({ member }) => member).join(' ') || 'none'}`;
    case 'credential':
      return `${change.name} is ${change.publicKey === null ? 'revoked' : 'enrolled'}`;
    case 'drop':
      return `timestamps lose ${change.origins.join(' ')}`;
    case 'recover':
      return `generation ${change.generation}: ${change.configuration.members.map(({ name }) => name).join(' ')} continues alone`;
  }
}

export function addPeer(state: MembersState, name: Name, address: string): MemberPeer {
  const known = state.peers.get(name);
  if (known !== undefined) return known;
  const peer = new MemberPeer(name, address);
  state.peers.set(name, peer);
  assignRoles(state);
  return peer;
}

/** A branch never meets another branch. */
const peersIn = ({ self }: MembersState, configuration: Configuration): readonly Member[] =>
  self.branch === undefined ? replicasIn(configuration) : configuration.members;

/** Forgets the peers that are neither members nor connected. */
export function forgetStrangers(state: MembersState): void {
  const { membership, peers } = state;
  const { configuration, previous, proposed } = membership;
  const configurations = [configuration, previous, proposed];
  for (const [name, { link }] of peers) {
    if (link !== null) continue;
    const isNamed = configurations.some(
      (each) => each !== null && peersIn(state, each).some((one) => one.name === name),
    );
    if (!isNamed) peers.delete(name);
  }
  assignRoles(state);
}

/** Creates a peer for each member of the configurations in this log. */
export function knowMembers(state: MembersState): void {
  const { membership, self } = state;
  for (const configuration of membership.electorates.toReversed()) {
    for (const { name, address } of peersIn(state, configuration)) {
      if (name !== self.name) addPeer(state, name, address);
    }
  }
  forgetStrangers(state);
}
