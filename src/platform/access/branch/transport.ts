/** Dials the voting members with a branch's credential, and learns the office's keys from each of them (rule M3). */

import { HearsayError } from '../../../base/errors.js';
import type { Name } from '../../../base/ids.js';
import type { Scheduler } from '../../ports/scheduler.js';
import type { Connection, Listener, ListenInit, Transport } from '../../ports/transport.js';
import { reject } from '../admitted-connection.js';
import type { BranchCredential } from './credential.js';
import { branchOpeningFrame, branchProofFrame, readBranchChallenge, readWelcome } from './proof.js';
import { CredentialCheck } from '../credential-check.js';
import { exchange, expectNamed, messageIn, refusalIn, refused } from '../key-exchange.js';
import type { KnownOffice } from './office-keys.js';
import { drawNonce } from '../proof.js';
import { unauthorized } from '../tokens.js';

export interface BranchTransportInit {
  readonly inner: Transport;
  readonly scheduler: Scheduler;
  /** The name in this process's hello. */
  readonly name: Name;
  readonly credential: () => BranchCredential;
  readonly office: KnownOffice;
  /** Rejects all incoming connections. False at the front end, whose clients connect. */
  readonly guards: boolean;
}

export class BranchTransport implements Transport {
  readonly #init: BranchTransportInit;
  readonly #check: CredentialCheck<BranchCredential>;

  constructor(init: BranchTransportInit) {
    this.#init = init;
    this.#check = new CredentialCheck(init.scheduler, init.credential);
  }

  listen(init: ListenInit): Promise<Listener> {
    const { inner, name, guards } = this.#init;
    if (!guards) return inner.listen(init);
    const words = `${name} is a branch, which no replica dials; give the address of a voting member`;
    const onConnection = (connection: Connection): void => {
      connection.onFrame = () => reject(connection, new HearsayError('UNAVAILABLE', words));
    };
    return inner.listen({ ...init, onConnection });
  }

  async dial(address: string): Promise<Connection> {
    const { inner, scheduler, name, office } = this.#init;
    const connection = await inner.dial(address);
    const credential = this.#init.credential();
    const own = { name, nonce: drawNonce() };
    const dialling = { connection, address, scheduler };
    return exchange(dialling, branchOpeningFrame(own, credential), (challenge) => {
      const member = readBranchChallenge(challenge);
      if (member === null) return refused(dialling, refusalIn(challenge));
      const known = office.keys;
      return exchange(dialling, branchProofFrame([own, member], credential, known), (welcome) => {
        const keys = readWelcome(welcome, [own, member], known);
        if (keys === null)
          return refused(
            dialling,
            messageIn(welcome) === null ? unknownOffice(member.name) : refusalIn(welcome),
          );
        office.adopt(keys);
        // By then the owner has set its handlers, and the answer to its hello has not arrived yet.
        scheduler.soon(() => expectNamed(connection, member.name));
        return this.#check.bind(connection, ({ pair }) =>
          pair.publicKey === credential.pair.publicKey ? null : 'the credential was replaced',
        );
      });
    });
  }
}

const unknownOffice = (member: Name): HearsayError =>
  unauthorized(
    `${member} has no cluster key that this branch knows: keep the comments that "hearsay key add" writes ` +
      'into the key file, or revoke and enrol this branch again',
  );
