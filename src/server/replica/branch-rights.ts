/** The messages that a voting member accepts from a branch (rule M2). A kind that is not listed here is forbidden. */

import { RESOLUTIONS } from '../../wire/failed-updates.js';
import type { Hello, Message, MessageKind } from '../../wire/messages.js';

/** Add a kind only if a stolen branch may send it, with any content. */
const ALLOWED_FROM: Readonly<Record<Hello['role'], ReadonlySet<MessageKind>>> = {
  client: new Set(),
  joiner: new Set(['get-snapshot']),
  frontend: new Set([
    'update',
    'query',
    'cancel',
    'follow-ranges',
    'follow-table',
    'status-request',
  ]),
  replica: new Set([
    'heartbeat',
    'gossip',
    'gossip-acknowledged',
    'offer',
    'fetch',
    'fetched',
    'forward',
    'frozen',
    'get-segment',
    'overrun',
    'state-check',
    'branch-report',
    // These count only as answers to the member's own questions (rule K12).
    'status-report',
    'declined',
    // A branch sends these while it is a learner, and counts in no quorum.
    'get-state',
    'prepare-ok',
    'snapshot-turn',
  ]),
};

export function isAllowedFromBranch(message: Message, from: Hello['role']): boolean {
  // A retry or discard of a failed update is an operator's request that travels as an update.
  const isResolution = 'operation' in message && RESOLUTIONS.has(message.operation);
  return ALLOWED_FROM[from].has(message.kind) && !isResolution;
}

/** Whether the sender is a branch, its front end, or a process that is to become a branch. */
export function isOfBranch(hello: Hello): boolean {
  if (hello.role === 'replica') return hello.branch !== undefined;
  if (hello.role === 'frontend') return hello.isAtBranch === true;
  return hello.role === 'joiner' && hello.isBranch === true;
}
