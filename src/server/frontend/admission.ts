/**
 * Decides whether a front end admits a request, before anything is sent to a replica: the operation must exist,
 * the user must have the right, and the connection must be within its rate.
 */

import { assert } from '../../base/assert.js';
import { HearsayError } from '../../base/errors.js';
import { NOW } from '../../base/operation-description.js';
import type { SessionId } from '../../base/ids.js';
import { expectOwnSession } from '../../base/session-owner.js';
import { expectSqlAccess, SQL } from '../../base/sql-query.js';
import type { Visitor } from '../../platform/ports/visitor.js';
import type { LinkId } from '../../platform/runtime/links.js';
import type { Service } from '../../engine/contract/define.js';
import { show } from '../../base/phrases.js';
import { RESOLUTIONS } from '../../wire/failed-updates.js';
import type {
  Answered,
  ClientLookup,
  ClientQuery,
  ClientUpdate,
  Failed,
  LookedUp,
  OperationDescription,
  Restamp,
  Updated,
} from '../../wire/messages.js';

export type ClientRequest = ClientUpdate | ClientQuery | ClientLookup;

/** A message that ends a request, or returns it for a new stamp. */
export type ClientAnswer = Updated | Answered | LookedUp | Failed | Restamp;

/** The answer to a request that was sent to no replica. */
export const refusalOf = (requestId: number, { code, message }: HearsayError): Failed => ({
  kind: 'failed',
  requestId,
  code,
  message,
  definite: true,
});

export class RequestCheck {
  readonly #service: Service;
  readonly #administrator: string;
  readonly #operations: ReadonlyMap<string, OperationDescription>;

  constructor(service: Service, administrator: string) {
    this.#service = service;
    this.#administrator = administrator;
    this.#operations = new Map(service.operations.map((each) => [each.name, each]));
  }

  /**
   * Returns the requested operation. Throws HearsayError INVALID if it does not exist or has no lookup to run, and
   * UNAUTHORIZED if the user may not run it. A request without a user gets the user of the token.
   */
  operationOf(
    request: ClientRequest,
    visitor: Visitor | null = null,
    isCrossOrigin = false,
  ): OperationDescription {
    expectOwnName(request, visitor);
    if (request.kind === 'client-query' && request.operation === SQL.name) {
      expectSqlAccess(visitor, isCrossOrigin);
      if (request.watch === undefined) return SQL;
      throw new HearsayError('INVALID', 'SQL cannot be watched: add a query to the service');
    }
    const { kind, operation, args, user } = request;
    const wanted = kind === 'client-query' ? 'query' : 'update';
    const found = this.#operations.get(operation) ?? RESOLUTIONS.get(operation);
    if (found === undefined && wanted === 'query' && operation === NOW.name) return NOW;
    // `parse` throws an error that suggests similar names.
    if (found?.kind !== wanted) this.#service.parse(wanted, operation, args, user);
    assert(found?.kind === wanted, `${operation} is not among the operations, but was parsed`);
    // Without tokens every client may operate the cluster, which includes resolving failed updates.
    const isAllowed =
      visitor?.isAdministrator ?? (user === this.#administrator || RESOLUTIONS.has(operation));
    if (found.administrator && !isAllowed && visitor !== null) {
      const message = `${operation} needs a token with the role admin`;
      throw new HearsayError('UNAUTHORIZED', message);
    }
    if (found.administrator && !isAllowed) {
      const message =
        `${operation} is for the administrator only, who is ${show(this.#administrator)} at this ` +
        `front end (set by --admin), not ${show(user)}`;
      throw new HearsayError('UNAUTHORIZED', message);
    }
    if (kind === 'client-lookup' && !found.hasLookup) {
      const message = `${operation} has no lookup: send the update itself`;
      throw new HearsayError('INVALID', message);
    }
    return found;
  }
}

/** Throws HearsayError UNAUTHORIZED if a request names another user than its token does. */
export function expectOwnName(request: { user: string }, visitor: Visitor | null): void {
  if (visitor === null) return;
  if (request.user === '') request.user = visitor.user;
  if (request.user === visitor.user) return;
  const message = `this token belongs to user ${show(visitor.user)}, who cannot act as ${show(request.user)}`;
  throw new HearsayError('UNAUTHORIZED', message);
}

/** The connected clients and their rights. Only administrators may operate the cluster. */
export class ClientAccess {
  readonly #clients = new Set<LinkId>();
  readonly #rate: ClientRate | null;
  /** The authenticated users. Without tokens, every client is trusted. */
  readonly #visitors = new Map<LinkId, Visitor>();
  /** The session of each client that was checked last. Most clients use only one. */
  readonly #ownSessions = new Map<LinkId, SessionId>();

