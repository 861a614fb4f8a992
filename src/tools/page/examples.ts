/** Suggests the texts with which the page's form starts, so that a first request works without typing. */

import type { ArgumentDescription } from '../../base/operation-description.js';

/** The examples of the built-in services, by argument. The page asks the film service for its first film. */
const BUILT_IN: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  movies: { rating: '4.5', tag: 'classic', title: 'story' },
  kv: { key: 'greeting', value: 'hello', expected: 'hello', amount: '1' },
  hungry: {
    items: '[{"item":"charred-leeks","quantity":1}]',
    delivery: 'collect',
    orderId: '1',
  },
};

/** Returns an empty text if no valid value follows from the argument's description. */
export function exampleOf(service: string, { name, type, required }: ArgumentDescription): string {
  const [, known] = Object.entries(BUILT_IN[service] ?? {}).find(([key]) => key === name) ?? [];
  if (known !== undefined) return known;
  if (!required) return '';
  if (type === 'text') return 'hello';
  if (type === 'true or false') return 'true';
  const [isNumber, least] = /^a (?:whole )?number(?: from (\S+)(?: up to \S+)?)?$/.exec(type) ?? [];
  return isNumber === undefined ? '' : (least ?? '1');
}
