/** Generates the reference's tables of commands, flags, limits, metrics and error codes from their declarations. */

import { LAB_COMMANDS } from '../../lab/commands/index.js';
import { ERROR_CODES } from '../../src/base/errors.js';
import { LIMITS } from '../../src/base/limits.js';
import { rowOf } from '../../src/platform/flags/help.js';
import { syntaxOf } from '../../src/platform/flags/options.js';
import { FRONTEND_METRICS } from '../../src/server/frontend/metrics.js';
import type { Metric } from '../../src/server/metrics/metric.js';
import { REPLICA_METRICS } from '../../src/server/replica/metrics.js';
import { loadAll } from '../../src/tools/cli/command.js';
import { shownTableOf } from '../../src/tools/cli/help.js';
import { COMMANDS } from '../../src/tools/commands/index.js';
import { read } from './pages.js';

const START = '<!-- "npm run docs" generates this part from the code. -->';
const END = '<!-- End of the generated part. -->';

const commands = await loadAll({ ...COMMANDS, ...LAB_COMMANDS });

type Cells = readonly string[];

function table(header: Cells, rows: readonly Cells[]): string {
  return [header, header.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replace(/[|$]/g, '\\$&')).join(' | ')} |`)
    .join('\n');
}

function commandRows(): Cells[] {
  return commands.map(([name, command]) => {
    const words = syntaxOf(shownTableOf(command))
      .filter(({ kind }) => kind !== 'flag')
      .map((word) => (word.isRequired ? word.name : `[${word.name}]`));
    return [`\`${[name, ...words].join(' ')}\``, command.about];
  });
}

/** Returns the usage and the meaning of each flag, with its command. */
export const flagsOfCommands = () =>
  commands.flatMap(([name, command]) =>
    syntaxOf(shownTableOf(command))
      .filter(({ kind }) => kind === 'flag')
      .map((flag) => [...rowOf(flag), name] as const),
  );

const SERVERS = ['serve', 'replica', 'frontend'];

/** Servers share a row if they describe a flag in the same words. */
function serverFlagTables(): string[] {
  const flags = flagsOfCommands().filter(([, , name]) => SERVERS.includes(name));
  const rows = [...Map.groupBy(flags, ([usage, about]) => `${usage} ${about}`).values()]
    .map((same) => ({
      cells: [`\`${same[0]?.[0]}\``, same[0]?.[1] ?? ''] as const,
      servers: same.map(([, , name]) => `\`${name}\``),
    }))
    .sort((one, other) => one.cells[0].localeCompare(other.cells[0], 'en'))
    .sort((one, other) => other.servers.length - one.servers.length);
  return [...Map.groupBy(rows, ({ servers }) => servers.join(', '))].map(([servers, some]) =>
    table(
      [`Flag of ${servers}`, 'Meaning'],
      some.map(({ cells }) => cells),
    ),
  );
}

/** A doc comment, and the properties up to the next one. */
interface Documented<Value> {
  /** The last `//` comment above. */
  readonly group: string;
  readonly comment: string;
  readonly entries: [name: string, value: Value][];
}

/** Reads the doc comments of an object's properties from its source, because comments do not exist at run time. */
function documented<Value>(file: string, object: Record<string, Value>): Documented<Value>[] {
  const [literal = ''] = /^export const \w+ = {$.*?^}/ms.exec(read(file)) ?? [];
  const tokens = literal.matchAll(/^ {2}(?:\/\/ ([^\n]*)|\/\*\*(.*?)\*\/|(\w+):)/gms);
  const found: Documented<Value>[] = [];
  let group = '';
  for (const [, heading, comment, name = ''] of tokens) {
    if (heading !== undefined) group = heading;
    else if (comment === undefined) found.at(-1)?.entries.push([name, object[name] as Value]);
    else found.push({ group, comment: comment.replace(/\s+(?:\* )?/g, ' ').trim(), entries: [] });
  }
  const names = found.flatMap(({ entries }) => entries.map(([name]) => name));
  if (names.join() !== Object.keys(object).join()) throw new Error(`cannot read all of ${file}`);
  return found;
}

