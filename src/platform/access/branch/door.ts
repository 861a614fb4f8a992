/** Admits a branch with an enrolled credential to a voting member, and sends it the office's keys (rule M3). */

import { HearsayError } from '../../../base/errors.js';
import type { Name } from '../../../base/ids.js';
import { notEnrolled } from '../../../base/text/not-enrolled.js';
import type { Scheduler } from '../../ports/scheduler.js';
import type { Connection, ProvedCredential } from '../../ports/transport.js';
import { ForwardingConnection } from '../../transport/forwarding-connection.js';
import {
  branchChallengeFrame,
  type BranchOpening,
  readBranchProof,
  welcomeFrame,
} from './proof.js';
import { CredentialCheck } from '../credential-check.js';
import type { Announcement } from './office-keys.js';
import type { End } from '../proof.js';
import { unauthorized } from '../tokens.js';

export interface BranchDoorInit {
  readonly scheduler: Scheduler;
  readonly announcement: () => Announcement;
  /** The public key of each enrolled branch, or null while this member has no data. */
  readonly credentials: () => ReadonlyMap<Name, string | null> | null;
}

export class BranchDoor {
  readonly #init: BranchDoorInit;
  readonly #check: CredentialCheck<Announcement>;

  constructor(init: BranchDoorInit) {
    this.#init = init;
    this.#check = new CredentialCheck(init.scheduler, init.announcement);
  }

  admit(
    connection: Connection,
    ends: readonly [BranchOpening, End],
    onAdmitted: (connection: Connection) => void,
    refuse: (error: HearsayError) => void,
  ): void {
    const [{ branch, publicKey }, own] = ends;
    const credentials = this.#init.credentials();
    if (credentials === null)
      return refuse(new HearsayError('UNAVAILABLE', `${own.name} does not serve yet`));
    if (
      credentials.get(branch) !== publicKey ||
      this.#init.announcement().revokedKeys.includes(publicKey)
    )
      return refuse(notEnrolled(branch, publicKey));
    connection.send(branchChallengeFrame(own));
    connection.onFrame = (frame) => {
      const knownDigest = readBranchProof(frame, ends, publicKey);
      if (knownDigest === null)
        return refuse(
          unauthorized(`the peer names the credential of ${branch}, and does not have it`),
        );
      const sent = this.#init.announcement();
      if (sent.revokedKeys.includes(publicKey)) return refuse(notEnrolled(branch, publicKey));
      connection.send(welcomeFrame(ends, sent, knownDigest));
      // The branch dials again, and gets the new keys.
      const bound = this.#check.bind(connection, ({ text, revokedKeys }) =>
        text === sent.text && !revokedKeys.includes(publicKey)
          ? null
          : 'the keys or the revoked tokens have changed',
      );
      onAdmitted(new BranchConnection(bound, { branch, publicKey }));
    };
  }
}

class BranchConnection extends ForwardingConnection {
  readonly #credential: ProvedCredential;

  constructor(inner: Connection, credential: ProvedCredential) {
    super(inner);
    this.#credential = credential;
    inner.onFrame = (frame) => this.onFrame(frame);
    inner.onClose = (error) => this.onClose(error);
  }

  override get credential(): ProvedCredential {
    return this.#credential;
  }
}
