/** The types of values that flags and arguments take. */

import { areClaims, type Claims, CLAIMS_FORM } from '../../base/claims.js';
import { HearsayError } from '../../base/errors.js';
import { isName, NAME_FORM } from '../../base/ids.js';
import { jsonIn } from '../../base/or-else.js';
import { readPlace } from '../discovery/place.js';
import { show } from '../../base/text/phrases.js';
import {
  ADDRESS_FORM,
  formatAddress,
  parseAddress,
  parseDialled,
  schemeOf,
} from '../transport/address.js';

export interface ValueType<Value> {
  /** Throws HearsayError INVALID with a message that starts with `label`. */
  parse(typed: string, label: string): Value;
  /** The inverse of `parse`. @default String */
  format?(value: Value): string;
  /** The allowed values, for help. */
  readonly range?: string;
  /** Values that shell completion offers. */
  readonly suggestions?: readonly string[];
}

export const wrongValue = (label: string, allowed: string, typed: string): HearsayError =>
  new HearsayError('INVALID', `${label} must be ${allowed}, not ${show(typed)}`);

/** Makes a type from a function that returns undefined for wrong text. `allowed` completes "must be …". */
export function valueType<Value>(
  allowed: string,
  read: (typed: string) => Value | undefined,
): ValueType<Value> {
  return {
    parse(typed, label) {
      const value = read(typed);
      if (value === undefined) throw wrongValue(label, allowed, typed);
      return value;
    },
  };
}

export const text: ValueType<string> = { parse: (typed) => typed };

/** Help omits a range with a larger maximum: such a maximum only catches typing errors. */
const SHOWN_RANGE_MAX = 100_000;

export function wholeNumber(least: number, most: number): ValueType<number> {
  const range = `${least} to ${most}`;
  const type = valueType(`a whole number from ${range}`, (typed) => {
    const value = Number(typed);
    return /^(?:\d+|-[1-9]\d*)$/.test(typed) && value >= least && value <= most ? value : undefined;
  });
  return most > SHOWN_RANGE_MAX ? type : { ...type, range };
}

export const seed = wholeNumber(0, 999_999_999);

const UNIT_MS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

/** A length of time, parsed to ms. */
export const duration: ValueType<number> = {
  ...valueType('a length of time such as 30s, 5m or 2h', (typed) => {
    const [, count, unit] = /^(\d{1,9})(ms|s|m|h|d)$/.exec(typed) ?? [];
    return count === undefined ? undefined : Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
  }),
  format: (ms) => `${ms}ms`,
};

/** A size in decimal or binary units, parsed to bytes. The unit is required: `2` rarely means two bytes. */
export const byteSize: ValueType<number> = {
  ...valueType('a size such as 500MB or 2GiB', (typed) => {
    const [, count, prefix = ' ', binary] =
      /^(\d+(?:\.\d+)?)(?:([kmgt])(i)?)?b$/.exec(typed.toLowerCase()) ?? [];
    const bytes = Math.round(
      Number(count) * (binary === undefined ? 1000 : 1024) ** ' kmgt'.indexOf(prefix),
    );
    return Number.isSafeInteger(bytes) && bytes > 0 ? bytes : undefined;
  }),
  format: (bytes) => `${bytes}B`,
};

/** Joins two or more choices: "one, two or three". */
export const either = (choices: readonly string[]): string =>
  `${choices.slice(0, -1).join(', ')} or ${choices.at(-1)}`;

export function oneOf<const Choice extends string | number>(
  choices: readonly Choice[],
): ValueType<Choice> {
  const suggestions = choices.map(String);
  const type = valueType(either(suggestions), (typed) => choices[suggestions.indexOf(typed)]);
  return { ...type, suggestions };
}

export const onOrOff = oneOf(['on', 'off']);

/** Values separated by commas. Two values must not share any of their `uniqueKeys`. */
export function listOf<Item>(
  item: ValueType<Item>,
  uniqueKeys: (value: Item) => readonly string[] = () => [],
): ValueType<readonly Item[]> {
  return {
    suggestions: item.suggestions ?? [],
    format: (values) => values.map((value) => item.format?.(value) ?? String(value)).join(','),
    parse(typed, label) {
      const values = typed.split(',').map((each) => item.parse(each, label));
      const twice = values.flatMap(uniqueKeys).find((key, index, all) => all.indexOf(key) < index);
      if (twice === undefined) return values;
      throw new HearsayError('INVALID', `${label} names ${twice} twice`);
    },
  };
}

/** The claims of a user, as JSON. */
export const claimsObject: ValueType<Claims> = {
  ...valueType(CLAIMS_FORM, (typed) => {
    const value = jsonIn(typed);
    return areClaims(value) ? value : undefined;
  }),
  format: (claims) => JSON.stringify(claims),
};

/** The name of a replica or front end. */
export const processName = valueType<string>(NAME_FORM, (typed) =>
  isName(typed) ? typed : undefined,
);

/** `HOST:PORT`. Accepts `ws://HOST:PORT` too, and drops the scheme. */
export const address = valueType(ADDRESS_FORM, (typed) => {
  const parsed = parseAddress(typed);
  return parsed === null ? undefined : formatAddress(parsed);
});

/** An `address`, or the URL of a replica behind a reverse proxy. A URL without a port or with a path keeps its scheme. */
export const replicaAddress = valueType(`${ADDRESS_FORM}, or wss://HOST/PATH`, (typed) => {
  const parsed = parseDialled(typed);
  if (parsed === null) return undefined;
  if (parseAddress(typed) !== null) return formatAddress(parsed);
  return `${schemeOf(typed, false)}://${formatAddress(parsed)}${parsed.path}`;
});

/** The URL of an HTTP proxy. The error does not repeat the text, because a mistyped password cannot be found in it. */
export const proxyUrl: ValueType<string> = {
  parse(typed, label) {
    if (/^https?:\/\/[^/?#\\\s]+\/?$/i.test(typed) && URL.canParse(typed)) return typed;
    const form = 'http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, or the same with https';
    throw new HearsayError(
      'INVALID',
      `${label} must be ${form}; percent-encode / ? # in a password`,
    );
  },
};

/** A DNS name, an etcd prefix or a list of addresses. The text is checked and stays as typed. */
export const discoverySource: ValueType<string> = {
  parse(typed, label) {
    readPlace(label, typed);
    return typed;
  },
};