type Units = readonly (readonly [size: number, unit: string])[];

const BYTES: Units = [
  [2 ** 30, 'GiB'],
  [2 ** 20, 'MiB'],
  [2 ** 10, 'KiB'],
  [1, 'bytes'],
];
const TIMES: Units = [
  [86_400_000, 'days'],
  [1000, 's'],
  [1, 'ms'],
];

/** Returns a limit in the largest unit that divides it. */
function amountOf([name, value]: readonly [string, number]): string {
  const units = name.includes('Bytes') ? BYTES : name.endsWith('Ms') ? TIMES : [];
  const [size, unit] = units.find(([each]) => value % each === 0) ?? [1, ''];
  return `${(value / size).toLocaleString('en')} ${unit}`.trim();
}

function limitSections(): string[] {
  const limits = documented<number>('src/base/limits.ts', LIMITS).filter(
    ({ group }) => !group.startsWith('Internal'),
  );
  return [...new Set(limits.map(({ group }) => group))].flatMap((heading) => {
    const rows = limits
      .filter(({ group }) => group === heading)
      .map(({ comment, entries }) => {
        const [meaning = '', beyond = ''] = comment.split(' Beyond: ');
        const names = entries.map(([name]) => `\`${name}\``).join(', ');
        return [names, entries.map(amountOf).join('; '), meaning, beyond.replace(/\.$/, '')];
      });
    return [`### ${heading}`, table(['Limit', 'Value', 'Applies to', 'Beyond the limit'], rows)];
  });
}

const yesOrNo = (isTrue: boolean): string => (isTrue ? 'yes' : 'no');

function errorRows(): Cells[] {
  const codes = documented<(typeof ERROR_CODES)[keyof typeof ERROR_CODES]>(
    'src/base/errors.ts',
    ERROR_CODES,
  );
  return codes.flatMap(({ comment, entries }) =>
    entries.map(([code, { definite, retriable, exitStatus }]) => [
      code,
      ...comment.split(' Remedy: '),
      yesOrNo(definite),
      yesOrNo(retriable),
      `${exitStatus}`,
    ]),
  );
}

const metricRows = (metrics: readonly Metric<never>[]): Cells[] =>
  metrics.map(({ name, type, labels, help }) => [`\`${name}\``, type, labels.join(', '), help]);

function metricSections(): string[] {
  const [frontends, replicas] = [metricRows(FRONTEND_METRICS), metricRows(REPLICA_METRICS)];
  const isIn = (rows: readonly Cells[], row: Cells): boolean =>
    rows.some((other) => other.join() === row.join());
  return Object.entries({
    'Front ends': frontends.filter((row) => !isIn(replicas, row)),
    'All processes': frontends.filter((row) => isIn(replicas, row)),
    Replicas: replicas.filter((row) => !isIn(frontends, row)),
  }).flatMap(([heading, rows]) => [
    `## ${heading}`,
    table(['Name', 'Type', 'Labels', 'Meaning'], rows),
  ]);
}

/** Returns the up-to-date text of each page that has a generated part. */
export function currentPages(): [page: string, text: string][] {
  return Object.entries({
    'docs/reference/cli.md': [
      '## Commands',
      table(['Command', 'What it does'], commandRows()),
      '## Flags of the servers',
      'For the flags of any other command, run `hearsay help COMMAND`.',
      ...serverFlagTables(),
    ],
    'docs/reference/limits.md': limitSections(),
    'docs/reference/metrics.md': metricSections(),
    'docs/reference/errors.md': [
      table(['Code', 'Cause', 'Remedy', 'Definite', 'Retriable', 'Exit status'], errorRows()),
    ],
  }).map(([page, parts]) => {
    const text = read(page);
    const [start, end] = [text.indexOf(START), text.indexOf(END)];
    if (start < 0 || end < start) throw new Error(`${page} needs the lines ${START} and ${END}`);
    return [page, text.slice(0, start) + [START, ...parts, text.slice(end)].join('\n\n')];
  });
}
