/**
 * The errors of updates as released replicas store them, in the state, the results and the change feed. Their words
 * are the only record of what happened, and all replicas must store the same words. So these texts never change.
 */

import { OWN_KEYS } from '../base/text/current-advice.js';

/** The error of an update that the members have given up, whichever limit it exceeded (rule A26). */
export const OVERRAN =
  'it exceeded the limit of 8000 ms or of memory; look for an endless loop, or split the update';

export const PARAMETERS_AS_LIST =
  'pass the parameters as a list, and write ? for each in the SQL, or ?1 to use the first one twice';

export const COMMENT_BEFORE_SEMICOLON =
  'in apply, nothing may follow the semicolon, not even a comment';

/** The remedies that the stored words lack. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [
    /\bparams\d*\.findIndex is not a function$|expected \d+ parameters, got undefined, in SQL/,
    PARAMETERS_AS_LIST,
  ],
  [/more than one statement, in SQL/, COMMENT_BEFORE_SEMICOLON],
  [
    /returned a result that is not JSON$/,
    "return null instead of undefined, also in a field; the replica's log names the value",
  ],
  [/(?:^|: )\[object Object\]$/, 'in a logged call, return refuse(…) instead of throwing it'],
];

export const remedyFor = (error: string): string | undefined =>
  REMEDIES.find(([words]) => words.test(error))?.[1];

/** Replaces the stored advice that would lead to another error. */
export const withCurrentAdvice = (error: string): string =>
  error.replace(/(may differ between replicas: )declare it WITHOUT ROWID/, `$1${OWN_KEYS}`);

/** Adds a remedy to the stored words for a reader, and corrects them, because a service may have other limits. */
export function asShown(error: string): string {
  const remedy = remedyFor(error);
  if (remedy !== undefined) return `${error} (${remedy})`;
  return withCurrentAdvice(error).replace(
    OVERRAN,
    OVERRAN.replace('8000 ms or of memory', 'time or memory (applyMs, applyBytes)'),
  );
}

const WRITES_REMAIN = '(its writes before refuse() remain)';

/** The error of a causal `apply` that wrote and then refused. */
export const withRemainingWrites = (error: string): string => `${error} ${WRITES_REMAIN}`;

export const leftWrites = (error: string): boolean => error.endsWith(WRITES_REMAIN);

/** The refusal that stands for a forced `apply` that threw or overran. */
export const forcedFailure = (service: string, operation: string, error: string): string =>
  `${operation} of the service ${service} failed and changed nothing: ${error}`;

export const isForcedFailure = (service: string, operation: string, refusal: string): boolean =>
  refusal.startsWith(forcedFailure(service, operation, ''));
