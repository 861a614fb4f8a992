/**
 * The kinds of fields that messages are made of. Each has a schema, which says what may come, and a
 * reader by hand, which is what runs: messages are read by the hundred thousand a second. A property
 * test holds every reader against its schema.
 */

import * as z from 'zod';
import { assert } from '../base/assert.js';
import {
  isMemberId,
  isName,
  isSessionId,
  type MemberId,
  type Name,
  type SessionId,
} from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import { type Ballot, ZERO_BALLOT } from '../timestamp/ballot.js';
import { PHYSICAL_MAX_MS, type Stamp } from '../timestamp/stamp.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { checkArguments } from './arguments.js';
import type { FrameReader, FrameWriter } from './frame.js';
import type { Arguments } from './messages.js';
import { malformed, shown } from './unpack.js';
import { NEWEST_PROTOCOL, OLDEST_PROTOCOL } from './versions.js';

export interface Field<Value> {
  readonly schema: z.ZodType;
  write(value: Value, to: FrameWriter): void;
  /** Throws HearsayError INVALID unless the schema holds. */
  read(from: FrameReader): Value;
  /** Set by `since`. */
  readonly added?: { readonly version: number; readonly fallback: Value | undefined };
}

function wrong(wanted: string, raw: unknown): never {
  throw malformed(`${wanted} is wanted, not ${shown(raw)}`);
}

/** A whole number between two bounds, both included. */
export function whole(least = 0, most: number = Number.MAX_SAFE_INTEGER): Field<number> {
  return {
    schema: z.number().int().min(least).max(most),
    write: (value, to) => to.number(value),
    read: (from) => {
      const raw = from.value();
      return Number.isSafeInteger(raw) && (raw as number) >= least && (raw as number) <= most
        ? (raw as number)
        : wrong(`a whole number from ${least} to ${most}`, raw);
    },
  };
}

/** A text of at most `most` UTF-16 units. */
export function text(most: number = LIMITS.stringLength): Field<string> {
  return {
    // Not `max`, which counts code points.
    schema: z.string().refine((raw) => raw.length <= most),
    write: (value, to) => to.text(value),
    read: (from) => {
      const raw = from.value();
      return typeof raw === 'string' && raw.length <= most
        ? raw
        : wrong(`a text of at most ${most} characters`, raw);
    },
  };
}

function formed<Value extends string>(
  what: string,
  is: (raw: string) => raw is Value,
): Field<Value> {
  return {
    schema: z.string().refine(is),
    write: (value, to) => to.text(value),
    read: (from) => {
      const raw = from.value();
      return typeof raw === 'string' && is(raw) ? raw : wrong(what, raw);
    },
  };
}

export const name: Field<Name> = formed('a name', isName);
export const memberId: Field<MemberId> = formed('a member id', isMemberId);
export const session: Field<SessionId> = formed('a session id', isSessionId);

export function oneOf<const Values extends readonly [string, ...string[]]>(
  values: Values,
): Field<Values[number]> {
  const known: ReadonlySet<unknown> = new Set(values);
  return {
    schema: z.enum(values),
    write: (value, to) => to.text(value),
    read: (from) => {
      const raw = from.value();
      return known.has(raw) ? (raw as Values[number]) : wrong(`one of ${values.join(', ')}`, raw);
    },
  };
}

export const flag: Field<boolean> = {
  schema: z.boolean(),
  write: (value, to) => to.flag(value),
  read: (from) => {
    const raw = from.value();
    return typeof raw === 'boolean' ? raw : wrong('true or false', raw);
  },
};

/** Anything that msgpack can say; whoever uses it checks it. */
export const anything: Field<unknown> = {
  schema: z.unknown(),
  write: (value, to) => to.value(value),
  read: (from) => from.value(),
};

/** A map with text keys: the arguments of an operation, checked further by its service later. */
export const map: Field<Arguments> = {
  schema: z.record(z.string(), z.json()),
  write: (value, to) => to.value(value),
  read: (from) => {
    const raw = from.value();
    checkArguments(raw);
    return raw;
  },
};

export function list<Value>(item: Field<Value>, most: number): Field<readonly Value[]> {
  return {
    schema: z.array(item.schema).max(most),
    write: (values, to) => {
      // The reader would refuse the frame. Lists that outsiders can make longer are cut before they come here.
      assert(values.length <= most, `a list of ${values.length} where ${most} may be sent`);
      to.list(values.length);
      for (const value of values) item.write(value, to);
    },
    read: (from) => {
      const length = from.list(`a list of at most ${most} is wanted`);
      if (length > most) throw malformed(`a list of at most ${most} is wanted, not of ${length}`);
      const values: Value[] = [];
      while (values.length < length) values.push(item.read(from));
      return values;
    },
  };
}

