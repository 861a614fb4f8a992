/** What a replica shows to the checks that compare several of them. */

import type { ForcedLog } from '../../src/log/forced-log.js';
import { isMember } from '../../src/replica/gossip/label.js';
import { RECENT_MS } from '../../src/replica/order/timing.js';
import type { ReplicaState } from '../../src/replica/state.js';
import { Names } from '../invariants/names.js';
import type { ForcedView, ReplicaView } from './process.js';
import type { ServiceModel } from './service-model.js';

export function viewOf(
  state: ReplicaState,
  service: ServiceModel,
  forcedStates: ReadonlyMap<number, string>,
): ReplicaView {
  const forced = forcedViewOf(state.forced.log);
  const names = new Names();
  for (let position = 0; position < state.log.length; position++) {
    names.addRecord(state.log.at(position));
  }
  for (const entry of forced.entries) names.addEntry(entry);
  return {
    value: state.value.value(),
    durable: state.durable.value(),
    names,
    applied: new Set(service.applied),
    service: service.text(),
    forced,
    standing: {
      epoch: state.membership.configuration.epoch,
      label: state.label.epoch,
      isActivated: state.membership.isActivated,
      isMember: isMember(state),
      isClaimed: state.label.isClaimed,
    },
    forcedStates: new Map(forcedStates),
  };
}

export function forcedViewOf(log: ForcedLog): ForcedView {
  return { lnv: log.lnv, commit: log.commit, entries: log.slice(1, log.op) };
}

/** It has heard of a primary lately that it is not itself. */
export const hears = ({ forced }: ReplicaState, nowMs: number): boolean =>
  forced.role !== 'primary' && nowMs - forced.heardAtMs < RECENT_MS;
