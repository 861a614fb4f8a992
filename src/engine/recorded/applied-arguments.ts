/**
 * Carries a front end's defaults into another build's parse of a forced call (rule N16). A default may name the caller's
 * site, so the other build's own default cannot replace it. No schema is inspected: each build parses a second time, with
 * those defaults as given values.
 */

import { isPlainObject } from '../../base/any-realm.js';
import { isSame } from '../../base/json/same-values.js';
import { orElse } from '../../base/or-else.js';
import type { FrontendDefaults } from '../../log/record.js';
import { copyArguments } from '../../wire/arguments.js';
import type { Arguments } from '../../wire/messages.js';

interface Parses<Value = unknown> {
  readonly sent: Value;
  /** Another build's parse. */
  readonly parsed: Value;
  /** This build's parse. */
  readonly own: Value;
}

type Path = readonly string[];
type Difference = Parses & { readonly path: Path };
/** Throws HearsayError INVALID. */
type Parse = (args: Arguments) => Arguments;

/** The body has the front end's parse, and no default in it is converted. */
export const AS_PARSED: FrontendDefaults = {};

const valueAt = (root: unknown, path: Path): unknown =>
  path.reduce(
    (value, key) => Object.getOwnPropertyDescriptor(Object(value), key)?.value as unknown,
    root,
  );

function differencesIn({ sent, parsed, own }: Parses, path: Path = []): Difference[] {
  const isLikeSent = (value: unknown): boolean =>
    Array.isArray(sent)
      ? Array.isArray(value) && value.length === sent.length
      : isPlainObject(value);
  if (![sent, parsed, own].every(isLikeSent))
    return isSame(parsed, own) ? [] : [{ sent, parsed, own, path }];
  return Object.keys({ ...(own as object), ...(parsed as object) }).flatMap((key) => {
    const at = (value: unknown): unknown => valueAt(value, [key]);
    return differencesIn({ sent: at(sent), parsed: at(parsed), own: at(own) }, [...path, key]);
  });
}

/** Lists the values that the caller has omitted, and that `parsed` has filled in otherwise than `own`. */
const omittedIn = (parses: Parses): Difference[] =>
  differencesIn(parses).filter(({ sent, parsed }) => sent === undefined && parsed !== undefined);

function withParsed(args: Arguments, differences: readonly Difference[]): Arguments {
  const copy = copyArguments(args);
  for (const { path, parsed } of differences)
    Reflect.set(Object(valueAt(copy, path.slice(0, -1))) as object, path.at(-1) ?? '', parsed);
  return copy;
}

/** Describes the defaults in a front end's parse. Returns undefined if its schema rejects them as given values. */
export function defaultsIn(
  sent: Arguments,
  parsed: Arguments,
  parse: Parse,
): FrontendDefaults | undefined {
  const omitted = isSame(parsed, sent) ? [] : omittedIn({ sent, parsed, own: sent });
  if (omitted.length === 0) return AS_PARSED;
  const reparsed = orElse(() => parse(withParsed(sent, omitted)), null);
  if (reparsed === null) return undefined;
  return isSame(reparsed, parsed) ? AS_PARSED : { reparsed };
}

/**
 * Returns this build's parse with the front end's defaults. `reparsed` is the front end's second parse, if that is known.
 * Throws HearsayError INVALID if this build rejects such a default.
 */
export function appliedArguments(
  parses: Parses<Arguments>,
  reparsed: Arguments | undefined,
  parse: Parse,
): Arguments {
  const omitted = omittedIn(parses);
  const parseWith = (defaults: readonly Difference[]): Arguments =>
    defaults.length === 0 ? parses.own : parse(withParsed(parses.sent, defaults));
  // A strict schema rejects an argument that only the front end has.
  const parseKnown = (defaults: readonly Difference[]): Arguments =>
    orElse(() => parseWith(defaults), null) ??
    parseWith(defaults.filter(({ own }) => own !== undefined));
  if (reparsed === undefined) {
    // A default yields to a given value. A field that the schema computes from other fields does not.
    const again = parseKnown(omitted);
    const defaults = omitted.filter(({ own, path }) => !isSame(own, valueAt(again, path)));
    return withParsed(parses.own, defaults);
  }
  // The caller could have given a default that the front end does not convert.
  const isAsGiven = ({ parsed, path }: Difference): boolean =>
    isSame(parsed, valueAt(reparsed, path));
  const args = parseKnown(omitted.filter(isAsGiven));
  if (omitted.every(isAsGiven)) return args;
  // A converted default suits this build only if both builds convert that argument alike.
  const again = orElse(() => parseKnown(omitted), null);
  const isConvertedAlike = (each: Difference): boolean =>
    !isAsGiven(each) && isSame(valueAt(reparsed, each.path), valueAt(again, each.path));
  return withParsed(args, omitted.filter(isConvertedAlike));
}
