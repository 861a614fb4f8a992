/** `hearsay` and `hearsay/offline` export this one function, so that a module can export all names of both. */

import type { FileReference, ScopeKey } from '../base/file-reference.js';
import type { BackupClient } from '../client/api.js';
import type { Operations, ScopeName, Store, WithScopes } from '../offline/api.js';
import type { FileUrlOptions } from './api.js';
import { filesOf } from './of-store.js';
import { type AnyClient, urlOf } from './transfer.js';

/** Returns a short-lived URL of one file, for `<video>` or a link. It needs a network. Anybody who has the URL can read the file. */
export async function fileUrl<
  Known extends Operations,
  Names extends string = string,
  Given extends string = string,
>(
  storeOrClient: (Store<Known> & WithScopes<Names>) | AnyClient,
  file: FileReference,
  scope: ScopeName<Names, Given>,
  key: ScopeKey,
  options: FileUrlOptions = {},
): Promise<string> {
  const source = { file, scope, key };
  if (!('askFile' in storeOrClient)) return filesOf(storeOrClient).url(source, options);
  const client = storeOrClient as BackupClient;
  const channel = { user: client.user, ask: client.askFile.bind(client) };
  return urlOf(channel, () => client.httpUrl, source, options);
}
