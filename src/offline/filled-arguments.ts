/**
 * The arguments that a device has filled in from its schema's defaults (rule N8). The page never passed them, so the
 * store leaves them out for a version of the service that rejects them, as after a rollback.
 */

import { isContainer } from '../base/json/same-values.js';
import type { Arguments } from '../wire/arguments.js';

export type ArgumentPath = readonly (string | number)[];

/** Returns the paths of the values that only `completed` has. */
export function pathsFilled(given: unknown, completed: unknown): ArgumentPath[] {
  if (!isContainer(given) || !isContainer(completed)) return [];
  return Object.entries(completed).flatMap(([name, value]) => {
    const step = Array.isArray(completed) ? Number(name) : name;
    if (!Object.hasOwn(given, name)) return [[step]];
    return pathsFilled(given[name], value).map((path) => [step, ...path]);
  });
}

/** Returns the same object if there is no path. */
export function withoutPaths(args: Arguments, paths: readonly ArgumentPath[]): Arguments {
  if (paths.length === 0) return args;
  const copy = structuredClone(args);
  for (const path of paths) {
    const parent = path
      .slice(0, -1)
      .reduce<unknown>((part, step) => (isContainer(part) ? part[step] : undefined), copy);
    if (isContainer(parent)) Reflect.deleteProperty(parent, path.at(-1) ?? '');
  }
  return copy;
}