  /** `rate` is the limit of requests a second for each connection. By default there is no limit. */
  constructor(rate?: number) {
    this.#rate = rate === undefined ? null : new ClientRate(rate);
  }

  /** Records the user of a new connection, before its hello. */
  meet(link: LinkId, visitor: Visitor | null): void {
    if (visitor !== null) this.#visitors.set(link, visitor);
  }

  add(link: LinkId): void {
    this.#clients.add(link);
  }

  delete(link: LinkId): void {
    this.#clients.delete(link);
    this.#visitors.delete(link);
    this.#ownSessions.delete(link);
    this.#rate?.forget(link);
  }

  /** The clients that have said hello. */
  [Symbol.iterator](): Iterator<LinkId> {
    return this.#clients.values();
  }

  /** Null without tokens. */
  visitorAt(link: LinkId): Visitor | null {
    return this.#visitors.get(link) ?? null;
  }

  /** Throws HearsayError OVERLOADED above the rate. */
  expectRate(link: LinkId, nowMs: number): void {
    this.#rate?.take(link, nowMs);
  }

  /** Throws HearsayError UNAUTHORIZED if a request uses or tracks the update ids of another user (rule A33). */
  expectOwnIds(link: LinkId, request: ClientRequest): void {
    const visitor = this.#visitors.get(link);
    if (visitor === undefined || request.kind === 'client-lookup') return;
    const session = request.kind === 'client-update' ? request.session : request.tracks;
    if (session === undefined || session === this.#ownSessions.get(link)) return;
    expectOwnSession(session, visitor.user);
    this.#ownSessions.set(link, session);
  }

  /** The gossip log shows the requests of other users, so it is for administrators. */
  isAdministrator(link: LinkId): boolean {
    return this.#visitors.get(link)?.isAdministrator !== false;
  }

  /** Why this link may not run the cluster, or null. */
  objectionTo(link: LinkId, what: string): HearsayError | null {
    if (this.isAdministrator(link)) return null;
    const remedy = '"hearsay token make --role admin" makes one';
    return new HearsayError('UNAUTHORIZED', `${what} needs a token with the role admin: ${remedy}`);
  }
}

interface Allowance {
  left: number;
  atMs: number;
}

/** Limits the requests a second of each connection. A burst may be one second's worth. */
class ClientRate {
  readonly #perSecond: number;
  readonly #allowances = new Map<LinkId, Allowance>();

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  /** Throws HearsayError OVERLOADED for one request too many. */
  take(client: LinkId, nowMs: number): void {
    const known = this.#allowances.get(client) ?? { left: this.#perSecond, atMs: nowMs };
    const gained = ((nowMs - known.atMs) * this.#perSecond) / 1000;
    const left = Math.min(this.#perSecond, known.left + gained);
    this.#allowances.set(client, { left: left < 1 ? left : left - 1, atMs: nowMs });
    if (left >= 1) return;
    // Subtract the rounding error of the added fractions.
    const waitMs = Math.ceil(((1 - left) * 1000) / this.#perSecond - 1e-6);
    const message = `more than ${this.#perSecond} requests a second on this connection; try again in ${waitMs} ms`;
    throw new HearsayError('OVERLOADED', message, { definite: true });
  }

  forget(client: LinkId): void {
    this.#allowances.delete(client);
  }
}
