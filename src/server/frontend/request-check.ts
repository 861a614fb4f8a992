/**
 * Requests that a front end refuses by itself, before anything is sent to a replica: operations that do not exist,
 * and those of the administrator when somebody else asks.
 */

import { assert } from '../../base/assert.js';
import { HearsayError } from '../../base/errors.js';
import { NOW } from '../../base/operation-description.js';
import type { Visitor } from '../../ports/visitor.js';
import type { Service } from '../../service/define.js';
import { show } from '../../service/messages.js';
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

/** What ends one of them, or sends it back. */
export type ClientAnswer = Updated | Answered | LookedUp | Failed | Restamp;

/** The answer to a request of which nothing was sent. */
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
   * The operation that is asked for. Throws HearsayError INVALID when there is none of that name and
   * kind, or nothing to look up for it; UNAUTHORIZED when it is not for this user. A visitor who has shown
   * who he is asks in his own name: a request without one gets it here.
   */
  operationOf(request: ClientRequest, visitor: Visitor | null = null): OperationDescription {
    if (visitor !== null) this.#expectOwnName(request, visitor);
    const { kind, operation, args, user } = request;
    const wanted = kind === 'client-query' ? 'query' : 'update';
    const found = this.#operations.get(operation) ?? RESOLUTIONS.get(operation);
    if (found === undefined && wanted === 'query' && operation === NOW.name) return NOW;
    // Unknown here means unknown everywhere. The service knows best which name was perhaps meant.
    if (found?.kind !== wanted) this.#service.parse(wanted, operation, args, user);
    assert(found?.kind === wanted, `${operation} is not among the operations, but was parsed`);
    // Without tokens every client may operate the cluster, which includes resolving failed updates.
    const isAllowed =
      visitor?.isAdministrator ?? (user === this.#administrator || RESOLUTIONS.has(operation));
    if (found.administrator && !isAllowed && visitor !== null) {
      const message = `${operation} takes a token with the role admin`;
      throw new HearsayError('UNAUTHORIZED', message);
    }
    if (found.administrator && !isAllowed) {
      const message =
        `${operation} is for the administrator only, who is ${show(this.#administrator)} at this ` +
        `front end (its --admin says so), not ${show(user)}`;
      throw new HearsayError('UNAUTHORIZED', message);
    }
    if (kind === 'client-lookup' && !found.hasLookup) {
      const message = `nothing is looked up for ${operation}: send the update itself`;
      throw new HearsayError('INVALID', message);
    }
    return found;
  }

  #expectOwnName(request: { user: string }, { user }: Visitor): void {
    if (request.user === '') request.user = user;
    if (request.user === user) return;
    const message = `this token is of user ${show(user)}, who cannot ask as ${show(request.user)}`;
    throw new HearsayError('UNAUTHORIZED', message);
  }
}
