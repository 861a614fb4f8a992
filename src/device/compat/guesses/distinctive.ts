/** Tells the key values that the store can recognise in a later update's arguments (rule A47). */

/** No other argument equals such a value by chance. A stamp and a time in milliseconds are distinctive, but a day is not. */
export const isDistinctive = (value: unknown): value is string | number =>
  typeof value === 'string'
    ? value.length >= 16 || /\d{13}/.test(value)
    : typeof value === 'number' && value >= 1e12;

/** A bare time is the one distinctive value that the page, or another row, may have too. */
export const isTime = (value: unknown): boolean =>
  isDistinctive(value) &&
  (typeof value === 'number' || /^(?:\d{13}|\d{4}-[\d-]+[T ][\d:.]+Z?)$/.test(value));
