/** Maps an error to its message and exit status. */

import { ERROR_CODES, FatalError, HearsayError } from '../../base/errors.js';
import { printable } from '../../base/text/printable.js';
import { StartError } from '../cluster/runner.js';
import { LoadError } from '../service-file/load-error.js';

export function exitStatusOf(error: unknown): number {
  if (error instanceof HearsayError) return ERROR_CODES[error.code].exitStatus;
  return error instanceof StartError ? error.exitStatus : 4;
}

/** Formats an error as `error CODE: message`. An unexpected error includes its stack. */
export function errorText(error: unknown): string {
  if (error instanceof LoadError) return `error ${error.code}: ${printableLines(error.message)}`;
  if (error instanceof HearsayError) return `error ${error.code}: ${printable(error.message)}`;
  if (error instanceof FatalError || error instanceof StartError)
    return `error: ${printableLines(error.message)}`;
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return `error: ${printableLines(text)}`;
}

/** Keeps line breaks, so that quoted code can be copied. Later lines are indented, so none looks like a new message. */
export const printableLines = (text: string): string =>
  text
    .split(/\r?\n/)
    .map(printable)
    .join('\n')
    .replace(/\n(?=\S)/g, '\n  ');
