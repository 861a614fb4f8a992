/**
 * Translates the messages that an older peer would drop or misread. Each link applies this before it encodes, so
 * senders treat all peers alike. The codec then omits the remaining newer messages and fields.
 */

import type { Name } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import type { OperationDescription } from '../base/operation-description.js';
import { tableOf } from '../base/rows/range-names.js';
import type { Failed, FrontendHello, Hello, Message } from '../wire/messages.js';
import type { ClientFile, StoredFile } from '../wire/messages/files.js';
import { NEWEST_PROTOCOL } from '../wire/versions.js';
import { type Capability, supports } from './capabilities.js';
import { withReleasedProbes } from './probes.js';

type Peer = Readonly<{ role: Hello['role'] | null; name: Name | null; version: number }>;
type Lacks = (capability: Capability) => boolean;

/** Returns the messages to send. Adds to `replies` the answers that are given in the peer's place. */
export function translateFor<Receiver extends Peer>(
  peer: Receiver,
  messages: readonly Message[],
  replies: [Receiver, Message][],
): readonly Message[] {
  const { role, name, version } = peer;
  if (version === NEWEST_PROTOCOL || name === null) return messages;
  const lacks: Lacks = (capability) => !supports(version, capability);
  return messages.flatMap((message): Message[] => {
    if (
      message.kind === 'acknowledged' &&
      message.failure !== undefined &&
      lacks('failedUpdates')
    ) {
      // The front end would report success. EXPIRED is its only code that is final and leaves the outcome open.
      const { requestId, failure } = message;
      return [{ kind: 'declined', requestId, code: 'EXPIRED', message: failure }];
    }
    if (message.kind === 'answer' && message.tables !== undefined && lacks('ranges')) {
      // The front end would pass the names on to older replicas, which never report a range.
      return [{ ...message, tables: [...new Set(message.tables.map(tableOf))] }];
    }
    const isQuery = message.kind === 'query' || message.kind === 'client-query';
    if (isQuery && message.timeoutMs > LIMITS.timeoutMs && lacks('longQueries'))
      return [...translateFor(peer, [{ ...message, timeoutMs: LIMITS.timeoutMs }], replies)];
    if (message.kind === 'query' && lacks('probes')) return [withReleasedProbes(message)];
    const reply = (role === 'frontend' ? frontendReply : replicaReply)(message, name, lacks);
    if (reply !== null) replies.push([peer, reply]);
    return reply === null ? [message] : [];
  });
}

function frontendReply(request: Message, name: Name, lacks: Lacks): Failed | null {
  if (!('requestId' in request)) return null;
  const { kind, requestId } = request;
  const refuse = (purpose: string): Failed => {
    const message = `upgrade the front end ${name} to ${purpose}`;
    return { kind: 'failed', requestId, code: 'VERSION', message, definite: true };
  };
  const update = kind === 'client-update' ? request : null;
  if ((kind === 'get-time' || update?.isStored === true) && lacks('storedUpdates'))
    return refuse('send stored updates');
  if (update?.calledAtMs !== undefined && lacks('callTimes'))
    return refuse('send updates of edition 3');
  if (update?.durability === 'two-zones' && lacks('durability')) return refuse('use minZones');
  if (kind === 'set-credential' && lacks('credentials')) return refuse('enrol or revoke a branch');
  if ((kind === 'client-file' || kind === 'stored-file') && lacks('files'))
    return refuse('use files');
  if ((kind === 'client-file' || kind === 'stored-file') && lacks(capabilityFor(request.action)))
    return refuse('erase files, or get their URLs');
  if (kind === 'get-changes' && lacks('history')) return refuse('read changes');
  if (kind === 'get-failed-updates' && lacks('failedUpdates')) return refuse('list failed updates');
  if (kind === 'unsettled' && lacks('unsettledUpdates')) return refuse('list unsettled updates');
  if (kind === 'inspect' && lacks('inspection')) return refuse('look inside a replica');
  if (kind === 'get-faults' && lacks('serviceFaults')) return refuse('list errors of the service');
  if (isExperiment(request) && lacks('experiments')) return refuse('run this experiment');
  if (kind === 'stop-query' && lacks('longQueries')) return refuse('stop a query');
  if (kind !== 'rebuild' || !lacks('rebuild')) return null;
  return { ...refuse('rebuild a replica'), code: 'REFUSED' };
}

const isExperiment = (request: Message): boolean =>
  request.kind === 'control'
    ? request.action === 'crash' || request.action === 'connect-stale'
    : request.kind === 'client-query' && request.replica !== undefined;

function replicaReply(request: Message, name: Name, lacks: Lacks): Message | null {
  const { kind } = request;
  // The replica would ignore a predecessor, and would acknowledge a group after it has stored one update.
  if (kind === 'update' && (request.follows ?? request.more) !== undefined && lacks('bursts')) {
    const message = `${name} accepts only one update at a time`;
    return { kind: 'declined', requestId: request.requestId, code: 'UNAVAILABLE', message };
  }
  if (kind === 'get-changes' && lacks('history')) {
    const message = 'a replica runs a release without history';
    return { kind: 'declined', requestId: request.requestId, code: 'REFUSED', message };
  }
  if (kind === 'get-faults' && lacks('serviceFaults'))
    return { kind: 'status-report', requestId: request.requestId, report: [] };
  if (kind === 'inspect' && lacks('inspection')) {
    const message = `upgrade the replica ${name} to look inside it`;
    return { kind: 'declined', requestId: request.requestId, code: 'VERSION', message };
  }
  if (kind === 'stop-query' && lacks('longQueries')) {
    const message = `upgrade the replica ${name} to stop a query`;
    return { kind: 'declined', requestId: request.requestId, code: 'VERSION', message };
  }
  if (kind === 'set-credential' && lacks('credentials')) {
    const message = `upgrade the replica ${name} to enrol or revoke a branch`;
    return { kind: 'declined', requestId: request.requestId, code: 'VERSION', message };
  }
  const asksForLock = kind === 'snapshot-turn' && request.step === 'ask';
  return asksForLock && lacks('snapshotLock') ? { ...request, step: 'grant', name } : null;
}

/** What a peer needs for a request about files. */
export const capabilityFor = (action: (ClientFile | StoredFile)['action']): Capability =>
  ['read', 'write', 'list', 'offer', 'missing'].includes(action) ? 'files' : 'fileNotes';

export const noStoredUpdates = (name: Name): string =>
  `upgrade the front end ${name} to send stored updates`;

/** Whether an update may be part of a burst at this front end, once its arguments are complete (rule A27). */
export const mayFollowAt = (
  frontend: FrontendHello | null,
  operation: OperationDescription | undefined,
): boolean =>
  operation?.ordering === 'causal' &&
  (!operation.hasCheck || supports(frontend?.protocol[1] ?? 0, 'checkedBursts'));

/** How many updates of a burst a session may have in flight at this front end (rule A27). */
export const burstLimitOf = (frontend: FrontendHello | null): number =>
  supports(frontend?.protocol[1] ?? 0, 'bursts') ? LIMITS.burstUpdates : 1;
