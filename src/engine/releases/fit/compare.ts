/** Compares two forms of one table. Migrations, rollbacks and the review of a start all judge by this comparison. */

import type { SqlValue } from '../../../platform/ports/database.js';
import type { StoredColumn } from '../../sql/statement-effects.js';

/** A column as SQLite or a declaration describes it. Only a declaration can list the allowed values. */
export interface ColumnForm extends StoredColumn {
  readonly choices?: readonly SqlValue[] | undefined;
}

export type ColumnChange =
  | { readonly kind: 'missing'; readonly before: ColumnForm; readonly after?: undefined }
  | { readonly kind: 'added'; readonly before?: undefined; readonly after: ColumnForm }
  | {
      readonly kind: keyof typeof DIFFERS;
      readonly before: ColumnForm;
      readonly after: ColumnForm;
    };

const DIFFERS = {
  key: (before, after) => before.keyPosition !== after.keyPosition,
  type: (before, after) => before.type !== after.type,
  default: (before, after) => before.fallback !== after.fallback,
  required: (before, after) => before.isNotNull < after.isNotNull,
  optional: (before, after) => before.isNotNull > after.isNotNull,
  narrowed: (before, { choices }) =>
    choices !== undefined && before.choices?.every((value) => choices.includes(value)) !== true,
} satisfies Record<string, (before: ColumnForm, after: ColumnForm) => boolean>;

const KINDS = Object.keys(DIFFERS) as (keyof typeof DIFFERS)[];

/** Lists the missing columns first, and then the other changes in the order of the later columns. */
export function changesOf(
  earlier: readonly ColumnForm[],
  later: readonly ColumnForm[],
): ColumnChange[] {
  const missing = earlier.filter(({ name }) => !later.some((column) => column.name === name));
  return [
    ...missing.map((before): ColumnChange => ({ kind: 'missing', before })),
    ...later.flatMap((after): ColumnChange[] => {
      const before = earlier.find(({ name }) => name === after.name);
      if (before === undefined) return [{ kind: 'added', after }];
      return KINDS.filter((kind) => DIFFERS[kind](before, after)).map((kind) => ({
        kind,
        before,
        after,
      }));
    }),
  ];
}
