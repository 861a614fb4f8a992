/**
 * hearsay as a library: connect to a cluster, run one in this process, define a service.
 *
 * @module
 */

import type { Service } from './engine/service/define.js';
import type { Cluster, ClusterOptions } from './tools/cluster/api.js';

export { createToken } from './platform/access/create-token.js';
export type { TokenOptions } from './platform/access/create-token.js';
export type { Random } from './base/random.js';
export { checkConvergence } from './tools/kit/check-convergence.js';
export type { ConvergenceOptions } from './tools/kit/check-convergence.js';
export type { ConvergenceSummary, RandomUpdate } from './tools/kit/convergence/kit.js';
export type { Cluster, ClusterOptions } from './tools/cluster/api.js';
export { connect } from './client/connect.js';
export * from './client/exports.js';
export type {
  Database as SqlDatabase,
  SqlRow,
  SqlValue,
  StateDatabase,
} from './platform/ports/database.js';
export type {
  SearchOptions,
  Database,
} from './engine/contract/service-database.js';
export type { SeedSource } from './imports/cells/records.js';
export type { RecordOptions } from './platform/ports/source.js';
export type { Source, SourceRow } from './platform/ports/source.js';
export type { QueryLimits, ServiceLimits } from './base/service-limits.js';
export type { Claims } from './base/claims.js';
export type { PermissionsOutline } from './engine/contract/permissions.js';
export type { Sharing } from './engine/contract/sharing.js';
export { refuse } from './base/refusal.js';
export { defineQuery, defineUpdate } from './engine/contract/contract.js';
export type { Refusal } from './base/refusal.js';
export type {
  Attempt,
  CallerContext,
  CausalUpdate,
  ForcedUpdate,
  Json,
  Lookup,
  Outside,
  Query,
  QueryContext,
  ScopeDefinition,
  ServiceDefinition,
  ServiceInput,
  Setting,
  Update,
  UpdateContext,
  ApplyContext,
  WriteTime,
} from './engine/contract/contract.js';
export type {
  JobDefinition,
  ScheduleOptions,
  Scheduling,
} from './engine/contract/job-definition.js';
export type { JobContext } from './engine/service/job-code.js';
export { defineService } from './engine/service/define.js';
export type {
  CallsOf,
  Decision,
  JobsOf,
  Service,
  ServiceScopes,
  TypedService,
} from './engine/service/define.js';
export { rowsAsArrays } from './engine/sql/rows-as-arrays.js';
export type { FileReference, ScopeKey } from './base/file-reference.js';
export { file } from './engine/merged/file.js';
export type { FileOptions } from './engine/merged/file.js';
export type { FileUrlOptions, TransferOptions } from './files/api.js';
export { fileUrl } from './files/file-url.js';
export { describeFile, downloadFile, uploadFile } from './files/transfer.js';
export { defineTable } from './engine/contract/table-definition.js';
export type {
  EditOptions,
  UpsertOptions,
  MergedDatabase,
  TableDefinition,
} from './engine/contract/table-definition.js';
export type { OrderLine, Shortage } from './services/hungry/cart.js';
export type { Delivery } from './services/hungry/cart.js';
export { hungry } from './services/hungry/hungry.js';
export { kv } from './services/kv/kv.js';
export { movies } from './services/movies/movies.js';
export type { TraceEvent } from './wire/messages.js';

/**
 * Starts a cluster in this process, and resolves once all replicas and front ends are ready. Rejects
 * with HearsayError INVALID for wrong numbers or data. If the start fails, nothing is left running.
 */
export async function startCluster<Known extends Service>(
  options: ClusterOptions<Known>,
): Promise<Cluster> {
  // Loaded on demand: most programs need only the client, and the servers double the load time.
  const { startInProcess } = await import('./tools/cluster/in-process.js');
  return startInProcess(options);
}
