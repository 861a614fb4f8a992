/** Checks and completes the options of `openStore`. */

import { HearsayError } from '../base/errors.js';
import type { ClientOptions } from '../client/api.js';
import { withDefaults } from '../client/checks.js';
import { reconnectOf } from '../client/frontend-connection.js';
import { userOf } from '../client/login.js';
import type { StoreOptions } from './api.js';

/** Throws HearsayError INVALID for a wrong option. */
export function settingsOf(options: StoreOptions): Required<ClientOptions> {
  if (typeof (options?.storage as unknown) !== 'string' || options.storage === '') {
    const message = 'openStore needs the option storage: a name in a browser, or a folder in Node';
    throw new HearsayError('INVALID', message);
  }
  reconnectOf(options.reconnect);
  const { token = '' } = options;
  const settings = withDefaults({ ...options, token: typeof token === 'function' ? '' : token });
  const user = settings.user || userOf(settings.token);
  if (user !== '' || token === '') return { ...settings, user };
  const message = 'openStore needs the option user, to find the stored data without a network';
  throw new HearsayError('INVALID', message);
}
