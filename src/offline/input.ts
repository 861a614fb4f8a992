/** Checks and completes what an application passes to a store. */

import { isPromise } from '../base/any-realm.js';
import { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { ClientOptions } from '../client/api.js';
import { checkCall, withDefaults } from '../client/checks.js';
import { reconnectOf } from '../client/frontend-connection.js';
import { userOf } from '../client/login.js';
import { alternatives, show } from '../base/text/phrases.js';
import { type Arguments, copyArguments } from '../wire/arguments.js';
import { pack } from '../wire/msgpack.js';
import type { StoreOptions, UnsentOptions } from './api.js';

const OPTIONS = [
  ...['storage', 'user', 'optimistic', 'order', 'cacheVersion', 'keep', 'reconnect', 'token', 'ca'],
  ...['device', 'files', 'convert', 'consistency', 'timeoutMs', 'minCopies', 'minZones', 'copies'],
];

function expectKnown(call: string, given: object, names: readonly string[]): void {
  const odd = Object.keys(given).find((name) => !names.includes(name));
  if (odd === undefined) return;
  throw new HearsayError(
    'INVALID',
    `${call} has no option ${show(odd)}; ${alternatives(odd, names)}`,
  );
}

function expectStorage(call: string, storage: unknown): void {
  if (typeof storage === 'string' && storage !== '') return;
  const message = `${call} needs the option storage: a name in a browser, or a folder in Node`;
  throw new HearsayError('INVALID', message);
}

const wrong = (option: string, expected: string, given: unknown): HearsayError =>
  new HearsayError('INVALID', `${option} must be ${expected}, not ${show(given)}`);

export function expectUnsentOptions(options: UnsentOptions): void {
  expectStorage('countUnsent', options?.storage);
  expectKnown('countUnsent', options, ['storage', 'except']);
  const { except = '' } = options;
  if (typeof (except as unknown) !== 'string') throw wrong('except', 'the name of a user', except);
}

/** Throws HearsayError INVALID for a wrong option. */
export function settingsOf(options: StoreOptions): Required<ClientOptions> {
  expectStorage('openStore', options?.storage);
  expectKnown('openStore', options, OPTIONS);
  const { order = 'queue', cacheVersion = '', keep = [], convert = {} } = options;
  if (!['queue', 'dependencies'].includes(order))
    throw wrong('order', "'queue' or 'dependencies'", order);
  if (typeof cacheVersion !== 'string' && !Number.isFinite(cacheVersion))
    throw wrong('cacheVersion', 'a text or a number', cacheVersion);
  if (!Array.isArray(keep) || keep.some((name) => typeof name !== 'string'))
    throw wrong('keep', 'a list with the names of queries', keep);
  if (options.device !== undefined && typeof options.device?.attach !== 'function')
    throw new HearsayError('INVALID', "device must be onDevice(service), from 'hearsay/device'");
  if (options.files !== undefined && typeof options.files?.open !== 'function')
    throw new HearsayError('INVALID', "files must be withFiles(), from 'hearsay/offline'");
  const isTable = typeof convert === 'object' && (convert as unknown) !== null;
  if (!isTable || Object.values(convert).some((each) => typeof each !== 'function'))
    throw wrong('convert', 'an object with a function for each query', convert);
  expectKnown('openStore', options.reconnect ?? {}, ['firstPauseMs', 'longestPauseMs']);
  reconnectOf(options.reconnect);
  const { token = '' } = options;
  const settings = withDefaults({ ...options, token: typeof token === 'function' ? '' : token });
  const user = settings.user || userOf(settings.token);
  if (user.length > LIMITS.stringLength)
    throw new HearsayError('INVALID', `user may have at most ${LIMITS.stringLength} characters`);
  if (user !== '' || token === '') return { ...settings, user };
  const message = 'openStore needs the option user, to find the stored data without a network';
  throw new HearsayError('INVALID', message);
}

/** Returns a checked copy. An update that fits into no message would block the outbox for ever. */
export function argumentsOf(operation: string, given: Arguments): Arguments {
  const args = copyArguments(given);
  checkCall({ operation, args });
  if (pack(args).length <= LIMITS.messageBytes / 2) return args;
  throw new HearsayError(
    'TOO_LARGE',
    'the arguments are too large for one message: send less at a time',
  );
}

export function expectName(option: string, name: unknown): void {
  if (name !== undefined && (typeof name !== 'string' || name.length > LIMITS.stringLength))
    throw wrong(option, `a text of at most ${LIMITS.stringLength} characters`, name);
}

export function expectId(name: string, id: unknown): void {
  if (typeof id === 'string' && /^[\w-]+:\d+$/.test(id)) return;
  const given = isPromise(id) ? 'a promise; await the update first' : show(id);
  throw new HearsayError('INVALID', `${name} takes the id that update returned, not ${given}`);
}
