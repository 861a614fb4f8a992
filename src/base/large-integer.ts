/** The whole numbers that sql.js would bind as REAL. */

/** Whether a number is whole and exact, but does not fit into 32 bits. */
export const isLargeInteger = (value: unknown): value is number =>
  typeof value === 'number' && value !== (value | 0) && Number.isSafeInteger(value);
