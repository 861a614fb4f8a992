/**
 * The text of recorded writes, which is part of an update's digest (docs/internals/protocol.md). It is the JSON of
 * `[version, [method, table, key, values], …]`. Later releases replay old logs, so its meaning must never change.
 */

import { isPlainObject } from '../../base/any-realm.js';
import { HearsayError } from '../../base/errors.js';
import { isContainer } from '../../base/json/same-values.js';
import { orElse } from '../../base/or-else.js';
import type { SqlValue } from '../../platform/ports/database.js';
import type { Arguments } from '../../wire/arguments.js';

/** A method is logged as its index. */
const METHODS = ['put', 'ensure', 'patch', 'add', 'remove', 'removeAll'] as const;

/** A write with the identities of its table and columns. */
export interface LoggedWrite {
  readonly method: (typeof METHODS)[number];
  readonly table: string;
  readonly key: readonly SqlValue[];
  readonly values: Readonly<Record<string, SqlValue>>;
}

type Path = readonly (string | number)[];

/** A text of this length that is also an argument is logged as the path to that argument. */
const LONG_TEXT = 24;

export function encodeWrites(
  version: number,
  writes: readonly LoggedWrite[],
  args: Arguments,
): string {
  let paths: Map<string, Path> | undefined;
  const shortened = (value: SqlValue): SqlValue | Path =>
    typeof value === 'string' && value.length >= LONG_TEXT
      ? ((paths ??= pathsIn(args, [], new Map())).get(value) ?? value)
      : value;
  const encoded: unknown[] = [version];
  for (const { method, table, key, values } of writes) {
    const fields: Record<string, SqlValue | Path> = {};
    for (const column in values) fields[column] = shortened(values[column] as SqlValue);
    encoded.push([METHODS.indexOf(method), table, key.map(shortened), fields]);
  }
  return JSON.stringify(encoded);
}

function pathsIn(container: Arguments, path: Path, paths: Map<string, Path>): Map<string, Path> {
  for (const name in container) {
    const [value, step] = [container[name], Array.isArray(container) ? Number(name) : name];
    if (isContainer(value)) pathsIn(value, [...path, step], paths);
    else if (typeof value === 'string' && value.length >= LONG_TEXT)
      paths.set(value, [...path, step]);
  }
  return paths;
}

/** Returns the version of the service that has recorded the writes, without parsing them. */
export const recordingVersionIn = (text: string): number => Number.parseInt(text.slice(1, 17), 10);

const malformed = (): HearsayError =>
  new HearsayError('INVALID', 'the recorded writes are malformed');

/** Throws HearsayError INVALID. The types of the values are still unchecked. */
export function decodeWrites(text: string, args: Arguments): LoggedWrite[] {
  const parsed = orElse((): unknown => JSON.parse(text), null);
  if (!Array.isArray(parsed)) throw malformed();
  const valueOf = (logged: unknown): SqlValue =>
    (Array.isArray(logged) ? logged.reduce(argumentAt, args) : logged) as SqlValue;
  return parsed.slice(1).map((write: unknown) => {
    const [index, table, key, fields] = (Array.isArray(write) ? write : []) as unknown[];
    const method = typeof index === 'number' ? METHODS[index] : undefined;
    if (!method || typeof table !== 'string' || !Array.isArray(key) || !isPlainObject(fields))
      throw malformed();
    const values = fields as Record<string, SqlValue>;
    for (const column in values) values[column] = valueOf(values[column]);
    return { method, table, key: key.map(valueOf), values };
  });
}

function argumentAt(container: unknown, step: unknown): unknown {
  const isName = typeof step === 'string' || typeof step === 'number';
  if (!isName || !isContainer(container) || !Object.hasOwn(container, step)) throw malformed();
  return container[step];
}
