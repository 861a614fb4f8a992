/** What the exchanges with a shared key and with a branch's credential have in common. */

import { HearsayError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { decodeFrame, encodeFrames } from '../../wire/codec.js';
import type { Message } from '../../wire/messages.js';
import type { Scheduler } from '../ports/scheduler.js';
import type { Connection } from '../ports/transport.js';
import { describeTimeout } from '../runtime/network-errors.js';
import { unauthorized } from './tokens.js';

export const REMEDY =
  'give all replicas and front ends the same --cluster-key FILE (or HEARSAY_CLUSTER_KEY)';

/** Sends a frame of the dialler, and resolves with what `onAnswer` makes of the listener's next frame. */
export function exchange<Result>(
  { connection, address, scheduler }: Dialling,
  frame: Uint8Array,
  onAnswer: (answer: Uint8Array) => Result | Promise<Result>,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const limit = scheduler.after(LIMITS.dialMs, () => {
      reject(new Error(describeTimeout(address, LIMITS.dialMs)));
      connection.close({ kind: 'protocol-error', message: 'no answer to the cluster key' });
    });
    connection.onClose = (error) => {
      limit.cancel();
      reject(new Error(error ?? `${address} closed the connection`));
    };
    connection.onFrame = (answer) => {
      limit.cancel();
      connection.onFrame = () => {};
      connection.onClose = () => {};
      resolve(onAnswer(answer));
    };
    connection.send(frame);
  });
}

export interface Dialling {
  readonly connection: Connection;
  readonly address: string;
  readonly scheduler: Scheduler;
}

/** Closes a dialled connection, and returns another that delivers the reason to the caller of `dial`. */
export function refused({ connection, scheduler }: Dialling, refusal: HearsayError): Connection {
  connection.close({ kind: 'normal', message: 'refused' });
  return new RefusedConnection(connection.remote, refusal, scheduler);
}

/** Replaces a connection that failed the proof: delivers the reason, then closes. */
class RefusedConnection implements Connection {
  onFrame: (frame: Uint8Array) => void = () => {};
  onClose: (error: string | null) => void = () => {};
  readonly remote: string;
  readonly bufferedBytes = 0;
  #isClosed = false;

  constructor(remote: string, refusal: HearsayError, scheduler: Scheduler) {
    this.remote = remote;
    scheduler.soon(() => {
      if (!this.#isClosed) this.onFrame(rejection(refusal));
      this.onClose(null);
    });
  }

  send(): void {}

  accepted(): void {}

  close(): void {
    this.#isClosed = true;
  }
}

/** Checks that the next hello has the name used in the proof. Anonymous questions are exempt. */
export function expectNamed(connection: Connection, name: Name): void {
  const { onFrame } = connection;
  connection.onFrame = (frame) => {
    connection.onFrame = onFrame;
    const hello = messageIn(frame);
    const isOther = hello?.kind === 'hello' && 'name' in hello && hello.name !== name;
    if (!isOther || hello.role === 'joiner') return onFrame(frame);
    const words = `${name} authenticated with the cluster key, but the hello names ${hello.name}`;
    connection.send(rejection(unauthorized(words)));
    connection.close({ kind: 'protocol-error', message: words });
  };
}

/** Returns the peer's reason for refusing. A peer without a key reads the opening as a broken frame. */
export function refusalIn(frame: Uint8Array): HearsayError {
  const message = messageIn(frame);
  if (message?.kind === 'rejected' && message.code !== 'INVALID') {
    return new HearsayError(message.code, message.message);
  }
  return unauthorized(`this process has a cluster key, but the peer has none: ${REMEDY}`);
}

export function messageIn(frame: Uint8Array): Message | null {
  try {
    return decodeFrame(frame)[0] ?? null;
  } catch (error) {
    if (error instanceof HearsayError) return null;
    throw error;
  }
}

export function rejection({ code, message }: HearsayError): Uint8Array {
  const [frame] = encodeFrames([{ kind: 'rejected', code, message }]);
  return frame as Uint8Array;
}
