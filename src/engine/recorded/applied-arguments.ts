/** Chooses the arguments of a forced `apply` if the front end and the primary may have different builds (rule N16). */

import { isPlainObject } from '../../base/any-realm.js';
import { isSameJson } from '../../base/json/same-values.js';
import type { Arguments } from '../../wire/messages.js';

interface Parses {
  readonly sent: Arguments;
  /** The front end's parse, which the rule and the check have judged. */
  readonly judged: Arguments;
  /** The primary's parse. */
  readonly own: Arguments;
}

/** Returns the primary's parse with the front end's defaults, and the name of an argument that the two convert differently. */
export function appliedArguments(parses: Parses): {
  args: Arguments;
  unjudged: string | undefined;
} {
  let unjudged: string | undefined;
  function choose(sent: unknown, judged: unknown, own: unknown, name?: string): unknown {
    // A default may belong to the caller's site, as a shop's name does.
    if (sent === undefined) return judged === undefined ? own : judged;
    if (isPlainObject(sent) && isPlainObject(judged) && isPlainObject(own))
      return Object.fromEntries(
        [
          ...new Set([...Object.keys(own), ...Object.keys(judged).filter((key) => !(key in sent))]),
        ].map((key) => [key, choose(sent[key], judged[key], own[key], name ?? key)]),
      );
    if (Array.isArray(sent) && isListOf(sent.length, judged) && isListOf(sent.length, own))
      return own.map((each, at) => choose(sent[at], judged[at], each, name));
    if (!isSameJson(judged, own)) unjudged ??= name;
    return own;
  }
  const args = choose(parses.sent, parses.judged, parses.own) as Arguments;
  return { args, unjudged };
}

const isListOf = (length: number, value: unknown): value is unknown[] =>
  Array.isArray(value) && value.length === length;
