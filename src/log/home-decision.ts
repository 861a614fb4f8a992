/** Carries a branch's decision in the writes of a causal record (rule Q4). Later releases replay old logs, so the form must never change. */

import { orElse } from '../base/or-else.js';
import { END_OF_SHAPE, type UpdateBody } from './record.js';
import type { ForcedResult } from './results-table.js';

export interface HomeDecision {
  readonly home: string;
  readonly result: ForcedResult;
}

/** Stands for the home in a decision that the office has made, and that a refill has brought back (rule L6). No home has this name. */
export const AT_OFFICE = '';

/** Begins the last value of the writes' second line. No write refers to that value, and no other value is an object. */
const MARK = '{"!home":';
const END = '"}]';

/** Returns the writes of the causal record that carries a decision. */
export function withDecision(writes: string, { home, result }: HomeDecision): string {
  const [shape, values = ''] = writes.split(END_OF_SHAPE);
  // As a text, the result has no bare quote, and so cannot contain the mark.
  const last = `${MARK}${JSON.stringify(JSON.stringify([home, result]))}}]`;
  return `${shape}${END_OF_SHAPE}${values === '' ? '[' : `${values.slice(0, -1)},`}${last}`;
}

/** The core, the state and the history each look at a record. */
const parsed = new WeakMap<object, HomeDecision | null>();

/** Returns null for any other body, and for a malformed decision, which a stolen branch could send. */
export function decisionIn(body: Pick<UpdateBody, 'writes'>): HomeDecision | null {
  const { writes } = body;
  if (writes?.endsWith(END) !== true) return null;
  let decision = parsed.get(body);
  if (decision === undefined) parsed.set(body, (decision = orElse(() => parse(writes), null)));
  return decision;
}

function parse(writes: string): HomeDecision | null {
  const at = writes.lastIndexOf(MARK);
  if (at < 0) return null;
  const text = JSON.parse(writes.slice(at + MARK.length, -2)) as string;
  const [home, result] = JSON.parse(text) as [unknown, ForcedResult];
  return typeof home === 'string' && isWellFormed(result) ? { home, result } : null;
}

function isWellFormed(result: ForcedResult): boolean {
  if (result.kind === 'value') return typeof (result.written ?? '') === 'string';
  const { kind, message, issues = [] } = result;
  return (
    kind === 'refused' &&
    typeof message === 'string' &&
    issues.every((issue) => typeof issue.message === 'string' && Array.isArray(issue.path))
  );
}
