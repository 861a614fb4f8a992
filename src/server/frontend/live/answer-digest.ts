/** Names the value of a watched query. All watchers of one run share the value, and so the work. */

import { digestOf } from '../../../base/digest.js';
import { isContainer } from '../../../base/json/same-values.js';

interface AnswerDigest {
  readonly digest: string;
  /** The size of the value as JSON. */
  readonly bytes: number;
}

const encoder = new TextEncoder();
const known = new WeakMap<object, AnswerDigest>();

export function answerDigestOf(value: unknown): AnswerDigest {
  const earlier = isContainer(value) ? known.get(value) : undefined;
  if (earlier !== undefined) return earlier;
  const json = encoder.encode(JSON.stringify(value));
  const measured = { digest: digestOf(json), bytes: json.length };
  if (isContainer(value)) known.set(value, measured);
  return measured;
}
