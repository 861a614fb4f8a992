/** The error of a replica at its quota or with a nearly full disk (rule A18). Unlike other TOO_LARGE errors, it passes. */

import type { ErrorCode } from './errors.js';

/** Stores recognize the error by these words, also from released replicas, so the words must stay. */
const WORDS = ' would add data, and ';

interface Reason {
  readonly code: ErrorCode;
  readonly message: string;
}

export const lackOfRoom = (operation: string, shortage: string): Reason => ({
  code: 'TOO_LARGE',
  message: `${operation}${WORDS}${shortage}`,
});

export const isLackOfRoom = ({ code, message }: Reason): boolean =>
  code === 'TOO_LARGE' && message.includes(WORDS);
