/** The collations and the function that every connection has (`sqlite/instant-functions.ts`). */

/** Compares the spellings that a datetime column stores. Stored indexes name this collation. */
export const INSTANT = 'hearsay_instant';
export const BY_INSTANT = ` COLLATE ${INSTANT}`;

/** Like INSTANT, for all spellings of a time. No index has this order. */
export const ANY_INSTANT = 'hearsay_any_instant';

/** Returns its first argument in a spelling for INSTANT, or fails. Further arguments are the texts that may pass unchanged. */
export const AS_TIME = 'hearsay_time';