export function nullable<Value>(inner: Field<Value>): Field<Value | null> {
  return {
    schema: inner.schema.nullable(),
    write: (value, to) => (value === null ? to.nil() : inner.write(value, to)),
    read: (from) => (from.nil() ? null : inner.read(from)),
  };
}

/** A field of `fields` that may be absent: nil on the wire. */
export function optional<Value>(inner: Field<Value>): Field<Value> {
  const present = nullable(inner);
  return {
    schema: present.schema,
    write: (value: Value | undefined, to) => present.write(value ?? null, to),
    read: (from) => (present.read(from) ?? undefined) as Value,
  };
}

/** `[physical ms, logical]` */
export const stamp: Field<Stamp> = {
  schema: z.tuple([
    z.number().int().min(0).max(PHYSICAL_MAX_MS),
    z
      .number()
      .int()
      .min(0)
      .max(2 ** 32 - 1),
  ]),
  write: ({ physicalMs, logical }, to) => {
    to.list(2);
    to.number(physicalMs);
    to.number(logical);
  },
  read: (from) => {
    from.fields(2);
    return { physicalMs: PHYSICAL.read(from), logical: LOGICAL.read(from) };
  },
};

const PHYSICAL = whole(0, PHYSICAL_MAX_MS);
const LOGICAL = whole(0, 2 ** 32 - 1);

/** `[n, owner]`; `[0, nil]` is the ballot before all views, and the only one without owner. */
export const ballot: Field<Ballot> = {
  schema: z.union([
    z.tuple([z.literal(0), z.null()]),
    z.tuple([z.number().int().min(1).max(Number.MAX_SAFE_INTEGER), memberId.schema]),
  ]),
  write: ({ n, owner }, to) => {
    to.list(2);
    to.number(n);
    to.value(owner);
  },
  read: (from) => {
    from.fields(2);
    const n = from.value();
    if (n === 0) return from.nil() ? ZERO_BALLOT : wrong('nil', from.value());
    if (!Number.isSafeInteger(n) || (n as number) < 1) return wrong('a ballot', n);
    return { n: n as number, owner: memberId.read(from) };
  },
};

/** The index of a timestamp in the frame's table. */
export const timestamp: Field<VectorTimestamp> = {
  schema: z.number().int().min(0),
  write: (value, to) => to.timestamp(value),
  read: (from) => from.timestampAt(INDEX.read(from)),
};

const INDEX = whole();

/** A field that `version` added to the end of `fields`. It reads as `fallback` if the sender is older. */
export function since<Value>(version: number, field: Field<Value>, fallback?: Value): Field<Value> {
  return { ...field, schema: field.schema.optional(), added: { version, fallback } };
}

/** Several fields in a fixed order, as a list; what most messages are. */
export function fields<Shape extends object>(
  shape: {
    readonly [Key in keyof Shape]-?: Field<Exclude<Shape[Key], undefined>>;
  },
): Field<Shape> {
  const entries = Object.entries(shape) as unknown as [keyof Shape, Field<Shape[keyof Shape]>][];
  const schemas = entries.map(([, field]) => field.schema) as [z.ZodType, ...z.ZodType[]];
  const knownIn = (version: number): typeof entries =>
    entries.filter(([, field]) => (field.added?.version ?? 0) <= version);
  const least = knownIn(OLDEST_PROTOCOL).length;
  return {
    schema: z.tuple(schemas),
    write: (value, to) => {
      const known = to.version === NEWEST_PROTOCOL ? entries : knownIn(to.version);
      to.list(known.length);
      for (const [key, field] of known) field.write(value[key], to);
    },
    read: (from) => {
      let left = from.fieldsBetween(least, entries.length);
      const value: Partial<Shape> = {};
      for (const [key, field] of entries) {
        const read = left-- > 0 ? field.read(from) : field.added?.fallback;
        if (read !== undefined) value[key] = read;
      }
      return value as Shape;
    },
  };
}

/** A map that may grow: unknown keys are ignored. For rare messages; checked by the schema itself. */
export function grown<Schema extends z.ZodType>(schema: Schema): Field<z.output<Schema>> {
  return {
    schema,
    write: (value, to) => to.value(value),
    read: (from) => {
      const parsed = schema.safeParse(from.value());
      if (parsed.success) return parsed.data;
      const issue = parsed.error.issues[0];
      throw malformed(`${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'wrong'}`);
    },
  };
}
