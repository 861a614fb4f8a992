/** Decides whether a caller may run an operation: validates the claims, and runs the service's rule (rule A9). */

import type { z } from 'zod';
import { assert } from '../../base/assert.js';
import { type Claims, NO_CLAIMS } from '../../base/claims.js';
import { HearsayError } from '../../base/errors.js';
import type { Database } from './service-database.js';
import { isRefusal, orRefusal, type Refusal } from '../../base/refusal.js';
import type { Attempt } from './contract.js';
import { failureText } from '../../base/text/failure-text.js';
import { expectSynchronous } from './returned-values.js';
import { definitionOf } from './schema-parts.js';

/** What a process must provide to enforce a service's permissions. */
export interface PermissionsOutline {
  /** The names of the claims that the service sees, sorted. */
  readonly claims: readonly string[];
  readonly hasRule: boolean;
}

interface PermissionsInit {
  readonly name: string;
  readonly claims?: z.ZodObject;
  authorize?(db: Database, attempt: Attempt & { readonly call: object }): Refusal | undefined;
}

export class Permissions {
  readonly outline: PermissionsOutline;
  readonly #init: PermissionsInit;

  /** Returns null if the service has neither claims nor a rule. Throws InvariantError if either is malformed. */
  static of(init: PermissionsInit): Permissions | null {
    return init.claims === undefined && init.authorize === undefined ? null : new Permissions(init);
  }

  private constructor(init: PermissionsInit) {
    const { name, claims } = init;
    assert(
      claims === undefined || ('_zod' in Object(claims) && definitionOf(claims).type === 'object'),
      `claims of ${name} must be a zod object, such as z.object({ roles: z.array(z.string()).default([]) })`,
    );
    const hasRule = init.authorize !== undefined;
    assert(
      !hasRule || typeof init.authorize === 'function',
      `authorize of ${name} must be a function that returns refuse(…) or nothing`,
    );
    this.#init = init;
    this.outline = { claims: Object.keys(claims?.shape ?? {}).sort(), hasRule };
  }

  /** Returns the validated claims. Throws HearsayError UNAUTHORIZED if they are invalid or the rule refuses. */
  admit(db: Database, attempt: Omit<Attempt, 'claims'>, given: Claims | undefined): Claims {
    const { name } = this.#init;
    // A rule must not mistake missing claims for an empty token.
    if (given === undefined)
      throw new HearsayError(
        'VERSION',
        `${name} has claims or a rule, and the front end passes no claims; start it with this build`,
      );
    const claims = this.#parse(given);
    const { operation, kind, args, user } = attempt;
    const call = { operation, kind, args };
    const refusal = orRefusal(() =>
      this.#init.authorize?.(db, { operation, kind, args, user, claims, call }),
    );
    if (refusal === undefined) return claims;
    expectSynchronous('authorize', refusal);
    assert('refused' in Object(refusal), `authorize of ${name} must return refuse(…) or nothing`);
    throw new HearsayError('UNAUTHORIZED', failureText(refusal.refused));
  }

  #parse(given: Claims): Claims {
    const { name, claims: schema } = this.#init;
    if (schema === undefined) return NO_CLAIMS;
    const parsed = schema.safeParse(selectClaims(this.outline, given));
    if (parsed.success) return parsed.data;
    const { path = [], message = '' } = parsed.error.issues[0] ?? {};
    const [claim] = path;
    const cause =
      claim === undefined
        ? `${name} rejects the token's claims (${message})`
        : Object.hasOwn(given, claim)
          ? `${name} rejects the token's claim ${path.join('.')} (${message})`
          : `${name} needs a token with the claim ${String(claim)}`;
    const remedy = 'use another token, or --user-claims at a front end without tokens';
    throw new HearsayError('UNAUTHORIZED', failureText(`${cause}; ${remedy}`));
  }
}

/** Throws HearsayError UNAUTHORIZED unless the `allow` of a scope has returned true (rule A40). */
export function expectAllowed(scope: string, verdict: unknown): void {
  if (verdict === true) return;
  expectSynchronous(`allow of ${scope}`, verdict);
  if (isRefusal(verdict)) throw new HearsayError('UNAUTHORIZED', failureText(verdict.refused));
  assert(!verdict, `allow of ${scope} must return true, false or refuse(…)`);
  throw new HearsayError('UNAUTHORIZED', `you may not hold these rows of the scope ${scope}`);
}

/** Returns the claims that a service declares. All others, such as `exp`, would make every token differ. */
export const selectClaims = ({ claims: names }: PermissionsOutline, all: Claims): Claims =>
  Object.fromEntries(
    names.filter((name) => Object.hasOwn(all, name)).map((name) => [name, all[name]]),
  );
