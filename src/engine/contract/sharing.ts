/** Decides which watched queries may share a run between users (rule A23). */

import type { Schemas, ServiceInput } from './contract.js';

export interface Sharing {
  /** The queries whose runs may be shared. */
  readonly allowed: readonly string[];
  /** The queries that declare `sameForAllUsers`. */
  readonly declared: readonly string[];
  /** Whether these are the service's own methods. A program's wrapper around them would see the caller too. */
  isOwn(methods: Readonly<Record<'parse' | 'query', unknown>>): boolean;
}

/**
 * A rule or schema that sees the caller can pass it to the query in ways that no check detects, such as a variable.
 * Such a query needs its author's declaration.
 */
export function shareableQueries(
  definition: ServiceInput<Schemas, Schemas>,
): Omit<Sharing, 'isOwn'> {
  const hasPermissions = definition.authorize !== undefined || definition.claims !== undefined;
  const [allowed, declared]: [string[], string[]] = [[], []];
  for (const [name, query] of Object.entries(definition.queries)) {
    const { sameForAllUsers, anonymous } = query;
    const seesCaller =
      query.public !== true &&
      (hasPermissions || (definition.user !== undefined && anonymous !== true));
    if (sameForAllUsers === true) declared.push(name);
    if (sameForAllUsers === true || (sameForAllUsers === undefined && !seesCaller))
      allowed.push(name);
  }
  return { allowed, declared };
}
