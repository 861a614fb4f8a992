/** The ways in which SQLite holds a value that it has no type for. */

import type { z } from 'zod';
import { referredBy } from '../contract/schema-parts.js';

type JsonShape = z.core.JSONSchema.JSONSchema;

export type Form = Kind & {
  /** An INTEGER or TEXT `sql-column` may hold a flag or JSON. An `opaque` value is declared by code, which names no type. */
  readonly source?: 'constant' | 'sql-column' | 'opaque';
};

type Kind =
  | { readonly kind: 'boolean' | 'number' | 'text' }
  /** A constant or raw SQL, which may be written in the form of another alternative, such as `'[]'`. */
  | { readonly kind: 'unknown'; readonly constant?: string }
  /** An array or object as JSON text. The references in `shape` point into `root`. */
  | { readonly kind: 'json'; readonly shape: JsonShape; readonly root: JsonShape }
  /** One row or a list of rows as JSON text, whose columns are encoded in turn. */
  | { readonly kind: 'rows'; readonly columns: Columns }
  /** Any value as JSON text, from `->` or a JSON column. `part` is what `->>` would give, and a part of rows is still encoded so. */
  | {
      readonly kind: 'extracted';
      readonly part: Encoding;
      readonly isOfRows: boolean;
      readonly isPath?: true;
    };

/** The forms of an expression's alternatives, in their order. NULL has no form. */
export type Encoding = readonly Form[];

export type Columns = readonly (readonly [name: string, encoding: Encoding])[];

/** The columns of tables, by the table's name in lower case. */
export type TableColumns = ReadonlyMap<string, Columns>;

export const BOOLEAN: Encoding = [{ kind: 'boolean' }];
export const NUMBER: Encoding = [{ kind: 'number' }];
export const TEXT: Encoding = [{ kind: 'text' }];
export const UNKNOWN: Encoding = [{ kind: 'unknown' }];
export const ANY_JSON: Encoding = [{ kind: 'json', shape: {}, root: {} }];

export const withSource = (encoding: Encoding, source: NonNullable<Form['source']>): Encoding =>
  encoding.map((form) => ({ ...form, source }));

/** Marks the JSON Schema of `z.custom` and of a transform. Otherwise it would equal that of `z.unknown`. */
export const OPAQUE_MARK = 'x-opaque';

export const isOpaque = ({ source }: Form): boolean => source === 'opaque';

const SCALARS: Readonly<Record<string, Encoding>> = {
  boolean: BOOLEAN,
  integer: NUMBER,
  number: NUMBER,
  string: TEXT,
  null: [],
};

export const hasKind = (encoding: Encoding, kind: Form['kind']): boolean =>
  encoding.some((form) => form.kind === kind);

export const isJsonText = ({ kind }: Form): boolean =>
  kind === 'json' || kind === 'rows' || kind === 'extracted';

export const isEncoded = (form: Form): boolean => form.kind === 'boolean' || isJsonText(form);

export const needsDecoding = (form: Form): boolean => isEncoded(form) || isOpaque(form);

/** Names two types of an encoding that SQLite stores alike, if there are any. */
export function mixtureIn(encoding: Encoding): string | undefined {
  if (hasKind(encoding, 'boolean') && hasKind(encoding, 'number')) return 'booleans and numbers';
  return hasKind(encoding, 'text') && encoding.some(isJsonText) ? 'JSON and text' : undefined;
}

/** Whether the alternatives of this kind are SQL columns beside a boolean or JSON value. Logged calls have decoded those alike. */
export const isStoredForm = (encoding: Encoding, kind: 'number' | 'text'): boolean =>
  encoding.every((form) => form.kind !== kind || form.source === 'sql-column') &&
  encoding.some(
    (form) =>
      form.source !== 'constant' && (kind === 'text' ? isJsonText(form) : form.kind === 'boolean'),
  );

/** Follows SQLite's rules of affinity (https://sqlite.org/datatype3.html). */
export function encodingOfType(type: string): Encoding {
  if (/int|real|floa|doub|numeric|decimal/i.test(type)) return NUMBER;
  if (/char|clob|text/i.test(type)) return TEXT;
  return /blob|bool|json/i.test(type) ? UNKNOWN : [...NUMBER, ...TEXT];
}

/** Returns the encoding of a value of this JSON Schema. `seen` ends a circle of references. */
export function encodingOfShape(
  shape: JsonShape,
  root = shape,
  seen = new Set<JsonShape>(),
): Encoding {
  if (seen.has(shape)) return [];
  seen.add(shape);
  const { $ref, anyOf, oneOf, allOf, type, enum: values } = shape;
  const others = $ref === undefined ? (anyOf ?? oneOf ?? allOf) : [referredBy($ref, root)];
  if (others !== undefined && type === undefined)
    return others.flatMap((other) => encodingOfShape(other, root, seen));
  const types = type ?? values?.map((value) => (value === null ? 'null' : typeof value));
  if (types === undefined) return OPAQUE_MARK in shape ? withSource(UNKNOWN, 'opaque') : UNKNOWN;
  return [types]
    .flat()
    .flatMap((name): Encoding => SCALARS[name] ?? [{ kind: 'json', shape, root }]);
}

/** Returns the encoding of what `->>` extracts from JSON by a key or an index. */
export const encodingOfPart = (whole: Encoding, step: string): Encoding =>
  whole.flatMap((form) => {
    if (form.kind === 'extracted') return encodingOfPart(form.part, step);
    if (form.kind === 'rows') return form.columns.find(([name]) => name === step)?.[1] ?? [form];
    if (form.kind !== 'json') return isOpaque(form) ? [form] : UNKNOWN;
    return partsOf(form.shape, step).flatMap((part) => {
      if (part === false) return [];
      return typeof part === 'object' ? encodingOfShape(part, form.root) : UNKNOWN;
    });
  });

function partsOf(shape: JsonShape, step: string): (JsonShape | boolean | undefined)[] {
  const { properties = {}, patternProperties = {}, prefixItems = [], items } = shape;
  if (shape.type === 'array') {
    // An index such as `#-1` counts from the end.
    const item = /^\d+$/.test(step) ? (prefixItems[Number(step)] ?? items) : undefined;
    return (item === undefined ? [...prefixItems, items] : [item]).flat();
  }
  if (Object.hasOwn(properties, step)) return [properties[step]];
  const matched = Object.entries(patternProperties).find(([key]) => new RegExp(key).test(step));
  return [matched?.[1] ?? shape.additionalProperties];
}

/** Returns the columns of the nested rows of all alternatives. */
export function nestedColumnsOf(encoding: Encoding): Columns {
  const lists = encoding.flatMap((form) => (form.kind === 'rows' ? [form.columns] : []));
  if (lists.length <= 1) return lists[0] ?? [];
  const merged = new Map<string, Encoding>();
  for (const [name, forms] of lists.flat())
    merged.set(name, [...(merged.get(name) ?? []), ...forms]);
  return [...merged];
}
