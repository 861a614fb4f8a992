/** Declares a message, and derives its TypeScript type from the declaration. */

import { type Field, fields, type ValueOf } from './fields.js';
import { OLDEST_PROTOCOL } from './versions.js';

type Role = 'client' | 'frontend' | 'replica' | 'joiner';
export type Direction = `${Role} > ${Role}`;

export interface Declaration<Body = unknown, Directions extends Direction = Direction> {
  /** Identifies the kind on the wire. Never reuse a number. */
  readonly number: number;
  readonly directions: readonly Directions[];
  /** The protocol version that added the message. Older peers do not receive it. */
  readonly since: number;
  /** Makes the codec. The message's `kind` is its key in the table. */
  codec(kind: string): Field<Body>;
}

/** The directions of a request that a front end passes on, and of the reply. */
export const RELAYED_REQUEST = ['client > frontend', 'frontend > replica'] as const;
export const RELAYED_REPLY = ['replica > frontend', 'frontend > client'] as const;

/** Declares a message. Its fields travel in the order of `shape`. */
export function message<Directions extends Direction, Shape extends Record<string, Field<unknown>>>(
  number: number,
  directions: Directions | readonly Directions[],
  shape: Shape,
  { since = OLDEST_PROTOCOL }: { readonly since?: number } = {},
): Declaration<BodyOf<Shape>, Directions> & { readonly shape: Shape } {
  return {
    number,
    directions: typeof directions === 'string' ? [directions] : directions,
    since,
    shape,
    codec: (kind) => fields<Record<string, unknown>>(shape, kind) as Field<BodyOf<Shape>>,
  };
}

/** The keys of `optional` and `since` fields. `anything` admits undefined too, but is required. */
type OptionalKeys<Shape> = {
  [Key in keyof Shape]: unknown extends ValueOf<Shape[Key]>
    ? never
    : undefined extends ValueOf<Shape[Key]>
      ? Key
      : never;
}[keyof Shape];

export type BodyOf<Shape> = {
  [Key in keyof Omit<Shape, OptionalKeys<Shape>>]: ValueOf<Shape[Key]>;
} & {
  [Key in keyof Pick<Shape, OptionalKeys<Shape>>]?: Exclude<ValueOf<Shape[Key]>, undefined>;
};

/** The messages of a table, by kind. */
export type MessagesOf<Table> = {
  [Kind in keyof Table]: Table[Kind] extends Declaration<infer Body>
    ? Readonly<{ kind: Kind } & Body>
    : never;
};

/** The kinds of a table that travel in any of the given directions. */
export type KindsSent<Table extends Record<string, Declaration>, In extends Direction> = {
  [Kind in keyof Table]: Table[Kind]['directions'][number] & In extends never ? never : Kind;
}[keyof Table];
