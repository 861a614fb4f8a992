/**
 * Re-evaluates open requests when a configuration changes or is activated (rules C3, C4). Only copies from the new
 * epoch's members count, quorum reads restart, and no request waits for a former member. The change fails no
 * request.
 */

import { trace } from '../base/followed-requests.js';
import { replicasIn } from '../log/membership.js';
import { isOwnBranch } from './branch.js';
import type { FrontendEvent } from './events.js';
import { advanceForced } from './updates/on-forced.js';
import { advanceQuery, restartQuorumRead } from './queries/on-query.js';
import { recount } from './updates/update-timers.js';
import { setTarget } from './queries/quorum-read.js';
import { type FrontendState, isListed, isMember, type Pending, unknownReplica } from './state.js';
import { distinctPending, type Turn } from './turn.js';

type ConfigurationEvent = Extract<FrontendEvent, { kind: 'configuration' }>;

export function onConfiguration(turn: Turn, { configuration, cut }: ConfigurationEvent): void {
  const { state } = turn;
  const { known } = state;
  const { epoch } = configuration;
  const knownEpoch = known?.configuration.epoch ?? 0;
  if (epoch < knownEpoch) return;
  if (known !== null && epoch === knownEpoch) {
    if (known.cut !== null || cut === null) return;
    known.cut = cut;
    for (const pending of distinctPending(state)) {
      if (pending.kind !== 'query') continue;
      setTarget(turn, pending);
      advanceQuery(turn, pending);
    }
    return;
  }
  state.known = { configuration, cut };
  noteMembers(state);
  trace(turn, () => ({
    event: `epoch ${epoch}`,
    detail: replicasIn(configuration)
      .map(({ name }) => name)
      .join(' '),
  }));
  for (const pending of distinctPending(state)) {
    forgetStrangers(state, pending);
    if (pending.kind === 'update') recount(turn, pending);
    else if (pending.kind === 'forced') advanceForced(turn, pending);
    else if (pending.level === 'causal') advanceQuery(turn, pending);
    else restartQuorumRead(turn, pending);
  }
}

/** Members are listed whether or not they are connected, others only while they are. */
function noteMembers({ known, replicas }: FrontendState): void {
  for (const { name } of known?.configuration.members ?? []) {
    if (!replicas.has(name)) replicas.set(name, unknownReplica(name));
  }
  forgetAbsent({ known, replicas });
}

/** Forgets replicas that are neither members nor connected. */
export function forgetAbsent({ known, replicas }: Pick<FrontendState, 'known' | 'replicas'>): void {
  for (const [name, replica] of replicas) {
    if (replica.link === null && !isListed({ known }, replica)) replicas.delete(name);
  }
}

/** Stops waiting for former members. The outcome of an update sent to them is unknown. */
function forgetStrangers(state: FrontendState, pending: Pending): void {
  for (const name of [...pending.outstanding.keys()]) {
    const replica = state.replicas.get(name);
    if (replica !== undefined && (isMember(state, replica) || isOwnBranch(state, replica)))
      continue;
    pending.outstanding.delete(name);
    if (pending.kind !== 'query') pending.unknown = true;
  }
}
