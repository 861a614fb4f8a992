/** Records a `put` so that it keeps the columns which only other builds have (rule N24). */

import type { MergedWrite } from '../merged/write.js';

/** In the tables with these identities, a put becomes an ensure and a patch. Those cost more, and every release can replay them. */
export function keepingOtherColumns(
  writes: readonly MergedWrite[],
  widerTables: readonly string[] = [],
): readonly MergedWrite[] {
  if (widerTables.length === 0) return writes;
  return writes.flatMap((write): MergedWrite[] => {
    const { table, key } = write;
    if (write.method !== 'put' || !widerTables.includes(table.description.identity)) return [write];
    const changes = table.columns.map(({ name }, at) => [name, write.values[at] ?? null] as const);
    const ensure: MergedWrite = { ...write, method: 'ensure' };
    return changes.length === 0 ? [ensure] : [ensure, { method: 'patch', table, key, changes }];
  });
}
