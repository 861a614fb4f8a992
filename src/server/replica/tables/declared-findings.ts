/** Compares this build's tables with the declarations under which the rows may have been written (rule N18). */

import { digestOf } from '../../../base/digest.js';
import {
  type DeclaredTables,
  formsIn,
  type Misfit,
  rowsNamed,
  sharedDefaultIn,
  type TableForms,
} from '../../../engine/releases/index.js';
import type { Database } from '../../../platform/ports/database.js';
import type { Finding } from './finding.js';

/** The tables of one other build, and a name for that build. */
export interface OtherBuild {
  readonly title: string;
  readonly tables: TableForms;
}

export interface DeclaredReview {
  readonly declared: DeclaredTables;
  readonly database: Database;
  /** The tables at this replica's previous start. Null for new data, and for data of release 0.7.0 or earlier. */
  readonly previous: TableForms | null;
  /** The names that only undone releases, or the later builds of peers, have declared. */
  readonly hidden: TableForms;
  readonly peers: readonly OtherBuild[];
  /** The marks of all declarations that this replica has run. */
  readonly ran: readonly string[];
}

const markOf = (table: string, part: unknown): string =>
  digestOf(JSON.stringify([table, part])).slice(0, 12);

/** Returns a mark for each column and each `unique` list. */
export const marksOf = ({ declarations, descriptions }: DeclaredTables): string[] =>
  descriptions.flatMap(({ identity, unique }) =>
    [...(formsIn(declarations.tables, identity) ?? []), ...unique].map((part) =>
      markOf(identity, part),
    ),
  );

export function declaredFindings(review: DeclaredReview): Finding[] {
  const { declared, previous, hidden, peers } = review;
  const findings = new Map<string, Finding>();
  const add = (title: string, misfits: readonly Misfit[], source: Source): void => {
    for (const misfit of misfits) {
      const place = `${misfit.table.identity} ${misfit.own.name} ${misfit.kind}`;
      const finding = findings.has(place) ? null : findingOf(review, title, misfit, source);
      if (finding !== null) findings.set(place, finding);
    }
  };
  add('the previous build', declared.misfitsWith(previous ?? {}), 'previous');
  for (const { title, tables } of peers) add(title, declared.misfitsWith(tables), 'peer');
  add('another release', declared.misfitsWith(hidden), 'hidden');
  add('an earlier build', unknownMisfits(review), 'unknown');
  return [...findings.values()];
}

/** Returns the listed values to check in the columns that the previous start did not declare. One scan clears a whole table. */
function unknownMisfits({ declared, database, previous }: DeclaredReview): Misfit[] {
  const unknown = declared.possibleMisfits.filter(
    ({ table, own }) =>
      !formsIn(previous ?? {}, table.identity)?.some(({ name }) => name === own.name),
  );
  return declared.descriptions.flatMap((table) => {
    const misfits = unknown.filter((misfit) => misfit.table === table);
    const any = misfits.map(({ condition }) => `(${condition})`).join(' OR ');
    return misfits.length > 0 && rowsNamed(database, table, any) !== null ? misfits : [];
  });
}

type Source = 'previous' | 'peer' | 'hidden' | 'unknown';

function findingOf(
  { database, peers, previous, ran }: DeclaredReview,
  title: string,
  misfit: Misfit,
  source: Source,
): Finding | null {
  const { kind, table, own, words } = misfit;
  const isAmong = (tables: TableForms): boolean =>
    formsIn(tables, table.identity)?.some(
      (form) => JSON.stringify(form) === JSON.stringify(own),
    ) === true;
  // The start that brought this column has read its rows. `status` shows a peer that still differs.
  if (isAmong(previous ?? {})) return null;
  const rows = rowsNamed(database, table, misfit.condition);
  if (rows === null && source !== 'previous') return null;
  const isRunning =
    ran.includes(markOf(table.identity, own)) || peers.some(({ tables }) => isAmong(tables));
  // A release that no replica runs any more may have written no row with its default.
  // No migration has changed its keys or types, so other ones have another meaning.
  const isCertain =
    source === 'hidden'
      ? kind === 'key' || kind === 'type' || (misfit.isCertain && kind !== 'default')
      : misfit.isCertain;
  return {
    cause: `CHANGED COLUMN: ${title} ${words}`,
    risk: `this build may misread ${rows ?? 'the rows that other builds still write'}`,
    remedy: misfit.remedy,
    refuses: isCertain && !isRunning && previous !== null,
  };
}

/** Returns a warning for each new `unique` list that refuses ordinary rows. */
export const sharedDefaults = ({ declared, database, previous, ran }: DeclaredReview): string[] =>
  declared.descriptions.flatMap((table) =>
    table.unique
      .filter((list) => !ran.includes(markOf(table.identity, list)))
      .flatMap((list) => sharedDefaultIn(database, table, list, previous !== null) ?? []),
  );
