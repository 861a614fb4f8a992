/** Formats a counterexample so that a reader can follow it by hand. */

import { thrownText } from '../../../base/errors.js';
import { remedyFor, withCurrentAdvice } from '../../../compat/stored-errors.js';
import type { ForcedResult } from '../../../log/results-table.js';
import type { History, Order, OrderPair } from './history.js';
import { type Variation, VARIATIONS } from './variation.js';

/** Service code has started work that outlives its call. */
export class LeftoverError extends Error {
  override readonly name = 'LeftoverError';
}

/** The part of a service that runs for an update. */
export type Stage = 'args' | 'check' | 'apply' | 'forget' | 'promises' | 'visibleState';

/** A failure that shows in a single order. */
export type Mistake =
  | {
      readonly kind: 'threw';
      readonly number: number;
      readonly stage: Stage;
      readonly error: unknown;
    }
  | { readonly kind: 'endless'; readonly number: number; readonly stage: Stage }
  /** The update wrote, and then refused. */
  | { readonly kind: 'wrote'; readonly number: number; readonly refusal: string }
  /** The update broke one of the author's invariants. */
  | { readonly kind: 'broke'; readonly number: number; readonly promise: string };

/** The result of executing one order. */
export type Execution =
  | {
      readonly kind: 'done';
      /** Of the visible state. */
      readonly rows: readonly string[];
      /** One line for each forced update, in their order. */
      readonly results: readonly string[];
    }
  | Mistake;

/** Differing lines to show. A shrunk counterexample has few. */
const LINES_SHOWN = 10;

/** The service under test, and the version that it migrated from, if any. */
interface Tried {
  readonly service: string;
  readonly earlier: number | null;
}

/** Lists the updates, both orders and the difference between their results. */
export function describeFailure(
  { service, earlier }: Tried,
  { history, first, second, forgets = false, variations = [] }: OrderPair,
  { first: one, second: other }: Readonly<Record<'first' | 'second', Execution>>,
): string {
  if (one.kind !== 'done') return describeMistake(service, { history, order: first }, one);
  if (other.kind !== 'done')
    return describeMistake(service, { history, order: second, variations }, other);
  const linesOfOne = [...one.rows, ...one.results];
  const linesOfOther = [...other.rows, ...other.results];
  const same = one.rows.join('\n') === other.rows.join('\n');
  const ends = same ? 'give different results' : 'end in a different state';
  const headings = (): readonly [heading: string, before?: string, after?: string] => {
    if (variations.length > 0) {
      const varied = wordsOf(variations);
      return [
        `is not deterministic: the same updates in the same order ${ends}${varied}`,
        '',
        varied,
      ];
    }
    if (forgets) {
      const heading = `forgets too much: when \`forget\` deletes old tombstones, the same updates ${ends}`;
      return [heading, '', ', with `forget` after each'];
    }
    if (earlier === null) return [headingOf(first.join() === second.join(), same)];
    const heading = `does not migrate from version ${earlier}: updates before the migration ${ends} than after it`;
    return [heading, ' before the migration', ' after it'];
  };
  const [heading, before = '', after = ''] = headings();
  return [
    `${service} ${heading}`,
    ...describeUpdates(history, first),
    `executed as ${namesOf(first)}${before}; only there:`,
    ...linesMissing(linesOfOne, linesOfOther),
    `executed as ${namesOf(second)}${after}; only there:`,
    ...linesMissing(linesOfOther, linesOfOne),
  ].join('\n');
}

const headingOf = (isSameOrder: boolean, same: boolean): string =>
  isSameOrder
    ? `is not deterministic: the same updates in the same order ${same ? 'give different results' : 'end in different states'}`
    : `does not converge: the same updates in another order ${same ? 'give different results' : 'end in a different state'}`;

/** `#3 gives {"taken":1}`. */
export function describeResult(number: number, outcome: ForcedResult): string {
  return outcome.kind === 'value'
    ? `${nameOf(number)} gives ${JSON.stringify(outcome.value)}`
    : `${nameOf(number)} refuses: ${outcome.message}`;
}

