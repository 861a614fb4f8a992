/** The clients of a front end, and who of them may do what: the cluster is for administrators to run. */

import { HearsayError } from '../../base/errors.js';
import type { Visitor } from '../../ports/visitor.js';
import { ClientRate } from './client-rate.js';
import type { LinkId } from '../../runtime/links.js';

export class ClientAccess {
  readonly #clients = new Set<LinkId>();
  readonly #rate: ClientRate | null;
  /** Those who had to show who they are. Others are who they say, and may do everything. */
  readonly #visitors = new Map<LinkId, Visitor>();

  /** `rate`: requests a second of each; left out, they send as many as they can. */
  constructor(rate?: number) {
    this.#rate = rate === undefined ? null : new ClientRate(rate);
  }

  /** Somebody has connected, who may turn out to be no client. */
  meet(link: LinkId, visitor: Visitor | null): void {
    if (visitor !== null) this.#visitors.set(link, visitor);
  }

  add(link: LinkId): void {
    this.#clients.add(link);
  }

  delete(link: LinkId): void {
    this.#clients.delete(link);
    this.#visitors.delete(link);
    this.#rate?.forget(link);
  }

  /** All that have said hello. */
  [Symbol.iterator](): Iterator<LinkId> {
    return this.#clients.values();
  }

  /** Null: nobody asked who that is. */
  visitorAt(link: LinkId): Visitor | null {
    return this.#visitors.get(link) ?? null;
  }

  /** Throws HearsayError OVERLOADED for one request too many; those over HTTP have a connection each. */
  expectRate(link: LinkId, nowMs: number): void {
    if (this.#rate !== null && link > 0) this.#rate.take(link, nowMs);
  }

  /** The gossip log names what others do, and what they were refused. */
  mayWatch(link: LinkId): boolean {
    return this.#visitors.get(link)?.isAdministrator !== false;
  }

  /** Why this link may not run the cluster, or null. */
  objectionTo(link: LinkId, what: string): HearsayError | null {
    if (this.mayWatch(link)) return null;
    const remedy = '"hearsay token make --role admin" makes one';
    return new HearsayError('UNAUTHORIZED', `${what} takes a token with the role admin: ${remedy}`);
  }
}
