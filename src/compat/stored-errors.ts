/**
 * The errors of updates as released replicas store them, in the state, the results and the change feed. Their words
 * are the only record of what happened, and all replicas must store the same words. So these texts never change.
 */

/** The error of an update that the members have given up, whichever limit it exceeded (rule A26). */
export const OVERRAN =
  'it exceeded the limit of 8000 ms or of memory; look for an endless loop, or split the update';

/** Corrects the stored words for a reader, because a service may have other limits. */
export const asShown = (error: string): string =>
  error.replace(
    OVERRAN,
    OVERRAN.replace('8000 ms or of memory', 'time or memory (applyMs, applyBytes)'),
  );

const WRITES_REMAIN = '(its writes before refuse() remain)';

/** The error of a causal `apply` that wrote and then refused. */
export const withRemainingWrites = (error: string): string => `${error} ${WRITES_REMAIN}`;

export const leftWrites = (error: string): boolean => error.endsWith(WRITES_REMAIN);

/** The refusal that stands for a forced `apply` that threw or overran. */
export const forcedFailure = (service: string, operation: string, error: string): string =>
  `${operation} of the service ${service} failed and changed nothing: ${error}`;

export const isForcedFailure = (service: string, operation: string, refusal: string): boolean =>
  refusal.startsWith(forcedFailure(service, operation, ''));