/** Omits the reason of a refusal, which may well name any of several rows. */
export const describeVerdict = (number: number, passes: boolean): string =>
  `check of ${nameOf(number)} ${passes ? 'passes' : 'refuses'}`;

const wordsOf = (variations: readonly Variation[]): string =>
  variations.map((variation) => ` ${VARIATIONS[variation]}`).join(' and');

interface Executed {
  readonly history: History;
  readonly order: Order;
  readonly variations?: readonly Variation[];
}

export function describeMistake(
  service: string,
  { history, order, variations = [] }: Executed,
  mistake: Mistake,
): string {
  const varied = wordsOf(variations);
  return [
    `${service}${varied === '' ? '' : `,${varied}`}: ${mistakeWords(mistake)}`,
    ...describeUpdates(history, order),
    `executed as ${namesOf(order)}`,
  ].join('\n');
}

const describeUpdates = (history: History, order: Order): string[] =>
  order.toSorted((a, b) => a - b).map((number) => describeUpdate(history, number, order));

/** `check of #3`. */
export function stageWords(stage: Stage, number: number): string {
  if (stage === 'args') return `the schema of the arguments of ${nameOf(number)}`;
  if (stage === 'check' || stage === 'apply') return `${stage} of ${nameOf(number)}`;
  return `${stage === 'promises' ? 'a promise' : stage} after ${nameOf(number)}`;
}

/** What is wrong, in a sentence without its end. */
export function mistakeWords(mistake: Mistake): string {
  const name = nameOf(mistake.number);
  switch (mistake.kind) {
    case 'threw':
      if (mistake.error instanceof LeftoverError) return `at ${name}, ${mistake.error.message}`;
      return mistake.stage === 'args'
        ? `a replica rejects the arguments of ${name}: ${thrownText(mistake.error)}`
        : `${stageWords(mistake.stage, mistake.number)} throws, but must succeed in every state: ${withRemedy(mistake.error)}`;
    case 'endless':
      return `${stageWords(mistake.stage, mistake.number)} does not end`;
    case 'wrote':
      return `apply of ${name} refuses ("${mistake.refusal}") after it has written, but must refuse before any write`;
    case 'broke':
      return `after ${name} a promise is broken: ${mistake.promise}`;
  }
}

/** `#3 rate {"movieId":1} by user "1", stamp …, after #1`, where only updates in `order` count. */
function describeUpdate(history: History, number: number, order: Order): string {
  const update = history[number];
  if (update === undefined) return nameOf(number);
  const known = order.filter((other) => update.after.has(other));
  const after = known.length === 0 ? '' : `, after ${namesOf(known)}`;
  const ordering = update.ordering === 'forced' ? 'forced ' : '';
  const what = `${ordering}${update.operation} ${JSON.stringify(update.args)}`;
  return `  ${nameOf(number)} ${what} by user ${JSON.stringify(update.user)}, stamp ${update.stamp}${after}`;
}

/** Returns the first few lines that `others` lacks, indented. */
export function linesMissing(lines: readonly string[], others: readonly string[]): string[] {
  const known = new Set(others);
  const only = lines.filter((line) => !known.has(line));
  if (only.length === 0) return ['  none'];
  const shown = only.slice(0, LINES_SHOWN).map((line) => `  ${line}`);
  return only.length > shown.length
    ? [...shown, `  and ${only.length - shown.length} more`]
    : shown;
}

export const nameOf = (number: number): string => `#${number + 1}`;

export const namesOf = (order: Order): string => order.map(nameOf).join(' ');

/** An update's error has the words that released replicas store, which may lack the remedy. */
export function withRemedy(error: unknown): string {
  const hint: unknown = Reflect.get(Object(error), 'hint') ?? remedyFor(String(error));
  const text = withCurrentAdvice(String(error));
  return typeof hint === 'string' ? `${text} (${hint})` : text;
}
