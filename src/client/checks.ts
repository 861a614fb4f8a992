/** Checks and completes the options, arguments and names that a program passes to the client. */

import { HearsayError } from '../base/errors.js';
import { isName, type Name } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import { show } from '../base/text/phrases.js';
import { checkArguments } from '../wire/arguments.js';
import type { ClientOptions } from './api.js';
import type { SessionCall } from './session/events.js';

export function withDefaults(
  options: ClientOptions,
  mostMs: number = LIMITS.timeoutMs,
): Required<ClientOptions> {
  const { user = '', consistency = 'auto', timeoutMs = 10_000 } = options;
  const {
    minCopies = 1,
    minZones = 1,
    copies = 2,
    pipeline = false,
    ca = '',
    token = '',
  } = options;
  if (!Number.isInteger(timeoutMs) || timeoutMs < 1 || timeoutMs > mostMs) {
    throw new HearsayError(
      'INVALID',
      `timeoutMs must be a whole number from 1 to ${mostMs}, not ${timeoutMs}`,
    );
  }
  checkToken(token);
  // Programs in JavaScript may hand over a number.
  if (typeof (user as unknown) !== 'string' || !user.isWellFormed()) {
    throw new HearsayError('INVALID', `user must be well-formed Unicode text, not ${show(user)}`);
  }
  expectOneOrTwo('minCopies', minCopies);
  expectOneOrTwo('minZones', minZones);
  expectOneOrTwo('copies', copies);
  if (!['auto', 'causal', 'fresh'].includes(consistency)) {
    throw new HearsayError('INVALID', `consistency must be auto, causal or fresh`);
  }
  return { user, consistency, timeoutMs, minCopies, minZones, copies, pipeline, ca, token };
}

function expectOneOrTwo(name: string, value: unknown): void {
  if (value === 1 || value === 2) return;
  throw new HearsayError('INVALID', `${name} must be 1 or 2, not ${String(value)}`);
}

/** Throws HearsayError for a call that the wire cannot carry unchanged. */
export function checkCall({ operation, args }: Pick<SessionCall, 'operation' | 'args'>): void {
  if (typeof (operation as unknown) !== 'string' || !operation.isWellFormed()) {
    const message = `the first argument must be the name of an operation, not ${show(operation)}`;
    throw new HearsayError('INVALID', message);
  }
  if (operation.length > LIMITS.stringLength) {
    throw new HearsayError('INVALID', 'the operation name is too long');
  }
  checkArguments(args);
}

/** Throws HearsayError INVALID for a malformed name. */
export function nameOf(given: string, whose = 'replica'): Name {
  if (isName(given)) return given;
  throw new HearsayError('INVALID', `${given} is not a valid ${whose} name`);
}

export const namesOf = (given: readonly string[]): Name[] => given.map((name) => nameOf(name));

export function checkToken(token: unknown): string {
  if (typeof token === 'string' && token.length <= LIMITS.tokenLength) return token;
  const form = `text of at most ${LIMITS.tokenLength} characters`;
  throw new HearsayError(
    'INVALID',
    `the token is malformed: it must be ${form}, as from "hearsay token make"`,
  );
}
