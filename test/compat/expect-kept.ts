/** Compares today's value with a recorded one. Objects may have gained fields, but lists keep their length. */

import { expect } from 'chai';

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

function withoutNewFields(now: unknown, was: unknown): unknown {
  if (!isObject(now) || !isObject(was)) return now;
  if (Array.isArray(now)) return now.map((item, index) => withoutNewFields(item, was[index]));
  return Object.fromEntries(
    Object.keys(was).map((key) => [key, withoutNewFields(now[key], was[key])]),
  );
}

export function expectKept(now: unknown, was: unknown, what: string): void {
  expect(withoutNewFields(now, was), what).to.deep.equal(was);
}
