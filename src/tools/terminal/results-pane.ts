/** Draws the results, newest first. An exchange is immutable, so its lines are cached between frames. */

import { timestampForScreen } from '../../base/text/screen-names.js';
import { describeEvent } from '../../platform/observe/text.js';
import type { PlainTimestamp } from '../../client/api.js';
import {
  between,
  cells,
  clip,
  type Line,
  lineWidth,
  plainText,
  type Role,
  type Span,
  span,
  widthOf,
  wrap,
} from './line.js';
import { type Exchange, matchesFilter, type State } from './state.js';
import { valueLines } from './value-lines.js';

/** The indentation of an answer below its request. */
const INDENT = 2;

const TITLE_WIDTH_MIN = 12;

/** The line of the newest answer's first row, below the request and the names of the columns. */
export const FIRST_ROW = 2;

interface Kept {
  readonly width: number;
  readonly raw: boolean;
  readonly lines: readonly Line[];
}
const cachedLines = new WeakMap<Exchange, Kept>();

/** Draws all results that match the filter. */
export function resultLines(state: State, width: number): Line[] {
  const filter = state.filters.results;
  return state.exchanges.flatMap((exchange) => {
    const [heading, ...answer] = linesOf(exchange, width, state.rawResults);
    if (heading === undefined) return [];
    if (filter === '') return [heading, ...answer, []];
    const passing = answer.filter((line) => matchesFilter(plainText(line), filter));
    if (passing.length > 0) return [heading, ...passing, []];
    return matchesFilter(exchange.request, filter) ? [heading, []] : [];
  });
}

/** Shown until the first request. */
export const RESULT_HINTS: readonly string[] = [
  'To run: choose an operation in panel 1 with the arrow keys, press Enter, fill in the form, and ' +
    'press Enter again.',
  'Answers appear here, newest first.',
  'Each says how fresh it is, or how many replicas hold the update on disk.',
];

function linesOf(exchange: Exchange, width: number, raw: boolean): readonly Line[] {
  const kept = cachedLines.get(exchange);
  if (kept?.width === width && kept.raw === raw) return kept.lines;
  const verdict = verdictOf(exchange);
  const heading = between(requestSpans(exchange, width - lineWidth(verdict) - 1), verdict, width);
  const answer = answerLines(exchange, width - INDENT, raw);
  const lines = [heading, ...answer.map((line) => [span(' '.repeat(INDENT)), ...line])];
  cachedLines.set(exchange, { width, raw, lines });
  return lines;
}

/** Draws a request. A film's title follows its id, and gets the room that the request leaves. */
function requestSpans({ request, title, operation: { kind } }: Exchange, width: number): Line {
  const [, start, rest = ''] = /^(.*? movieId=\S+)(.*)$/s.exec(request) ?? [];
  if (title === null || start === undefined) return [span(request, kind)];
  const room = Math.max(TITLE_WIDTH_MIN, width - widthOf(cells(request)) - 1);
  return [span(start, kind), span(` ${clip(title, room)}`, 'strong'), span(rest, kind)];
}

/** Draws the guarantee, the copies or the error code beside a request. */
function verdictOf(exchange: Exchange): Span[] {
  const { replica } = exchange;
  return [...(replica === null ? [] : [span(`${replica}: `, 'strong')]), ...outcomeSpans(exchange)];
}

function outcomeSpans({ outcome, consistency }: Exchange): Span[] {
  switch (outcome.kind) {
    case 'waiting':
      return [
        span(outcome.seconds === 0 ? 'waiting …' : `waiting ${outcome.seconds} s …`, 'warning'),
      ];
    case 'value':
      return [
        span(outcome.guarantee, guaranteeRole(outcome.guarantee, consistency)),
        ...took(outcome.tookMs),
      ];
    case 'done':
      return [
        span(copiesText(outcome.copies), copiesRole(outcome.copies)),
        ...took(outcome.tookMs),
      ];
    case 'failed':
      return [
        span(outcome.definite ? outcome.code : `${outcome.code}, outcome unknown`, 'bad'),
        ...took(outcome.tookMs),
      ];
  }
}

const took = (ms: number): Span[] => [span(` ${Math.round(ms)} ms`, 'faint')];

/** Warns of a `causal` answer if the user asked for a stronger level. */
export const guaranteeRole = (guarantee: 'causal' | 'fresh', asked: State['consistency']): Role =>
  guarantee === 'fresh' || asked === 'causal' ? 'good' : 'warning';

const copiesText = (copies: number): string => (copies === 1 ? '1 copy' : `${copies} copies`);
export const copiesRole = (copies: number): Role => (copies > 1 ? 'good' : 'warning');

function answerLines({ outcome, operation }: Exchange, width: number, raw: boolean): Line[] {
  switch (outcome.kind) {
    case 'waiting':
      return [];
    case 'value':
      return [...valueLines(outcome.value, width, raw), ...seenLines(outcome.timestamp, width)];
    case 'done':
      return [
        ...(outcome.result === null || outcome.result === undefined
          ? [[span('done', 'good')]]
          : valueLines(outcome.result, width, raw)),
        ...seenLines(outcome.timestamp, width),
      ];
    case 'failed': {
      const lines = wrap(outcome.message, width, 'bad');
      if (outcome.definite || operation.kind === 'query') return lines;
      return [...lines, ...wrap('The update may or may not take effect.', width, 'warning')];
    }
  }
}

function seenLines(timestamp: PlainTimestamp, width: number): Line[] {
  const text = shortTimestamp(timestamp);
  return text === '' ? [] : wrap(`at ${text}`, width, 'faint');
}

/** Formats a timestamp as in the log: `rm-1:12 rm-2:3`. Two incarnations of a replica appear as `rm-1~3f:12`. */
export function shortTimestamp(timestamp: PlainTimestamp): string {
  return describeEvent({
    at: 0,
    host: '',
    event: '',
    after: timestampForScreen(timestamp),
  }).replace(/^at /, '');
}
