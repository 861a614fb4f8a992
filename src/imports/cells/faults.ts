/** Words the faults of an import's files: their place, and the option that resolves them. */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { RecordOptions } from '../../platform/ports/source.js';

export interface TableName {
  readonly file: string;
  /** The folder that a seed reads. Absent for the command, which has whole paths. */
  readonly label?: string | undefined;
  /** Reports an omission to the user. @default nothing is reported */
  readonly notice?: ((sentence: string) => void) | undefined;
}

/** Stands in for a cell or a row that has no value. `why` names the cause and the remedy. */
export class Unreadable {
  readonly why: string;

  constructor(why: string) {
    this.why = why;
  }
}

export const titleOf = ({ file, label }: TableName): string =>
  label === undefined ? file : `${file} in ${label}`;

export const located = (name: TableName, line: number, what: string): string =>
  `${titleOf(name)}, line ${line}: ${what}`;

export const wrongAt = (name: TableName, line: number, what: string): HearsayError =>
  new HearsayError('INVALID', located(name, line, what));

/** Throws HearsayError INVALID if a line has too many columns or fields. */
export function expectWidth(
  name: TableName,
  line: number,
  count: number,
  unit: 'column' | 'field',
): void {
  if (count <= LIMITS.importColumns) return;
  throw wrongAt(
    name,
    line,
    `has ${count} ${unit}s, and ${LIMITS.importColumns} are allowed: write each row in its own line, with only the ${unit}s that you need`,
  );
}

/** Returns the request for an option with one of these values, as a flag, and for a seed also as code. */
export function passing(
  { label }: TableName,
  option: keyof RecordOptions,
  ...values: readonly (string | number)[]
): string {
  const flags = values
    .map(
      (value) =>
        `--${option} ${value === '\t' ? 'tab' : /^[\w.,-]+$/.test(`${value}`) ? value : `'${value}'`}`,
    )
    .join(' or ');
  if (label === undefined) return `pass ${flags}`;
  const codeOf = (value: string | number): string =>
    JSON.stringify(option === 'ignore' ? `${value}`.split(',') : value).replaceAll('"', "'");
  const fields = values.map((value) => `{ ${option}: ${codeOf(value)} }`).join(' or ');
  return `pass ${fields} in seed, or ${flags} to "hearsay import --data"`;
}
