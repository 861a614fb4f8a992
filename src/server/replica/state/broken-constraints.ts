/**
 * Finds duplicates and orphans, for `status` (rules N11, N20). Rows from before a constraint, and late causal updates, have
 * passed no check.
 */

import { orphansSqlOf } from '../../../engine/merged/index.js';
import type { DuplicatesReport, OrphansReport } from '../../../wire/status.js';
import { type SearchContext, SlicedSearch } from './sliced-search.js';

export function duplicateSearch(context: SearchContext): SlicedSearch<DuplicatesReport> {
  const { service } = context;
  const subjects = service.engine.service.recording.unique.map((list) => ({
    count: () => service.countDuplicates(list),
    reportOf: (values: number) => ({ ...list, values }),
  }));
  return new SlicedSearch(context, subjects);
}

export function orphanSearch(context: SearchContext): SlicedSearch<OrphansReport> {
  const { service } = context;
  const subjects = service.engine.service.recording.references.map((reference) => ({
    count: () => service.countOrphans(reference),
    reportOf: (rows: number) => ({
      table: reference.child.name,
      parent: reference.parent.name,
      rows,
      sql: orphansSqlOf(reference),
    }),
  }));
  return new SlicedSearch(context, subjects);
}
