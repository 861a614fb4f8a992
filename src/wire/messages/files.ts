/** The messages that move the bytes of files, one piece at a time. */

import { LIMITS } from '../../base/limits.js';
import { message, type MessagesOf, RELAYED_REPLY } from '../declaration.js';
import { args, bytes, code, flag, longText, oneOf, requestId, text, whole } from '../fields.js';

const content = bytes(LIMITS.filePieceBytes);
const piece = { offset: whole(), length: whole(), content };

export const FILE_MESSAGES = {
  /** `file` has the arguments of the query `!file`. For `url`, `length` is the lifetime in ms. */
  'client-file': message(210, 'client > frontend', {
    requestId,
    action: oneOf(['read', 'write', 'url']),
    user: text(),
    file: args,
    ...piece,
  }),
  /**
   * Names a file by its id, so a client must be an operator. A listing returns the lines after `id`.
   */
  'stored-file': message(211, ['client > frontend', 'frontend > replica', 'replica > replica'], {
    requestId,
    action: oneOf([
      ...(['read', 'write', 'list', 'offer', 'missing'] as const),
      ...(['move', 'moves', 'is-source', 'unnamed', 'erasable', 'erase', 'erased'] as const),
    ]),
    id: text(),
    ...piece,
  }),
  /** After a write, `offset` bytes have arrived. `suffices` means that the file needs no copy at another member. */
  'file-reply': message(212, [...RELAYED_REPLY, 'replica > replica'], {
    requestId,
    outcome: oneOf(['done', 'partial', 'busy', 'missing', 'unnamed']),
    offset: whole(),
    suffices: flag,
    content,
  }),
  'file-error': message(213, ['replica > frontend', 'replica > replica'], {
    requestId,
    code,
    message: longText,
  }),
};

type Messages = MessagesOf<typeof FILE_MESSAGES>;

export type ClientFile = Omit<Messages['client-file'], 'requestId'>;
export type StoredFile = Omit<Messages['stored-file'], 'requestId'>;
export type FileReply = Omit<Messages['file-reply'], 'requestId'>;
