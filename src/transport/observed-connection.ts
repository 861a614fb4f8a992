import type { CloseReason, Connection } from '../ports/transport.js';

/** Reports the end of a connection to `onEnd` too, however often the owner replaces `onClose`. */
export class ObservedConnection implements Connection {
  onFrame: (frame: Uint8Array) => void = () => {};
  onClose: (error: string | null) => void = () => {};
  readonly #inner: Connection;

  constructor(inner: Connection, onEnd: () => void) {
    this.#inner = inner;
    inner.onFrame = (frame) => this.onFrame(frame);
    inner.onClose = (error) => {
      this.onClose(error);
      onEnd();
    };
  }

  get remote(): string {
    return this.#inner.remote;
  }

  get proxyHost(): string | null {
    return this.#inner.proxyHost ?? null;
  }

  get bufferedBytes(): number {
    return this.#inner.bufferedBytes;
  }

  send(frame: Uint8Array): void {
    this.#inner.send(frame);
  }

  accepted(): void {
    this.#inner.accepted();
  }

  close(reason: CloseReason): void {
    this.#inner.close(reason);
  }
}
