/** Names the rule that a zod issue reports as broken. */

import type { z } from 'zod';
import { counted } from '../../base/text/phrases.js';
import { isoTimeOf } from '../environment/update-time.js';
import {
  allowedBy,
  dateTimeWords,
  formatWords,
  oneOfWords,
  type Shape,
} from './argument-shapes.js';

export type Issue = z.core.$ZodIssue;

/** zod prefers an author's message to this one, so any other message is the author's. */
export const NO_MESSAGE = 'Invalid input';

export const hasOwnMessage = ({ message }: Issue): boolean => message !== NO_MESSAGE;

/** Returns text that completes "must …". `shape` is that of the value, if it is known. */
export function ruleOf(issue: Issue, shape: Shape | undefined): string {
  switch (issue.code) {
    case 'invalid_type':
      return typeRule(issue.expected, shape);
    case 'too_small':
    case 'too_big':
      return boundRule(issue, shape);
    case 'invalid_format':
      return formatRule(issue as z.core.$ZodStringFormatIssues);
    case 'not_multiple_of':
      return `be a multiple of ${issue.divisor}`;
    case 'invalid_value':
      return `be ${oneOfWords(issue.values)}`;
    case 'invalid_union':
      return unionRule(issue, shape);
    case 'invalid_key':
      return `${rulesOf(issue.issues)} as a key`;
    case 'invalid_element':
      return `${rulesOf(issue.issues)} in each element`;
    default:
      return 'satisfy its schema';
  }
}

const rulesOf = (issues: readonly Issue[]): string =>
  [...new Set(issues.map((issue) => ruleOf(issue, undefined)))]
    .join(' or ')
    .replaceAll(' or be ', ' or ');

const JSON_TYPES: Readonly<Record<string, string>> = {
  int: 'integer',
  tuple: 'array',
  record: 'object',
};

function typeRule(expected: string, shape: Shape | undefined): string {
  if (['never', 'undefined', 'void'].includes(expected)) return 'be left out';
  if (expected === 'date') return 'be a valid date';
  const type = JSON_TYPES[expected] ?? expected;
  // After a pipe or a coercion, the input's shape says nothing about the failed step.
  const fits = [shape, ...(shape?.anyOf ?? [])].some((each) =>
    [each?.type].flat().some((own) => own === type || (own === 'integer' && type === 'number')),
  );
  return `be ${allowedBy(shape !== undefined && fits ? shape : { type })}`;
}

function boundRule(
  issue: z.core.$ZodIssueTooSmall | z.core.$ZodIssueTooBig,
  shape: Shape | undefined,
): string {
  const isLow = issue.code === 'too_small';
  const bound = Number(isLow ? issue.minimum : issue.maximum);
  const inclusive = issue.exact === true ? 'exactly' : isLow ? 'at least' : 'at most';
  const relation = issue.inclusive === false ? (isLow ? 'more than' : 'less than') : inclusive;
  if (issue.origin === 'date') return `be ${isoTimeOf(bound)} or ${isLow ? 'later' : 'earlier'}`;
  if (issue.origin === 'array' || issue.origin === 'set')
    return `have ${relation} ${counted(bound, 'item')}`;
  if (issue.origin === 'string') {
    const isDescribed = !isLow && shape?.maxLength === bound && shape.format === undefined;
    return isDescribed
      ? `be ${allowedBy(shape)}`
      : `have ${relation} ${counted(bound, 'character')}`;
  }
  if (shape === undefined || (isLow ? shape.minimum : shape.maximum) !== bound)
    return `be ${relation} ${bound}`;
  const isImplied = Math.abs(bound) >= Number.MAX_SAFE_INTEGER;
  return `be ${allowedBy(shape)}${isImplied ? ` and ${relation} ${bound}` : ''}`;
}

function formatRule(issue: z.core.$ZodStringFormatIssues): string {
  switch (issue.format) {
    case 'regex':
      return `match ${issue.pattern}`;
    case 'starts_with':
      return `begin with ${JSON.stringify(issue.prefix)}`;
    case 'ends_with':
      return `end with ${JSON.stringify(issue.suffix)}`;
    case 'includes':
      return `contain ${JSON.stringify(issue.includes)}`;
    case 'datetime':
      return `be ${dateTimeWords(issue.pattern)}`;
    case 'url':
      if (issue.pattern === undefined) return `be ${formatWords('url')}`;
      return `be a URL whose protocol or host matches /${issue.pattern}/`;
    default:
      return `be ${formatWords(issue.format) ?? `text in the format ${issue.format}`}`;
  }
}

function unionRule(issue: z.core.$ZodIssueInvalidUnion, shape: Shape | undefined): string {
  if (issue.inclusive === false) return 'match only one of its alternatives';
  if (issue.errors.length === 0) return `be ${allowedBy(shape ?? {})}`;
  return rulesOf(issue.errors.flatMap((issues) => issues.slice(0, 1)));
}

/** A wrong literal suggests that another alternative was meant. */
const distanceOf = (issues: readonly Issue[]): number =>
  issues.length + 100 * issues.filter(({ code }) => code === 'invalid_value').length;

/** Replaces the issue of a union by those of the alternative that came closest, if the value has that alternative's type. */
export function closestIssues(issue: Issue): Issue[] {
  if (hasOwnMessage(issue)) return [issue];
  if (issue.code === 'invalid_key')
    return [{ ...issue, message: issue.issues[0]?.message ?? NO_MESSAGE }];
  if (issue.code !== 'invalid_union') return [issue];
  const isInside = (each: Issue): boolean =>
    each.path.length > 0 || each.code === 'unrecognized_keys';
  const [closest] = issue.errors
    .filter((issues) => issues.some((each) => isInside(each) || hasOwnMessage(each)))
    .sort((one, other) => distanceOf(one) - distanceOf(other));
  return (
    closest?.flatMap((each) => closestIssues({ ...each, path: [...issue.path, ...each.path] })) ?? [
      issue,
    ]
  );
}
