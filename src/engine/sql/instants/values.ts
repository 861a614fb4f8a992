/** What the rewrite knows of the values of a column or an expression. */

export interface Datetime {
  /** The texts that may occur beside times. Null: any value may. */
  readonly otherTexts: readonly string[] | null;
}

/** Where a zod schema declares datetimes. */
export interface DatetimeShape extends Pick<ValueType, 'datetime' | 'isStoredSpelling'> {
  /** Returns the shape of a field or an item, or null if no datetime is in there. The step null stands for any part. */
  partAt(step: string | null): DatetimeShape | null;
}

export interface ValueType {
  /** Null unless a declared datetime can be among the values. */
  readonly datetime: Datetime | null;
  /** The collation INSTANT orders all values rightly. */
  readonly isStoredSpelling: boolean;
  /** The datetimes inside the values, which are JSON. */
  readonly json: DatetimeShape | null;
  /** The collation of a column, which counts unless the statement names one. */
  readonly implicitCollation: string | null;
}

export const PLAIN: ValueType = {
  datetime: null,
  isStoredSpelling: false,
  json: null,
  implicitCollation: null,
};

/** A part of JSON at a path that only the running statement knows. */
export const ANY_PART: DatetimeShape = {
  datetime: { otherTexts: null },
  isStoredSpelling: true,
  partAt: () => ANY_PART,
};

export const typeOfShape = (shape: DatetimeShape | null | undefined): ValueType =>
  shape
    ? { ...PLAIN, datetime: shape.datetime, isStoredSpelling: shape.isStoredSpelling, json: shape }
    : PLAIN;

/** Returns the type of a value that has one of these types. */
export function unionOf(types: readonly ValueType[]): ValueType {
  const texts = types.flatMap(({ datetime }) => (datetime === null ? [] : [datetime.otherTexts]));
  const otherTexts = texts.includes(null) ? null : [...new Set(texts.flatMap((all) => all ?? []))];
  return {
    datetime: texts.length === 0 ? null : { otherTexts },
    isStoredSpelling: types.every(({ isStoredSpelling }) => isStoredSpelling),
    json: types.find(({ json }) => json !== null)?.json ?? null,
    implicitCollation: null,
  };
}

export type Constant = { readonly parameter: number } | { readonly literal: string | number };

/** An expression in a statement. */
export interface Value {
  readonly type: ValueType;
  /** Puts text around the expression, outside all earlier additions. */
  readonly enclose: (before: string, after: string) => void;
  /** A COLLATE after the expression would apply only to its last operand. */
  readonly needsParentheses?: boolean;
  /** Present if the expression is a column. */
  readonly columnName?: string | undefined;
  /** Present in a row value, such as `(at, id)`. */
  readonly row?: readonly Value[];
  readonly isSubqueryRow?: boolean;
  readonly isNull?: boolean;
  /** The parameters and literals that the expression returns unchanged. */
  readonly constants?: readonly Constant[];
  /** The first COLLATE that the author wrote inside the expression. */
  readonly explicitCollation?: string | undefined;
  /** The author wrote COLLATE after the whole expression. */
  readonly isCollated?: boolean;
  /** The rewrite has put a COLLATE inside. SQLite would apply that to each comparison of the whole expression too. */
  hasMark?: boolean;
}

export interface Column {
  readonly name: string;
  readonly type: ValueType;
}

/** Follows a path of `->`, `->>` or a JSON function. */
export function shapeAt(shape: DatetimeShape | null, path: Value): DatetimeShape | null {
  if (shape === null) return null;
  const [constant, other] = path.constants ?? [];
  if (constant === undefined || other !== undefined || !('literal' in constant)) return ANY_PART;
  return stepsOf(constant.literal).reduce<DatetimeShape | null>(
    (outer, step) => outer?.partAt(step) ?? null,
    shape,
  );
}

/** A position from the end may be any item. */
function stepsOf(path: string | number): (string | null)[] {
  if (typeof path === 'number') return [String(path)];
  if (!/^[$[]/.test(path)) return [path];
  return Array.from(
    path.matchAll(/\."([^"]*)"|\.([^.[]+)|\[(\d+)\]|\[[^\]]*\]/g),
    ([, quotedField, field, position]) => quotedField ?? field ?? position ?? null,
  );
}
