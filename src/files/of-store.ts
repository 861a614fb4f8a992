/** Adds, watches, keeps and discards a store's files. These are no methods, because programs implement `Store` themselves. */

import { HearsayError } from '../base/errors.js';
import type { FileReference, ScopeKey } from '../base/file-reference.js';
import type { Operations, Readable, ScopeName, Store, WithScopes } from '../offline/api.js';
import type { FileState, TransferOptions } from './api.js';
import type { StoreFiles } from './store-files.js';

/**
 * Stores a file on the device, and resolves with its reference for an update. The store sends the bytes once a row of
 * this scope names them. Rejects with HearsayError TOO_LARGE if the device is full.
 */
export async function addFile<
  Known extends Operations,
  Names extends string = string,
  Given extends string = string,
>(
  store: Store<Known> & WithScopes<Names>,
  blob: Blob,
  scope: ScopeName<Names, Given>,
  key: ScopeKey,
): Promise<FileReference> {
  return filesOf(store).add(blob, scope, key);
}

/** Returns a file that a row of this scope names. The store loads the file while it has a subscriber. */
export function watchFile<
  Known extends Operations,
  Names extends string = string,
  Given extends string = string,
>(
  store: Store<Known> & WithScopes<Names>,
  file: FileReference,
  scope: ScopeName<Names, Given>,
  key: ScopeKey,
): Readable<FileState> {
  return filesOf(store).watch({ file, scope, key });
}

/** Deletes an unsent or unattached file from the device. */
export async function discardFile<
  Known extends Operations,
  Names extends string = string,
  Given extends string = string,
>(
  store: Store<Known> & WithScopes<Names>,
  file: FileReference,
  scope: ScopeName<Names, Given>,
  key: ScopeKey,
): Promise<void> {
  return filesOf(store).discard({ file, scope, key });
}

/**
 * Loads a file, and keeps it on the device for offline use, until `releaseFile`, a logout, or the removal of its last row.
 * Resolves once the device has the file, and waits meanwhile for a network. Rejects with HearsayError.
 */
export async function keepFile<
  Known extends Operations,
  Names extends string = string,
  Given extends string = string,
>(
  store: Store<Known> & WithScopes<Names>,
  file: FileReference,
  scope: ScopeName<Names, Given>,
  key: ScopeKey,
  options: TransferOptions = {},
): Promise<void> {
  return filesOf(store).keep({ file, scope, key }, options);
}

/** Returns a kept file to the cache, which may then evict it. */
export async function releaseFile<
  Known extends Operations,
  Names extends string = string,
  Given extends string = string,
>(
  store: Store<Known> & WithScopes<Names>,
  file: FileReference,
  scope: ScopeName<Names, Given>,
  key: ScopeKey,
): Promise<void> {
  return filesOf(store).release({ file, scope, key });
}

/** @internal */
export function filesOf(store: object): StoreFiles {
  const { files } = store as { readonly files?: StoreFiles };
  if (files !== undefined) return files;
  throw new HearsayError('INVALID', 'this store has no files: open it with files: withFiles()');
}
