/** Chooses the arguments of a forced `apply` if the front end and the primary may have different builds (rule N16). */

import { isPlainObject } from '../../base/any-realm.js';
import { isSameJson } from '../../base/json/same-values.js';
import { copyArguments } from '../../wire/arguments.js';
import type { Arguments } from '../../wire/messages.js';

interface Parses<Value = unknown> {
  readonly sent: Value;
  /** The front end's parse, which the rule and the check have judged. */
  readonly judged: Value;
  /** The primary's parse. */
  readonly own: Value;
}

type Path = readonly string[];
type Difference = Parses & { readonly path: Path };

const valueAt = (root: unknown, path: Path): unknown =>
  path.reduce(
    (value, key) => Object.getOwnPropertyDescriptor(Object(value), key)?.value as unknown,
    root,
  );

function differencesIn({ sent, judged, own }: Parses, path: Path): Difference[] {
  const isLikeSent = (value: unknown): boolean =>
    Array.isArray(sent)
      ? Array.isArray(value) && value.length === sent.length
      : isPlainObject(value);
  if (![sent, judged, own].every(isLikeSent))
    return isSameJson(judged, own) ? [] : [{ sent, judged, own, path }];
  return Object.keys({ ...(own as object), ...(judged as object) }).flatMap((key) => {
    const at = (value: unknown): unknown => valueAt(value, [key]);
    return differencesIn({ sent: at(sent), judged: at(judged), own: at(own) }, [...path, key]);
  });
}

function withJudged(args: Arguments, differences: readonly Difference[]): Arguments {
  const copy = copyArguments(args);
  for (const { path, judged } of differences)
    Reflect.set(valueAt(copy, path.slice(0, -1)) as object, path.at(-1) ?? '', judged);
  return copy;
}

/**
 * Returns the primary's parse with the front end's defaults, which may name the caller's site. `unjudged` is the path of
 * a value that the two builds convert differently.
 */
export function appliedArguments(
  parses: Parses<Arguments>,
  parse: (args: Arguments) => Arguments,
): { args: Arguments; unjudged: string | undefined } {
  // A default that only the primary has is filled as in any later build.
  const all = differencesIn(parses, []).filter(
    ({ sent, judged }) => sent !== undefined || judged !== undefined,
  );
  const omitted = all.filter(({ sent }) => sent === undefined);
  // A default yields to a given value. A field that the schema computes from other fields does not.
  const tried = omitted.filter(({ own }) => own !== undefined);
  const again = tried.length > 0 ? parse(withJudged(parses.sent, tried)) : null;
  const isDefault = ({ sent, own, path }: Difference): boolean =>
    sent === undefined && (own === undefined || !isSameJson(own, valueAt(again, path)));
  return {
    args: withJudged(parses.own, omitted.filter(isDefault)),
    unjudged: all.find((each) => each.own !== undefined && !isDefault(each))?.path.join('.'),
  };
}
