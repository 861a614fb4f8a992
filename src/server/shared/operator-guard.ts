/** The one guard of operators' requests, on the ports of front ends and replicas (rule A34). */

import { HearsayError } from '../../base/errors.js';
import type { Visitor } from '../../platform/ports/visitor.js';

export interface Requester {
  /** The authenticated user. Null or absent without tokens. */
  readonly visitor?: Pick<Visitor, 'isAdministrator' | 'isReader'> | null;
  /** The request comes from a web page that the cluster did not serve. */
  readonly isCrossOrigin?: boolean;
}

/**
 * Returns the reason why the requester may not perform an operator's action, or null. Without tokens, the cluster
 * trusts each program that reaches it, but not each page that a browser has open.
 */
export function objectionToOperator(
  { visitor = null, isCrossOrigin = false }: Requester,
  action: string,
): HearsayError | null {
  if (visitor?.isAdministrator ?? !isCrossOrigin) return null;
  const remedy =
    visitor === null
      ? ' if a page of another origin asks: connect to a front end that has --token-key FILE'
      : ': "hearsay token make --role admin" makes one';
  return new HearsayError('UNAUTHORIZED', `${action} needs a token with the role admin${remedy}`);
}

export function expectOperator(requester: Requester, action: string): void {
  const objection = objectionToOperator(requester, action);
  if (objection !== null) throw objection;
}

/** Like `objectionToOperator`, for an action that only reads the tables. */
export function objectionToReader(requester: Requester, action: string): HearsayError | null {
  if (requester.visitor == null) return objectionToOperator(requester, action);
  if (requester.visitor.isReader === true || requester.visitor.isAdministrator) return null;
  return new HearsayError(
    'UNAUTHORIZED',
    `${action} needs a token with the role admin or reader: "hearsay token make --role reader" makes one`,
  );
}

export function expectReader(requester: Requester, action: string): void {
  const objection = objectionToReader(requester, action);
  if (objection !== null) throw objection;
}

/** Throws HearsayError UNAUTHORIZED for a token with the role reader. */
export function expectWriter({ visitor }: Requester, action: string): void {
  if (visitor?.isReader === true)
    throw new HearsayError(
      'UNAUTHORIZED',
      `${action} writes, and this token has the role reader: use a token with another role`,
    );
}

/** The answer to an operator's request at a branch that concerns another replica, or the whole cluster (rule M1). */
export const otherSiteRefusal = (): HearsayError =>
  new HearsayError(
    'REFUSED',
    'the front end of a branch operates only that branch; connect to a front end of the voting members',
  );
