/** Finds out whether this replica's site may decide the updates of a home now (rules Q3, Q8). */

import { type MemberId, type Name, nameOf } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { alternatives, show } from '../../base/text/phrases.js';
import type { Membership } from '../../log/membership.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Objection } from '../interface/events.js';
import type { OrderState } from './state.js';

/** The branches that are listed or awaited. An awaited branch may still serve its site. */
const deciders = ({ configuration, absent = [] }: Membership): MemberId[] => [
  ...(configuration.branches ?? []),
  ...[...absent, ...(configuration.absent ?? [])].map(({ id }) => id),
];

export const isHomeOfBranch = (membership: Membership, home: string): boolean =>
  deciders(membership).some((id) => nameOf(id) === home);

const elsewhere = (message: string): Objection => ({ code: 'UNAVAILABLE', message, cause: 'home' });

/** The front end asks again until its deadline, and then reports the message. */
export const notYet = (message: string): Objection => ({
  code: 'UNAVAILABLE',
  message,
  cause: 'rollout',
});

/** Returns why this replica must neither decide nor forward a new update of this home. */
export function objectionToHome(state: OrderState, home: string): Objection | undefined {
  const { membership, self, branches } = state;
  if (home === '')
    return { code: 'INVALID', message: 'the argument that `home` names must be a name' };
  if (home.length > LIMITS.homeLength)
    return {
      code: 'INVALID',
      message: `the name of this home has ${home.length} characters, and ${LIMITS.homeLength} are allowed: use a short key as the home`,
    };
  if (home === self.name && membership.isBranch(self.memberId)) {
    const { doubt } = branches;
    return doubt === null ? undefined : notYet(`${home} decides no updates, because ${doubt}`);
  }
  if (home === self.name && self.branch !== undefined && !membership.isRetired(self.memberId))
    return notYet(`${home} decides no updates until the office has listed it as a branch`);
  if (isHomeOfBranch(membership, home)) {
    const isAway = !membership.configuration.branches?.some((id) => nameOf(id) === home);
    const remedy = isAway
      ? `that branch is retired, but may still be selling: let it return, or run "hearsay retire ${home} --force"`
      : 'send the update to the front end of that branch';
    return elsewhere(
      `the home of this update is ${home}, so ${self.name} cannot run it; ${remedy}`,
    );
  }
  if (self.branch !== undefined) return objectionAtOtherBranch(state, home);
  return lacksDecisions(state, home)
    ? notYet(`${self.name} still lacks the last updates of the retired branch ${home}`)
    : undefined;
}

function objectionAtOtherBranch({ membership, self }: OrderState, home: string): Objection {
  if (membership.retiredAs(home as Name).length > 0)
    return elsewhere(
      `${home} is no branch now, so the office runs its updates: send this one there`,
    );
  const hint = alternatives(home, [self.name]);
  return {
    code: 'INVALID',
    message: `no branch is named ${show(home)}, and ${self.name} runs only its own home; ${hint.endsWith('?') ? hint : 'correct the name, or send the update to the office'}`,
  };
}

/** Whether an identity of this name has left, and the state may lack some of its records. */
function lacksDecisions({ membership, value }: OrderState, home: string): boolean {
  const { isActivated, configuration, settled } = membership;
  if (!isActivated && configuration.leaving.some((id) => nameOf(id) === home)) return true;
  for (const [origin, { final }] of settled)
    if (value.get(origin) < final && nameOf(origin) === home) return true;
  return false;
}

/** Whether the state of this branch has every earlier decision of its home: its own, its predecessors', and the primary's. */
export function hasAllDecisions(state: OrderState): boolean {
  const { forced, value, self, compaction, branches, membership } = state;
  if (value.get(self.origin) < branches.lastDecided) return false;
  if (forced.executed < forced.configuredSeq || !compaction.hasResubmitted) return false;
  for (const [origin, count] of branches.inherited)
    if (value.get(origin) < count && !membership.dropped.has(origin)) return false;
  branches.inherited = VectorTimestamp.zero;
  return !lacksDecisions(state, self.name);
}

/** After a start, the office gets a moment to report that this disk is an older copy. */
export const awaitsVerdict = ({ label, branches }: OrderState, nowMs: number): boolean =>
  !label.isStartGranted && nowMs < branches.verdictDueMs;
