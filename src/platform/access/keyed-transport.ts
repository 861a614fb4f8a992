/**
 * Connects only processes that share a cluster key. The proof adds one exchange at the start, and nothing to later
 * messages. A connection ends when its key is removed. The caller of `dial` sees a refusal as a `rejected` message.
 */

import { HearsayError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Scheduler } from '../ports/scheduler.js';
import type { Connection, Listener, ListenInit, Transport } from '../ports/transport.js';
import { TroubleLog } from '../runtime/trouble-log.js';
import { parseAddress } from '../transport/address.js';
import { describeTimeout } from '../runtime/network-errors.js';
import { decodeFrame, encodeFrames } from '../../wire/codec.js';
import type { Message } from '../../wire/messages.js';
import { CredentialCheck } from './credential-check.js';
import {
  challengeFrame,
  drawNonce,
  isChallengeOf,
  isProofOf,
  openingFrame,
  proofFrame,
  readChallenge,
  readOpening,
} from './proof.js';
import type { SharedKey } from './shared-keys.js';

export interface KeyedTransportInit {
  readonly inner: Transport;
  readonly scheduler: Scheduler;
  /** The name in this process's hello. */
  readonly name: Name;
  /** The valid keys, the preferred key first. */
  readonly keys: () => readonly SharedKey[];
  /** Incoming connections need a key too. False at a front end, because clients have no key. */
  readonly guards: boolean;
}

const REMEDY =
  'give all replicas and front ends the same --cluster-key FILE (or HEARSAY_CLUSTER_KEY)';

export class KeyedTransport implements Transport {
  readonly #init: KeyedTransportInit;
  readonly #check: CredentialCheck<readonly SharedKey[]>;

  constructor(init: KeyedTransportInit) {
    this.#init = init;
    this.#check = new CredentialCheck(init.scheduler, init.keys);
  }

  async listen(init: ListenInit): Promise<Listener> {
    const { inner, scheduler, guards } = this.#init;
    if (!guards) return inner.listen(init);
    const troubles = new TroubleLog(scheduler, {
      say: (_, words) => init.onNuisance?.(words),
    });
    return inner.listen({
      ...init,
      onConnection: (connection) => this.#admit(connection, init, troubles),
    });
  }

  async dial(address: string): Promise<Connection> {
    const { inner, scheduler, name, keys } = this.#init;
    const connection = await inner.dial(address);
    const own = { name, nonce: drawNonce() };
    return new Promise((resolve, reject) => {
      const limit = scheduler.after(LIMITS.dialMs, () => {
        reject(new Error(describeTimeout(address, LIMITS.dialMs)));
        connection.close({ kind: 'protocol-error', message: 'no answer to the cluster key' });
      });
      connection.onClose = (error) => {
        limit.cancel();
        reject(new Error(error ?? `${address} closed the connection`));
      };
      connection.onFrame = (frame) => {
        limit.cancel();
        connection.onFrame = () => {};
        connection.onClose = () => {};
        const challenge = readChallenge(frame);
        const key = keys().find(({ id }) => id === challenge?.keyId);
        if (challenge !== null && key !== undefined && isChallengeOf(key, own, challenge)) {
          connection.send(proofFrame(own, challenge, key));
          resolve(this.#boundTo(key, connection));
          // By then the owner has set its handlers, and the answer to its hello has not arrived yet.
          return scheduler.soon(() => expectNamed(connection, challenge.name));
        }
        const refusal = challenge === null ? refusalIn(frame) : unproved('the peer');
        connection.close({ kind: 'normal', message: 'refused' });
        resolve(new RefusedConnection(connection.remote, refusal, scheduler));
      };
      connection.send(openingFrame(own, keys()));
    });
  }

  #boundTo({ id }: SharedKey, connection: Connection): Connection {
    return this.#check.bind(connection, (keys) =>
      keys.some((key) => key.id === id) ? null : `the cluster key ${id} was removed`,
    );
  }

  #admit(connection: Connection, { onConnection }: ListenInit, troubles: TroubleLog): void {
    const { name, keys } = this.#init;
    const own = { name, nonce: drawNonce() };
    const refuse = (error: HearsayError, who: string | null): void => {
      const place = who ?? parseAddress(connection.remote)?.host ?? connection.remote;
      const words = `refused: ${error.message}`;
      const line = `${who === null ? '' : `${who} at `}${connection.remote} ${words}`;
      troubles.tell({ level: 'warn', place, words, line });
      connection.onFrame = () => {};
      connection.send(rejection(error));
      connection.close({ kind: 'protocol-error', message: error.message });
    };
    connection.onClose = () => {};
    connection.onFrame = (frame) => {
      const opening = readOpening(frame);
      if (opening === null) return refuse(unasked(name, messageIn(frame)), null);
      const key = keys().find(({ id }) => opening.keyIds.includes(id));
      if (key === undefined) {
        const ids = (all: readonly string[]): string => all.join(', ') || 'none';
        const words =
          `${name} has the cluster key ${ids(keys().map(({ id }) => id))}, ${opening.name} has ` +
          `${ids(opening.keyIds)}: ${REMEDY}`;
        return refuse(unauthorized(words), opening.name);
      }
      connection.send(challengeFrame(opening, own, key));
      connection.onFrame = (answer) => {
        if (!isProofOf(key, answer, opening, own)) {
          return refuse(unproved(opening.name), opening.name);
        }
        onConnection(this.#boundTo(key, connection));
        expectNamed(connection, opening.name);
      };
    };
  }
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
function expectNamed(connection: Connection, name: Name): void {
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
function refusalIn(frame: Uint8Array): HearsayError {
  const message = messageIn(frame);
  if (message?.kind === 'rejected' && message.code !== 'INVALID') {
    return new HearsayError(message.code, message.message);
  }
  return unauthorized(`this process has a cluster key, but the peer has none: ${REMEDY}`);
}

/** The error for a peer that starts without a key. */
function unasked(name: Name, message: Message | null): HearsayError {
  const isClient = message?.kind === 'hello' && message.role === 'client';
  return unauthorized(
    isClient
      ? `${name} is a replica; clients connect to a front end`
      : `${name} asks for a cluster key, but received none: ${REMEDY}`,
  );
}

function messageIn(frame: Uint8Array): Message | null {
  try {
    return decodeFrame(frame)[0] ?? null;
  } catch (error) {
    if (error instanceof HearsayError) return null;
    throw error;
  }
}

/** A peer that names a key but cannot prove it is replaying an overheard exchange. */
const unproved = (who: string): HearsayError =>
  unauthorized(
    `${who} names a cluster key and does not have it, which suggests a replay: identify ` +
      'that peer, and replace the key if it may have leaked',
  );

const unauthorized = (message: string): HearsayError => new HearsayError('UNAUTHORIZED', message);

function rejection({ code, message }: HearsayError): Uint8Array {
  const [frame] = encodeFrames([{ kind: 'rejected', code, message }]);
  return frame as Uint8Array;
}
