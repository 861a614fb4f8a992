/** Holds the links of branches to their rights at a voting member, and ends those of a revoked branch (rules M2 to M6). */

import { HearsayError } from '../../base/errors.js';
import { frontendName, type Name } from '../../base/ids.js';
import { notEnrolled } from '../../base/text/not-enrolled.js';
import type { LinkId } from '../../platform/runtime/links.js';
import type { Hello, Message } from '../../wire/messages.js';
import { otherSiteRefusal } from '../shared/operator-guard.js';
import {
  isAllowedFromBranch,
  isHelloOf,
  isOfBranch,
  ownPartOf,
  ownPartOfHello,
} from './branch-rights.js';
import type { ReplicaContext } from './components.js';
import type { DriverPart } from './parts.js';
import { declined } from './state/service-state.js';

type BranchGuardInit = Pick<ReplicaContext, 'state' | 'links'>;

export class BranchGuard implements DriverPart {
  readonly #init: BranchGuardInit;
  /** The name in the hello, for each link of a branch. */
  readonly #names = new Map<LinkId, Name>();

  constructor(init: BranchGuardInit) {
    this.#init = init;
  }

  /** Returns the hello to handle, or the reason to reject it. */
  screenHello(link: LinkId, hello: Hello): Hello | HearsayError {
    const credential = this.#init.links.credentialOf(link);
    if (credential !== null && !isHelloOf(credential.branch, hello))
      return new HearsayError(
        'UNAUTHORIZED',
        `this credential admits only the branch ${credential.branch}`,
      );
    if (hello.role === 'client' || !this.#isGuarded(link, hello)) return hello;
    return (
      this.#objectionTo(link, hello.name) ?? (credential === null ? hello : ownPartOfHello(hello))
    );
  }

  /** Takes an accepted hello. */
  onHello(link: LinkId, hello: Hello): void {
    if (hello.role !== 'client' && this.#isGuarded(link, hello)) this.#names.set(link, hello.name);
  }

  /** Returns the message to handle, or null if its sender lacks the right. */
  screen(link: LinkId, message: Message, from: Hello['role']): Message | null {
    const { links } = this.#init;
    if (!this.#names.has(link)) return message;
    if (isAllowedFromBranch(message, from)) {
      const credential = links.credentialOf(link);
      return credential === null ? message : ownPartOf(credential.branch, message);
    }
    if (from === 'frontend' && 'requestId' in message)
      links.send(link, declined(message.requestId, otherSiteRefusal()));
    return null;
  }

  /** Follows a possible revocation. */
  follow(): void {
    for (const [link, name] of this.#names) {
      const objection = this.#objectionTo(link, name);
      if (objection !== null) this.#init.links.reject(link, objection);
    }
  }

  onLinkDown(link: LinkId): void {
    this.#names.delete(link);
  }

  /** A branch trusts its own front end. */
  #isGuarded(link: LinkId, hello: Hello): boolean {
    const { state, links } = this.#init;
    return (
      links.credentialOf(link) !== null || (state.self.branch === undefined && isOfBranch(hello))
    );
  }

  #objectionTo(link: LinkId, name: Name): HearsayError | null {
    const { credentials, electorates } = this.#init.state.membership;
    const proved = this.#init.links.credentialOf(link);
    if (proved === null) {
      // A branch may be revoked before it has moved from the shared key to its credential.
      for (const [branch, publicKey] of credentials)
        if (publicKey === null && (name === branch || name === frontendName(branch)))
          return notEnrolled(branch);
      return null;
    }
    const { branch, publicKey } = proved;
    if (credentials.get(branch) !== publicKey) return notEnrolled(branch, publicKey);
    if (!electorates.some(({ members }) => members.some((member) => member.name === branch)))
      return null;
    return new HearsayError(
      'UNAUTHORIZED',
      `${branch} is the name of a voting member; enrol the branch under another name`,
    );
  }
}
