/** The form of a codec for one kind of message. */

import type { Field } from './fields.js';
import type { MessageKind, MessageOf } from './messages.js';

export interface Codec<Kind extends MessageKind> {
  /** Stands for the kind on the wire. */
  readonly number: number;
  /** The protocol version that added the message. Older peers are not sent it. */
  readonly since?: number;
  readonly body: Field<Omit<MessageOf<Kind>, 'kind'>>;
}
