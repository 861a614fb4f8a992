/**
 * Connects only processes that share a cluster key. The proof adds one exchange at the start, and nothing to later
 * messages. A connection ends when its key is removed. The caller of `dial` sees a refusal as a `rejected` message.
 */

import type { HearsayError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import type { Scheduler } from '../ports/scheduler.js';
import type { Connection, Listener, ListenInit, Transport } from '../ports/transport.js';
import { ProblemLog } from '../runtime/problem-log.js';
import { parseAddress } from '../transport/address.js';
import type { Message } from '../../wire/messages.js';
import type { BranchDoor } from './branch/door.js';
import { readBranchOpening } from './branch/proof.js';
import { CredentialCheck } from './credential-check.js';
import {
  exchange,
  expectNamed,
  messageIn,
  refusalIn,
  refused,
  rejection,
  REMEDY,
} from './key-exchange.js';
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
import { unauthorized } from './tokens.js';

export interface KeyedTransportInit {
  readonly inner: Transport;
  readonly scheduler: Scheduler;
  /** The name in this process's hello. */
  readonly name: Name;
  /** The valid keys, the preferred key first. */
  readonly keys: () => readonly SharedKey[];
  /** Incoming connections need a key too. False at a front end, because clients have no key. */
  readonly guards: boolean;
  /** At a voting member, admits the branches that have a credential. */
  readonly branches?: BranchDoor | undefined;
}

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
    const problems = new ProblemLog(scheduler, {
      say: (_, words) => init.onRejected?.(words),
    });
    return inner.listen({
      ...init,
      onConnection: (connection) => this.#admit(connection, init, problems),
    });
  }

  async dial(address: string): Promise<Connection> {
    const { inner, scheduler, name, keys } = this.#init;
    const connection = await inner.dial(address);
    const own = { name, nonce: drawNonce() };
    const dialling = { connection, address, scheduler };
    return exchange(dialling, openingFrame(own, keys()), (frame) => {
      const challenge = readChallenge(frame);
      if (challenge === null) return refused(dialling, refusalIn(frame));
      const key = keys().find(({ id }) => id === challenge.keyId);
      if (key === undefined || !isChallengeOf(key, own, challenge))
        return refused(dialling, unproved('the peer'));
      connection.send(proofFrame(own, challenge, key));
      // By then the owner has set its handlers, and the answer to its hello has not arrived yet.
      scheduler.soon(() => expectNamed(connection, challenge.name));
      return this.#boundTo(key, connection);
    });
  }

  #boundTo({ id }: SharedKey, connection: Connection): Connection {
    return this.#check.bind(connection, (keys) =>
      keys.some((key) => key.id === id) ? null : `the cluster key ${id} was removed`,
    );
  }

  #admit(connection: Connection, { onConnection }: ListenInit, problems: ProblemLog): void {
    const { name, keys, branches } = this.#init;
    const own = { name, nonce: drawNonce() };
    const refuse = (error: HearsayError, who: string | null): void => {
      const place = who ?? parseAddress(connection.remote)?.host ?? connection.remote;
      const words = `refused: ${error.message}`;
      const line = `${who === null ? '' : `${who} at `}${connection.remote} ${words}`;
      problems.tell({
        level: error.code === 'UNAVAILABLE' ? 'detail' : 'warn',
        place,
        words,
        line,
      });
      connection.onFrame = () => {};
      connection.send(rejection(error));
      connection.close({ kind: 'protocol-error', message: error.message });
    };
    connection.onClose = () => {};
    connection.onFrame = (frame) => {
      const ofBranch = readBranchOpening(frame);
      if (ofBranch !== null && branches !== undefined)
        return branches.admit(connection, [ofBranch, own], onConnection, (error) =>
          refuse(error, ofBranch.name),
        );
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

/** The error for a peer that starts without a key. */
function unasked(name: Name, message: Message | null): HearsayError {
  const isClient = message?.kind === 'hello' && message.role === 'client';
  return unauthorized(
    isClient
      ? `${name} is a replica; clients connect to a front end`
      : `${name} asks for a cluster key, but received none: ${REMEDY}`,
  );
}

/** A peer that names a key but cannot prove it is replaying an overheard exchange. */
const unproved = (who: string): HearsayError =>
  unauthorized(
    `${who} names a cluster key and does not have it, which suggests a replay: identify ` +
      'that peer, and replace the key if it may have leaked',
  );
