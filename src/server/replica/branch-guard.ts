/** Holds the links of branches to their rights at a voting member (rule M2). */

import type { LinkId } from '../../platform/runtime/links.js';
import type { Hello, Message } from '../../wire/messages.js';
import { otherSiteRefusal } from '../shared/operator-guard.js';
import { isAllowedFromBranch, isOfBranch } from './branch-rights.js';
import type { ReplicaContext } from './components.js';
import type { DriverPart } from './parts.js';
import { declined } from './state/service-state.js';

type BranchGuardInit = Pick<ReplicaContext, 'state' | 'links'>;

export class BranchGuard implements DriverPart {
  readonly #init: BranchGuardInit;
  readonly #branchLinks = new Set<LinkId>();

  constructor(init: BranchGuardInit) {
    this.#init = init;
  }

  /** Takes an accepted hello. A branch trusts its own front end. */
  onHello(link: LinkId, hello: Hello): void {
    if (this.#init.state.self.branch === undefined && isOfBranch(hello))
      this.#branchLinks.add(link);
  }

  /** Returns the message to handle, or null if its sender lacks the right. */
  screen(link: LinkId, message: Message, from: Hello['role']): Message | null {
    if (!this.#branchLinks.has(link) || isAllowedFromBranch(message, from)) return message;
    if (from === 'frontend' && 'requestId' in message)
      this.#init.links.send(link, declined(message.requestId, otherSiteRefusal()));
    return null;
  }

  onLinkDown(link: LinkId): void {
    this.#branchLinks.delete(link);
  }
}
