/** Follows what a store's own updates do with an unsent file. A logout deletes such a file only if its user has removed it (rule P8). */

import type { Cell, FileWrite } from '../offline/stored-rows.js';

export interface FileUses {
  /** How many of the store's updates have named the file, and may have taken effect. Absent if that is unknown. */
  readonly uses?: number | undefined;
  /** The cells in which those updates have left the file. Absent if the reference may also be elsewhere, as in a draft's text. */
  readonly cells?: readonly Cell[] | undefined;
  /** The update that has taken the file out of its last cell. */
  readonly removedBy?: string | undefined;
}

interface SeenUpdate {
  readonly id: string;
  /** Its arguments have the file's hash. */
  readonly namesFile: boolean;
  readonly writes: readonly FileWrite[];
}

export const UNUSED: FileUses = { uses: 0, cells: [], removedBy: undefined };

const overwrites = ({ cell: written }: FileWrite, cell: Cell): boolean =>
  written.every((part, at) => part === cell[at]);

export const touches = (writes: readonly FileWrite[], { cells = [] }: FileUses): boolean =>
  cells.some((cell) => writes.some((write) => overwrites(write, cell)));

/** Release 0.6.0 counted no updates, so a row may name a file without `uses`. */
export function usesAfter(
  { id, namesFile, writes }: SeenUpdate,
  hash: string,
  { uses = 1, cells: before }: FileUses,
): FileUses {
  const attaches = ({ file }: FileWrite): boolean => file?.hash === hash;
  let cells = namesFile && !writes.some(attaches) ? undefined : before;
  for (const write of writes)
    cells &&= [
      ...cells.filter((cell) => !overwrites(write, cell)),
      ...(attaches(write) ? [write.cell] : []),
    ];
  return { uses: uses + Number(namesFile), cells, removedBy: cells?.length === 0 ? id : undefined };
}

/** For a withdrawn or dismissed update that has named or removed the file. The cells before that update are unknown. */
export function usesWithout(namesFile: boolean, { uses }: FileUses): FileUses {
  if (namesFile && uses === 1) return UNUSED;
  return { uses: uses && uses - Number(namesFile), cells: undefined, removedBy: undefined };
}
