/** Finds what the next version of a service must change, now that its data are converted. */

import { listed } from '../../base/text/phrases.js';
import { isMerged } from '../../engine/releases/index.js';
import { catalogOf, quoted, RESERVED_PREFIX, schemaFaultsOf } from '../../engine/sql/index.js';
import type { Database } from '../../platform/ports/database.js';
import type { OldService } from './old-service.js';

const CORRECT =
  'queries would miss numbers that are stored as text such as 5012345678900.0, so correct those';

/**
 * Returns an UPDATE for each column that holds a whole number as the text of a REAL, such as `5012345678900.0`. Edition 1 has
 * stored large parameters so, and today's queries would miss them.
 */
export function correctionsIn(db: Database): string[] {
  return [...catalogOf(db).values()]
    .filter((table) => !isMerged(table) && !RESERVED_PREFIX.test(table.name))
    .flatMap((table) =>
      table.columns.flatMap(({ name }) => {
        const [column, real] = [quoted(name), `CAST(${quoted(name)} AS REAL)`];
        const whole = `CAST(${real} AS INTEGER)`;
        const where = `WHERE typeof(${column}) = 'text' AND ${column} = CAST(${real} AS TEXT) AND ${real} = ${whole} AND abs(${real}) BETWEEN ${2 ** 31} AND ${2 ** 53}`;
        return db.get(`SELECT 1 FROM ${quoted(table.name)} ${where}`) === undefined
          ? []
          : `UPDATE ${quoted(table.name)} SET ${column} = CAST(${whole} AS TEXT) ${where};`;
      }),
    );
}

/** For `restore`, whose backup may be older than the service. */
export const afterRestore = (corrections: readonly string[]): string[] => [
  '  these data were written under other rules, and are converted: start them with a later version of the service',
  ...(corrections.length === 0 ? [] : [`  ${CORRECT}, unless a migration does so already:`]),
  ...corrections.map((sql) => `    ${sql}`),
];

export function nextSteps(
  { definition: { name, version, schema = {} }, usingSql }: OldService,
  corrections: readonly string[],
): string[] {
  const next = version + 1;
  const seen = usingSql.size === 0 ? '' : `; the logs show that of ${listed([...usingSql].sort())}`;
  const steps = [
    `remove any \`edition\`, and set \`version: ${next}\``,
    corrections.length === 0
      ? `add \`${next}: ''\` to \`migrations\``
      : `${CORRECT} in migration ${next}:`,
    ...corrections,
    ...schemaFaultsOf(name, schema).map((fault) => `${fault}; do that in migration ${next}`),
    ...(schema.causal === undefined && seen === ''
      ? []
      : [`add \`logs: 'call'\` to each causal update that uses SQL${seen}`]),
    'follow the further steps in docs/reference/upgrades.md',
  ];
  return [
    `Before you start ${name} again:`,
    ...steps.map((step) => (corrections.includes(step) ? `    ${step}` : `- ${step}`)),
  ];
}
