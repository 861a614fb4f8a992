/** The public types of files on a device. */

import type { HearsayError } from '../base/errors.js';
import type { FileReference, ScopeKey } from '../base/file-reference.js';

/** What `withFiles` of `hearsay/offline` returns. */
export interface WithFiles {
  readonly open: (host: never) => Promise<unknown>;
}

export interface FileState {
  /**
   * `unsent`: the bytes are not durable in this scope yet. `awaited`: their device has not sent them yet. `offline`: this device lacks
   * them, and reaches no front end. `none`: the hook has no reference.
   */
  readonly state: 'none' | 'loading' | 'unsent' | 'ready' | 'awaited' | 'offline' | 'failed';
  readonly blob: Blob | undefined;
  /** For `src` or a download link, while the file has a subscriber. It never opens as a page. */
  readonly url: string | undefined;
  /** The share that is sent or loaded, from 0 to 1. Null without a transfer. */
  readonly progress: number | null;
  /** Why the latest transfer has failed. The store keeps trying. Being offline is no error. */
  readonly error: HearsayError | null;
}

export interface ScopedFile {
  readonly file: FileReference;
  readonly scope: string;
  readonly key: ScopeKey;
}

export interface FilesStatus {
  /** The files that are not durable in the cluster yet, oldest first. */
  readonly unsent: readonly (ScopedFile & { readonly error: HearsayError | null })[];
  /** The added files that no row of their scope names, such as a replaced photo. The device keeps them for up to 110 days. */
  readonly unattached: readonly ScopedFile[];
  /** The files of `keepFile`. Absent if there are none. */
  readonly kept?: readonly ScopedFile[];
}

export interface FileUrlOptions {
  /** The URL counts at least so long, and at most a quarter longer. @default 1 hour */
  readonly validMs?: number;
  readonly signal?: AbortSignal;
}

export interface TransferOptions {
  /** Gets the transferred share, from 0 to 1. */
  readonly onProgress?: (share: number) => void;
  readonly signal?: AbortSignal;
}
