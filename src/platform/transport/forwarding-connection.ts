import type { CloseReason, Connection, ProvedCredential } from '../ports/transport.js';

/** Forwards every call to an inner connection. A subclass sets the inner handlers, and overrides what it changes. */
export abstract class ForwardingConnection implements Connection {
  onFrame: Connection['onFrame'] = () => {};
  onClose: Connection['onClose'] = () => {};
  protected readonly inner: Connection;

  constructor(inner: Connection) {
    this.inner = inner;
  }

  get remote(): string {
    return this.inner.remote;
  }

  get clientAddress(): string | null {
    return this.inner.clientAddress ?? null;
  }

  get crossOrigin(): string | null {
    return this.inner.crossOrigin ?? null;
  }

  get proxyHost(): string | null {
    return this.inner.proxyHost ?? null;
  }

  get credential(): ProvedCredential | null {
    return this.inner.credential ?? null;
  }

  get bufferedBytes(): number {
    return this.inner.bufferedBytes;
  }

  send(frame: Uint8Array): void {
    this.inner.send(frame);
  }

  accepted(): void {
    this.inner.accepted();
  }

  allowQuiet(quietMs: () => number): void {
    this.inner.allowQuiet?.(quietMs);
  }

  close(reason: CloseReason): void {
    this.inner.close(reason);
  }
}
