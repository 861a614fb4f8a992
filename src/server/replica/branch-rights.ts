/** What a voting member accepts from a branch (rules M2, M4). A kind of message that is not listed here is forbidden. */

import { frontendName, memberOf, type Name, nameOf, type Origin } from '../../base/ids.js';
import { ZERO_BALLOT } from '../../timestamp/ballot.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { isOperatorsUpdate } from '../../engine/execution/index.js';
import type { Hello, Message, MessageKind } from '../../wire/messages.js';
import { ANONYMOUS } from '../shared/ask.js';

/** Add a kind only if a stolen branch may send it with any content, or let `ownPartOf` remove the rest. */
const ALLOWED_FROM: Readonly<Record<Hello['role'], ReadonlySet<MessageKind>>> = {
  client: new Set(),
  joiner: new Set(['get-snapshot']),
  frontend: new Set(['update', 'query', 'cancel', 'follow-ranges', 'status-request']),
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
    // A branch holds all rows, and a member verifies the hash of each file.
    'stored-file',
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
  // These requests of operators and members travel as updates.
  if ('operation' in message && isOperatorsUpdate(message.operation)) return false;
  if (message.kind === 'stored-file' && ['offer', 'erase'].includes(message.action)) return false;
  return ALLOWED_FROM[from].has(message.kind);
}

/** Whether the sender is a branch, its front end, or a process that is to become a branch. */
export function isOfBranch(hello: Hello): boolean {
  if (hello.role === 'replica') return hello.branch !== undefined;
  if (hello.role === 'frontend') return hello.isAtBranch === true;
  return hello.role === 'joiner' && hello.isBranch === true;
}

/** Whether a hello introduces the branch that the credential admits, its front end, or a mere question (rule M4). */
export function isHelloOf(branch: Name, hello: Hello): boolean {
  if (hello.role === 'client') return false;
  if (hello.role === 'joiner' && hello.name === ANONYMOUS) return true;
  if (!isOfBranch(hello)) return false;
  if (hello.role === 'frontend') return hello.name === frontendName(branch);
  if (hello.role === 'joiner') return hello.name === branch;
  const { name, memberId, origin } = hello;
  return name === branch && nameOf(memberId) === branch && memberOf(origin) === memberId;
}

/** Removes what a hello says about other replicas (rule M4). */
export function ownPartOfHello(hello: Hello): Hello {
  if (hello.role === 'frontend') return { ...hello, operations: [] };
  return hello.role === 'replica'
    ? { ...hello, members: [], known: undefined, rememberedFromMs: undefined }
    : hello;
}

/** Removes what an allowed message says for other replicas or for the forced log. Returns null if nothing is left (rule M4). */
export function ownPartOf(branch: Name, message: Message): Message | null {
  const isOwn = ({ origin }: { readonly origin: Origin }): boolean => nameOf(origin) === branch;
  switch (message.kind) {
    case 'gossip': {
      const { entries: _, ...rest } = message;
      return { ...rest, epoch: 0, records: message.records.filter(isOwn) };
    }
    case 'fetched':
      return { ...message, epoch: 0, records: message.records.filter(isOwn), entries: [] };
    case 'frozen': {
      const own = [...message.replicaTimestamp].filter(([origin]) => isOwn({ origin }));
      return { ...message, replicaTimestamp: VectorTimestamp.of(own) };
    }
    case 'heartbeat': {
      const { absentLaggard: _, ...rest } = message;
      const standing = { ...message.standing, view: ZERO_BALLOT, lnv: ZERO_BALLOT, primary: null };
      return { ...rest, epoch: 0, standing, isLogOverflowing: false, confirmedSeq: 0 };
    }
    case 'overrun':
      // A member adopts this verdict without a vote, and derives it from `stuckAt` (rule A26).
      return message.report === 'failed' ? null : { ...message, stuckAt: null };
    default:
      return message;
  }
}
