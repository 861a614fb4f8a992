/** What the package exports both in Node and in browsers. */

export { HearsayError } from '../base/errors.js';
export type { ArgumentIssue, ErrorCode } from '../base/errors.js';
export type { ArgumentDescription, OperationDescription } from '../base/operation-description.js';
export type { Change, ChangesOptions, WrittenKey } from '../wire/history/change.js';
export type {
  CachingTokenSource,
  Client,
  ClientOf,
  ClientOptions,
  ClusterStatus,
  ConnectInput,
  ConnectOptions,
  MembersChange,
  MemberStatus,
  ReportedStatus,
  PlainTimestamp,
  PreparedUpdate,
  PrepareOptions,
  QueryOptions,
  WatchOptions,
  QueryResult,
  ReconnectOptions,
  TokenSource,
  TypedRequests,
  UpdateOptions,
  UpdateResult,
} from './api.js';
export type { ClientEvent, ClientEvents, ClientListener } from './events.js';
export type { BranchStatus } from '../base/peer-lag.js';
