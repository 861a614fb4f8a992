/**
 * hearsay in a browser: `connect`, as in a process, over the browser's own WebSocket. Bundlers take this
 * file where a page imports 'hearsay'.
 *
 * @module
 */

export { HearsayError } from './base/errors.js';
export type { ErrorCode } from './base/errors.js';
export type {
  CachingTokenSource,
  Client,
  ClientOf,
  ClientOptions,
  ClusterStatus,
  ConnectInput,
  ConnectOptions,
  Disturbed,
  MembersChange,
  MemberStatus,
  PageClient,
  PlainTimestamp,
  PreparedUpdate,
  PrepareOptions,
  QueryOptions,
  QueryResult,
  TokenSource,
  TypedRequests,
  UpdateOptions,
  UpdateResult,
} from './client/api.js';
export type { ClientEvent, ClientEvents, ClientListener } from './client/events.js';
export type { Change, ChangesOptions, WrittenKey } from './wire/history/change.js';
export type { ReconnectOptions } from './client/api.js';
export type { ArgumentDescription, OperationDescription } from './base/operation-description.js';
export type { TraceEvent } from './wire/messages.js';
export { connect } from './client/browser-connect.js';
