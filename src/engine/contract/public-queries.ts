/** The queries that guests may run. Such a query has no caller, so it cannot mistake a guest for a user (rule A51). */

import { assert, InvariantError } from '../../base/assert.js';
import { show } from '../../base/text/phrases.js';
import type { CallerContext, Query } from './contract.js';

/** Throws InvariantError if a public query has a field that depends on its caller. */
export function checkPublicQueries(
  queries: Readonly<Record<string, Pick<Query, 'public' | 'internal'>>>,
  isInScope: (query: string) => boolean,
): void {
  for (const [name, { public: isPublic = false, internal }] of Object.entries(queries)) {
    assert(
      typeof isPublic === 'boolean',
      `\`public\` of ${name} must be true or false, not ${show(isPublic)}`,
    );
    if (!isPublic) continue;
    assert(internal !== true, `${name} is both \`public\` and \`internal\`: remove one of them`);
    assert(
      !isInScope(name),
      `${name} is public, so it has no caller whom a scope could allow: take it out of the scope's \`queries\` and remove its \`needs\`, or write a second query for guests`,
    );
  }
}

/** Returns a context that fails at each read. An empty user could match rows, such as those of anonymous updates. */
export function contextWithoutCaller(query: string): CallerContext {
  const fail = (field: string): never => {
    throw new InvariantError(
      `${query} is public, so it has no \`${field}\`: pass the value as an argument, or write a second query for users`,
    );
  };
  return {
    get user() {
      return fail('user');
    },
    get claims() {
      return fail('claims');
    },
  };
}
