/**
 * Translates the messages that an older peer would drop or misread. Each link applies this before it encodes, so
 * senders treat all peers alike. The codec then omits the remaining newer messages and fields.
 */

import type { ErrorCode } from '../base/errors.js';
import type { Name } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import type { FrontendHello, Hello, Message } from '../wire/messages.js';
import { NEWEST_PROTOCOL } from '../wire/versions.js';
import { type Capability, supports } from './capabilities.js';

interface Peer {
  readonly role: Hello['role'] | null;
  readonly name: Name | null;
  readonly version: number;
}

/** Returns the messages to send. Adds to `replies` the answers that are given in the peer's place. */
export function translateFor<Receiver extends Peer>(
  peer: Receiver,
  messages: readonly Message[],
  replies: [Receiver, Message][],
): readonly Message[] {
  if (peer.version === NEWEST_PROTOCOL) return messages;
  const lacks = (capability: Capability): boolean => !supports(peer.version, capability);
  const replyTo = peer.role === 'frontend' ? frontendReply : replicaReply;
  return messages.flatMap((message): Message[] => {
    // The front end would report success. EXPIRED is its only code that is final and leaves the outcome open.
    if (message.kind === 'acknowledged' && message.failure !== undefined && lacks('failedUpdates'))
      return [declined(message, 'EXPIRED', message.failure)];
    const reply = peer.name === null ? null : replyTo(message, peer.name, lacks);
    if (reply === null) return [message];
    replies.push([peer, reply]);
    return [];
  });
}

/** How many updates of a burst a session may have in flight at this front end (rule A27). */
export const burstLimitOf = (frontend: FrontendHello | null): number =>
  supports(frontend?.protocol[1] ?? 0, 'bursts') ? LIMITS.burstUpdates : 1;

type Reply = (request: Message, name: Name, lacks: (what: Capability) => boolean) => Message | null;

export const noStoredUpdates = (name: Name): string =>
  `upgrade the front end ${name} to send stored updates`;

const frontendReply: Reply = (request, name, lacks) => {
  const { kind } = request;
  const isUpdate = kind === 'client-update';
  if ((kind === 'get-time' || (isUpdate && request.isStored === true)) && lacks('storedUpdates'))
    return failed(request, 'VERSION', noStoredUpdates(name));
  if (isUpdate && request.durability === 'two-zones' && lacks('durability'))
    return failed(request, 'VERSION', `upgrade the front end ${name} to use minZones`);
  if (kind === 'get-changes' && lacks('history'))
    return failed(request, 'VERSION', `upgrade the front end ${name} to read changes`);
  if (kind === 'get-failed-updates' && lacks('failedUpdates'))
    return failed(request, 'VERSION', `upgrade the front end ${name} to list failed updates`);
  if (kind === 'rebuild' && lacks('rebuild'))
    return failed(request, 'REFUSED', 'upgrade the front end before you rebuild a replica');
  return null;
};

const replicaReply: Reply = (request, name, lacks) => {
  const { kind } = request;
  // The replica would ignore a predecessor, and would acknowledge a group after it has stored one update.
  if (kind === 'update' && (request.follows ?? request.more) !== undefined && lacks('bursts'))
    return declined(request, 'UNAVAILABLE', `${name} accepts only one update at a time`);
  if (kind === 'get-changes' && lacks('history'))
    return declined(request, 'REFUSED', 'a replica runs a release without history');
  if (kind === 'snapshot-turn' && request.step === 'ask' && lacks('snapshotLock'))
    return { ...request, step: 'grant', name };
  return null;
};

type Refusal = (request: { requestId: number }, code: ErrorCode, message: string) => Message;

const declined: Refusal = ({ requestId }, code, message) => ({
  kind: 'declined',
  requestId,
  code,
  message,
});

const failed: Refusal = ({ requestId }, code, message) => ({
  kind: 'failed',
  requestId,
  code,
  message,
  definite: true,
});
