/** Reports the rows that the conversions of this start have harmed (rule N22). */

import { harmsOfConversions, type TableForms } from '../../../engine/releases/index.js';
import type { ReplicaComponents } from '../components.js';
import type { Finding } from './finding.js';

const NAMED_ROWS = 100;

/** `isLate`: another replica runs this version, so a refusal would only strand this replica. */
export function conversionFindings(
  { database, service }: Pick<ReplicaComponents, 'database' | 'service'>,
  previous: TableForms,
  isLate: boolean,
): Finding[] {
  const harms = [...harmsOfConversions(database, service.version, { forms: previous })];
  const further = harms.splice(NAMED_ROWS).length;
  if (further > 0) harms.push(`the same holds for ${further} further values`);
  return harms.map((harm) => ({
    cause: `NOT CONVERTED: ${harm}`,
    risk: 'queries would show a wrong value',
    remedy: isLate
      ? 'correct it with an update'
      : 'correct it with the earlier build, or handle it in USING or ELSE',
    refuses: !isLate,
  }));
}
