/** The forms in which programs hold plain data. */

import { createContext, runInContext } from 'node:vm';

const context = createContext();

/** Evaluates an expression in another realm. */
export const foreign = (code: string): unknown => runInContext(`(${code})`, context);

type Copier = <Value>(value: Value) => Value;

/** Copies objects and arrays at every depth. */
function copierWith(newObject: () => unknown, newArray: () => unknown = () => []): Copier {
  const copy = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    const empty = (Array.isArray(value) ? newArray() : newObject()) as object;
    const entries = Object.entries(value).map(([key, item]) => [key, copy(item)]);
    return Object.assign(empty, Object.fromEntries(entries));
  };
  return copy as Copier;
}

const EMPTY = Object.create(null) as object;

export const REALMS = {
  literal: copierWith(() => ({})),
  'no prototype': copierWith(() => Object.create(null)),
  // As in Fastify's parsed query strings.
  'an empty prototype': copierWith(() => Object.create(EMPTY)),
  'another context': copierWith(
    foreign('() => ({})') as () => unknown,
    foreign('() => []') as () => unknown,
  ),
} satisfies Record<string, Copier>;
