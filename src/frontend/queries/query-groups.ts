/**
 * Divides the queries and checks of one turn into groups, which share a quorum read (rule A10). A group is closed before
 * it is sent, so every report is requested after all its queries arrived. A lone query is a group of one.
 */

import { LIMITS } from '../../base/limits.js';
import type { Answer, CallOutcome, Query, QueryCall, RunDetails } from '../../wire/messages.js';
import {
  type CheckCall,
  formOf,
  type PendingQuery,
  type ReadCall,
  type ReadGroup,
} from '../state.js';
import { PROBE } from '../../base/operation-description.js';
import { fieldsOf, termsOfCheck } from '../../log/update-form.js';

/**
 * The check of a retry often finds the update executed, and only a lone check learns its digest. A causal query needs no
 * quorum read, but a group carries the value of a shared run only once (rule A23).
 */
export const mayShareGroup = (call: ReadCall): boolean =>
  (call.isCheck
    ? call.followers.length === 0
    : soughtBy(call) === undefined && call.request.replica === undefined) &&
  (call.level === 'causal' ? isWatched(call) : !call.isCheck || call.request.attempt === 1);

/** Only a lone query can seek updates (rule A28). */
export const soughtBy = ({ isCheck, request }: ReadCall): Query['seeks'] =>
  isCheck ? undefined : request.seeks;

export const isWatched = ({ isCheck, request }: ReadCall): boolean =>
  !isCheck && request.watch !== undefined;

/** Whether a check only looks for the rows of an update that no replica can have executed. One replica is enough then (rule N9). */
export const isFirstRowCheck = (call: ReadCall): boolean =>
  call.isCheck &&
  call.checkKind === 'probe' &&
  editsRows(call) &&
  call.request.digest === undefined;

const editsRows = ({ request: { form } }: CheckCall): boolean =>
  form?.kind === 'writes' && form.needs !== undefined;

export function groupsOfReads(calls: readonly ReadCall[]): ReadGroup[] {
  const groups: { readonly key: number; readonly calls: ReadGroup; bytes: number }[] = [];
  for (const call of calls) {
    if (call.isOver) continue;
    const key = keyOf(call);
    const bytes = call.bytes + call.request.user.length;
    const last = groups.findLast((group) => group.key === key);
    if (
      last !== undefined &&
      last.calls.length < LIMITS.groupQueries &&
      last.bytes + bytes <= LIMITS.groupQueryBytes
    ) {
      last.calls.push(call);
      last.bytes += bytes;
    } else groups.push({ key, calls: [call], bytes });
  }
  return groups.map((group) => group.calls);
}

/** Queries with equal keys accept the same answers, and their timeouts differ by less than a factor of two. */
const keyOf = ({ level, acceptsOneCopy, isCheck, request }: ReadCall): number =>
  16 * Math.clz32(request.timeoutMs) +
  (level === 'fresh' ? 4 : level === 'causal' ? 8 : 0) +
  (acceptsOneCopy ? 2 : 0) +
  (isCheck ? 1 : 0);

export function callOf(call: ReadCall): QueryCall {
  const { isCheck, request } = call;
  const precondition = isCheck ? { session: request.session, n: request.n } : null;
  const made = isCheck && fieldsOf(formOf(request), 'check');
  if (call.isCheck && call.checkKind === 'probe') {
    const rows = editsRows(call) ? { args: request.args, ...made } : { args: {} };
    return { precondition, operation: PROBE, user: '', ...rows };
  }
  return {
    precondition,
    operation: request.operation,
    args: request.args,
    user: request.user,
    ...(request.caller === undefined ? null : { caller: request.caller }),
    ...(isCheck || request.watch === undefined ? null : { wantsTables: true }),
    ...(isCheck || request.tracks === undefined ? null : { tracks: request.tracks }),
    ...(isCheck && request.form?.kind === 'trial'
      ? { trial: termsOfCheck(request.form.terms, request.stamp) }
      : null),
    ...made,
  };
}

/** Returns the outcome of one of the group's queries, or null if the answer does not serve that query. */
export function outcomeOf(
  { calls, answers }: PendingQuery,
  { valueTimestamp, outcome, outcomes, details }: Answer,
  { isCheck, request }: ReadCall,
  index: number,
): CallOutcome | null {
  if (calls.length === 1) return outcome;
  const { prev, alternative } = request;
  // Several queries travel without their dependencies, so the replica has not waited for those.
  if (!prev.leq(valueTimestamp) && alternative?.leq(valueTimestamp) !== true) return null;
  if (isCheck) {
    // Only the answer to a single check has the digest of an executed update (rule A9).
    for (const other of answers.values()) {
      if (other.outcomes?.[index]?.kind === 'executed') return null;
    }
  }
  return outcomes?.[details?.[index]?.sameAs ?? index] ?? null;
}

/** Returns what the answer reports about the run of one of the group's queries. */
export const detailsOf = ({ calls }: PendingQuery, answer: Answer, index: number): RunDetails =>
  calls.length === 1 ? answer : (answer.details?.[index] ?? NO_DETAILS);

const NO_DETAILS: RunDetails = {};
