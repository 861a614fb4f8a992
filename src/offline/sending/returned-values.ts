/** Compares the result that a device has predicted with the cluster's. A digest of the rows' values would reveal those that the user may not read (rule N12). */

import { isContainer } from '../../base/json/same-values.js';

/** A value, and the names that lead to it within a result. */
export type ReturnedValue = readonly [path: readonly string[], value: unknown];

export function placesOf(value: unknown, result: unknown): ReturnedValue[] {
  if (!isContainer(result)) return result === value ? [[[], value]] : [];
  return Object.entries(result).flatMap(([name, part]) =>
    placesOf(value, part).map(([path]): ReturnedValue => [[name, ...path], value]),
  );
}

export const hasReturned = (result: unknown, [path, value]: ReturnedValue): boolean =>
  path.reduce((part, name) => (isContainer(part) ? part[name] : undefined), result) === value;
