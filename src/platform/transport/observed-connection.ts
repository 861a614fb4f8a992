import type { Connection } from '../ports/transport.js';
import { ForwardingConnection } from './forwarding-connection.js';

/** Reports the end of a connection to `onEnd` too, however often the owner replaces `onClose`. */
export class ObservedConnection extends ForwardingConnection {
  constructor(inner: Connection, onEnd: () => void) {
    super(inner);
    inner.onFrame = (frame) => this.onFrame(frame);
    inner.onClose = (error) => {
      this.onClose(error);
      onEnd();
    };
  }
}
