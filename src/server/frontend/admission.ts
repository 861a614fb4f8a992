/**
 * Decides whether a front end admits a request, before anything is sent to a replica: the operation must exist,
 * and the user must have the right.
 */

import { assert } from '../../base/assert.js';
import { HearsayError, reasonOf } from '../../base/errors.js';
import { NOW } from '../../base/operation-description.js';
import { ROWS } from '../../base/rows/rows-query.js';
import { SQL } from '../../base/sql-query.js';
import type { Visitor } from '../../platform/ports/visitor.js';
import type { Service } from '../../engine/contract/define.js';
import { show } from '../../base/text/phrases.js';
import { RESOLUTIONS } from '../../wire/failed-updates.js';
import type {
  Answered,
  ClientLookup,
  ClientQuery,
  Failed,
  LookedUp,
  OperationDescription,
  Restamp,
  Updated,
} from '../../wire/messages.js';
import { expectOperator, type Requester } from '../shared/operator-guard.js';
import type { MadeUpdate } from '../../frontend/state.js';
import { FILE } from '../../base/file-reference.js';

export type ClientRequest = MadeUpdate | ClientQuery | ClientLookup;

export interface Sender extends Requester {
  readonly visitor: Visitor | null;
}

/** A message that ends a request, or returns it for a new stamp. */
export type ClientAnswer = Updated | Answered | LookedUp | Failed | Restamp;

/** The answer to a request that was sent to no replica. */
export const refusalOf = (requestId: number, error: HearsayError): Failed => ({
  kind: 'failed',
  requestId,
  ...reasonOf(error),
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
  operationOf(request: ClientRequest, sender: Sender = { visitor: null }): OperationDescription {
    const { visitor } = sender;
    expectOwnName(request, visitor);
    if (request.kind === 'client-query' && request.operation === SQL.name) {
      expectOperator(sender, 'SQL');
      if (request.watch === undefined) return SQL;
      throw new HearsayError('INVALID', 'SQL cannot be watched: add a query to the service');
    }
    const { kind, operation, args, user } = request;
    const wanted = kind === 'client-query' ? 'query' : 'update';
    const found = this.#operations.get(operation) ?? RESOLUTIONS.get(operation);
    if (found === undefined && wanted === 'query' && operation === NOW.name) return NOW;
    if (wanted === 'query' && operation === ROWS.name) return ROWS;
    if (wanted === 'query' && operation === FILE.name) return FILE;
    // `parse` throws an error that suggests similar names.
    if (found?.kind !== wanted) this.#service.parse(wanted, operation, args, user);
    assert(found?.kind === wanted, `${operation} is not among the operations, but was parsed`);
    if (found.administrator) this.#expectAdministrator(request, sender);
    if (kind === 'client-lookup' && !found.hasLookup) {
      const message = `${operation} has no lookup: send the update itself`;
      throw new HearsayError('INVALID', message);
    }
    return found;
  }

  /** Without tokens, the service's own operations trust the name of the user, which only prevents accidents. */
  #expectAdministrator({ operation, user }: ClientRequest, sender: Sender): void {
    if (sender.visitor !== null || RESOLUTIONS.has(operation))
      return expectOperator(sender, operation);
    if (user === this.#administrator) return;
    const message =
      `${operation} is for the administrator only, who is ${show(this.#administrator)} at this ` +
      `front end (set by --admin), not ${show(user)}`;
    throw new HearsayError('UNAUTHORIZED', message);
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
