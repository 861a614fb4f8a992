/** Checks the messages that a replica receives after the handshake. */

import { HearsayError } from '../../base/errors.js';
import type { UpdateBody } from '../../log/record.js';
import { type CoreMessage, DRIVER_KINDS } from '../../replica/interface/events.js';
import { type Hello, kindsSent, type Message } from '../../wire/messages.js';
import type { UpdateBodies } from '../../engine/execution/index.js';

const ACCEPTED_FROM = {
  client: kindsSent('client > replica'),
  frontend: kindsSent('frontend > replica'),
  replica: kindsSent('replica > replica'),
  joiner: kindsSent('joiner > replica'),
};

const CORE_KINDS = new Set([...ACCEPTED_FROM.frontend, ...ACCEPTED_FROM.replica]);
for (const kind of DRIVER_KINDS) CORE_KINDS.delete(kind);

export const isForCore = (message: Message): message is CoreMessage => CORE_KINDS.has(message.kind);

/** Returns an error if the role may not send the message or its records are invalid, and null otherwise. */
export function refusalOfMessage(
  message: Message,
  from: Hello['role'],
  bodies: Pick<UpdateBodies, 'checkRecords' | 'checkEntries' | 'checkForward'>,
  isPeerNewer = false,
  isObsolete?: (update: UpdateBody) => boolean,
): HearsayError | null {
  if (!ACCEPTED_FROM[from].has(message.kind)) {
    const sender = from === 'frontend' ? 'a front end' : `a ${from}`;
    return new HearsayError('INVALID', `${sender} may not send ${message.kind} to a replica`);
  }
  try {
    if ('records' in message) bodies.checkRecords(message.records, isPeerNewer, isObsolete);
    if ('entries' in message) bodies.checkEntries(message.entries ?? [], isPeerNewer);
    if (message.kind === 'forward') bodies.checkForward(message, isPeerNewer);
    return null;
  } catch (error) {
    if (error instanceof HearsayError) return error;
    throw error;
  }
}
