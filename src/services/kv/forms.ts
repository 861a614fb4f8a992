/**
 * Validates kv's keys, values and amounts. Values are stored as JSON with sorted keys, so equal values give equal
 * states.
 */

import { z } from 'zod';
import { isPlainObject } from '../../base/any-realm.js';
import { UTF8_BYTES_MAX } from '../../base/bytes.js';
import type { Json } from '../../engine/contract/contract.js';
import { declarePlain } from '../../engine/contract/index.js';

const VALUE_BYTES = 64 * 1024;

/** Far above what people nest, far below what a recursive function can take. */
const DEPTH_MAX = 64;

/** The longest JSON escape of a UTF-16 unit, as in `\u0000`. */
const JSON_BYTES_MAX = 6;

const encoder = new TextEncoder();

/** Whether `text` fits into `bytes` bytes of UTF-8. Short text is not encoded. */
function fitsUtf8(text: string, bytes: number): boolean {
  return text.length * UTF8_BYTES_MAX <= bytes || encoder.encode(text).length <= bytes;
}

/** Describes why a value is invalid, or returns undefined. */
function problemOf(value: unknown): string | undefined {
  const problem = problemAt(value, 0);
  if (problem !== undefined) return problem;
  if (typeof value === 'string' && value.length * JSON_BYTES_MAX + 2 <= VALUE_BYTES) {
    return undefined;
  }
  return fitsUtf8(jsonOf(value as Json), VALUE_BYTES)
    ? undefined
    : `must be at most ${VALUE_BYTES} bytes as JSON`;
}

/** Returns canonical JSON: sorted keys, no spaces. The value must be valid. */
export function jsonOf(value: Json): string {
  return JSON.stringify(withSortedKeys(value));
}

export const parseJson = (text: string): Json => JSON.parse(text) as Json;

function problemAt(value: unknown, depth: number): string | undefined {
  switch (typeof value) {
    case 'boolean':
      return undefined;
    case 'string':
      return value.isWellFormed() ? undefined : 'holds half a character (a lone surrogate)';
    case 'number':
      return Number.isFinite(value) ? undefined : `must be JSON, which has no ${value}`;
    case 'object':
      return value === null ? undefined : problemInside(value, depth + 1);
    default:
      return 'must be a string, number, boolean, null, array or object';
  }
}

function problemInside(value: object, depth: number): string | undefined {
  if (depth > DEPTH_MAX) return `is nested deeper than ${DEPTH_MAX} levels`;
  if (!Array.isArray(value)) {
    if (!isPlainObject(value)) {
      return 'must be plain JSON: arrays and objects, and nothing else inside';
    }
    for (const key of Object.keys(value)) {
      // Copying such an object key by key would change the copy's prototype.
      if (key === '__proto__')
        return 'holds an object with the key "__proto__", which is not allowed';
      if (!key.isWellFormed()) return 'holds half a character (a lone surrogate)';
    }
  }
  for (const item of Object.values(value)) {
    const problem = problemAt(item, depth);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function withSortedKeys(value: Json): Json {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(withSortedKeys);
  const sorted: Record<string, Json> = {};
  for (const key of Object.keys(value).sort()) {
    const item = value[key];
    if (item !== undefined) sorted[key] = withSortedKeys(item);
  }
  return sorted;
}

const KEY_BYTES = 512;

const KEY_FORM = `1 to ${KEY_BYTES} bytes of text`;

/** Keys order by their bytes in UTF-8, which is how SQLite compares text. */
const isKey = (text: string): boolean => text.isWellFormed() && fitsUtf8(text, KEY_BYTES);

export const KEY = declarePlain(z.string().min(1).refine(isKey).describe(KEY_FORM));
export const PREFIX = z
  .string()
  .refine(isKey)
  .meta({ description: `up to ${KEY_BYTES} bytes of text`, title: 'how the keys begin' });
/** What is added to a counter. */
export const CHANGE = z.int().meta({ description: 'a whole number', title: 'may be negative' });

/** How much there is of something, or is taken. */
export const AMOUNT = z.int().min(0).describe('a whole number from 0');

const VALUE_FORM = 'any JSON of up to 64 KiB';

/** The transform comes last: it would hide the description. */
const asJson = (value: unknown): Json => value as Json;

const CHECKED = z.unknown().superRefine((value, context) => {
  if (value === undefined) context.addIssue({ code: 'custom' });
  else {
    const message = problemOf(value);
    if (message !== undefined) context.addIssue({ code: 'custom', message });
  }
});

export const VALUE = declarePlain(CHECKED.describe(VALUE_FORM).transform(asJson));

export const EXPECTED = declarePlain(
  CHECKED.meta({ description: VALUE_FORM, title: 'null: the key has no value' }).transform(asJson),
);
