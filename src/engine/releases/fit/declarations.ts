/** How a build declares its tables, by their identities. Signatures, the journal and the data keep this form (rule N18). */

import * as z from 'zod';
import type { Database, StateDatabase } from '../../../platform/ports/database.js';
import type { TableDescription } from '../../merged/description.js';
import { defaultAsSql } from '../../merged/stored-layout.js';
import { readNote, writeNote } from '../../sql/schema-notes.js';
import type { ColumnForm } from './compare.js';

const COLUMN_FORM = z.object({
  name: z.string(),
  type: z.string(),
  isNotNull: z.number(),
  fallback: z.string().nullable(),
  keyPosition: z.number(),
  choices: z
    .array(z.union([z.string(), z.number()]))
    .readonly()
    .optional(),
}) as z.ZodType<ColumnForm>;

export const TABLE_FORMS = z.record(z.string(), z.array(COLUMN_FORM).readonly());
export type TableForms = Readonly<z.output<typeof TABLE_FORMS>>;

export const DECLARATIONS = z.object({
  tables: TABLE_FORMS,
  /** The first rename or drop. Converted data may lack their earliest migrations, and their identities then differ. */
  firstMove: z.string().nullable(),
});
export type Declarations = z.output<typeof DECLARATIONS>;

export const formsOf = ({ columns }: TableDescription): ColumnForm[] =>
  columns.map(({ identity, kind, type, isNullable, constantDefault, choices }, at) => ({
    name: identity,
    type,
    isNotNull: Number(!isNullable),
    fallback: defaultAsSql(constantDefault),
    keyPosition: kind === 'key' ? at + 1 : 0,
    ...(choices !== null && { choices }),
  }));

export const formsIn = (tables: TableForms, identity: string): readonly ColumnForm[] | undefined =>
  Object.hasOwn(tables, identity) ? tables[identity] : undefined;

/** Adds the later forms to the earlier ones. A later key replaces the earlier key. */
export function withForms(earlier: TableForms, later: TableForms): TableForms {
  const all = { ...earlier };
  for (const [identity, columns] of Object.entries(later)) {
    const kept = (formsIn(earlier, identity) ?? []).filter(
      ({ name, keyPosition }) => keyPosition === 0 && !columns.some((each) => each.name === name),
    );
    all[identity] = [...columns, ...kept];
  }
  return all;
}

/** Omits the columns that `own` declares, and the tables that have no others. */
export function formsBeyond(all: TableForms, own: TableForms): TableForms {
  const entries = Object.entries(all).flatMap(([identity, columns]) => {
    const declared = formsIn(own, identity);
    if (declared === undefined) return [[identity, columns] as const];
    const hidden = columns.filter(
      ({ name, keyPosition }) => keyPosition === 0 && !declared.some((each) => each.name === name),
    );
    return hidden.length === 0 ? [] : [[identity, hidden] as const];
  });
  return Object.fromEntries(entries);
}

/** The note is part of the state, so it also serves a joiner and a restore. */
const HIDDEN_NOTE = 'hearsay_hidden';

/** Returns how other builds have declared the names that the writer of these data lacked. */
export const hiddenFormsIn = (db: Database): TableForms =>
  (readNote(db, HIDDEN_NOTE) ?? {}) as TableForms;

export function noteHiddenForms(db: StateDatabase, hidden: TableForms): void {
  if (JSON.stringify(hidden) !== JSON.stringify(hiddenFormsIn(db)))
    writeNote(db, HIDDEN_NOTE, hidden);
}
