/** What `hearsay/offline` exports both in Node and in browsers. */

export { HearsayError } from '../base/errors.js';
export type {
  FailedUpdate,
  Failure,
  LostUpdates,
  OnDevice,
  Operations,
  OperationsOf,
  Optimistic,
  OptimisticContext,
  Outcome,
  QueryState,
  QueuedUpdate,
  QueueOptions,
  Readable,
  Store,
  StoreOf,
  StoreOptions,
  StoreStatus,
  Unsent,
  UnsentOptions,
  UpdateId,
  WaitingUpdate,
} from './api.js';
export type { FileReference, ScopeKey } from '../base/file-reference.js';
export type {
  FilesStatus,
  FileState,
  FileUrlOptions,
  ScopedFile,
  TransferOptions,
  WithFiles,
} from '../files/api.js';
