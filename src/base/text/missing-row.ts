/** The refusal of an update that edits a missing row, or refers to one (rules N9, N20). It names no key, which may come from data that the caller must not read. */

const CERTAIN = 'was removed or never created; create the row, then retry';

export const missingRowText = (table: string): string =>
  `the update edits a row of ${table} that ${CERTAIN}`;

export const missingParentText = (
  child: string,
  columns: readonly string[],
  parent: string,
): string => `${child} (${columns.join(', ')}) refers to a row of ${parent} that ${CERTAIN}`;

/** Corrects such a text for a replica that has decided without a quorum read. */
export const asPerhapsLate = (text: string, replica: string): string =>
  text.replace(
    CERTAIN,
    `has not reached ${replica} yet, or was removed or never created; ${replica} has decided alone, so retry once it has the other replicas' updates, or create the row`,
  );
