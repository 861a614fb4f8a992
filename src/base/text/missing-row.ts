/** The refusal of an update that edits a missing row (rule N9). It names no key, which may come from data that the caller must not read. */

const CERTAIN = 'was removed or never created; create the row, then retry';

export const missingRowText = (table: string): string =>
  `the update edits a row of ${table} that ${CERTAIN}`;

/** Corrects that text for a replica that has answered without a quorum read. */
export const asPerhapsLate = (text: string, replica: string): string =>
  text.replace(
    CERTAIN,
    `has not reached ${replica} yet, or was removed or never created; ${replica} has decided alone, so retry once it has the other replicas' updates, or create the row`,
  );
