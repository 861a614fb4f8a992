/** Adds the claims of a client's token to its requests, for a service with claims or a rule (rule A9). */

import { type Claims, NO_CLAIMS } from '../../base/claims.js';
import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { guardedOperationsOf } from '../../engine/execution/index.js';
import type { Visitor } from '../../platform/ports/visitor.js';
import type { Service } from '../../engine/service/define.js';
import { selectClaims } from '../../engine/contract/index.js';
import type { CallerClaims } from '../../wire/messages.js';
import type { ClientRequest } from './admission.js';

const encoder = new TextEncoder();

export class RequestClaims {
  readonly #service: Service;
  /** The service's rule does not judge the cluster's own operations, such as `!now`. It does judge the scopes of `!rows`. */
  readonly #operations: ReadonlySet<string>;
  readonly #userClaims: ReadonlyMap<string, Claims>;
  readonly #selected = new WeakMap<Claims, CallerClaims & { readonly bytes: number }>();

  constructor(service: Service, userClaims: ReadonlyMap<string, Claims> = new Map()) {
    this.#userClaims = userClaims;
    this.#service = service;
    this.#operations = service.permissions === undefined ? new Set() : guardedOperationsOf(service);
  }

  /** Returns undefined if the operation needs no claims. Throws HearsayError TOO_LARGE. */
  callerOf({ operation, user }: ClientRequest, visitor: Visitor | null): CallerClaims | undefined {
    if (!this.#operations.has(operation)) return undefined;
    const all = visitor === null ? this.#userClaims.get(user) : visitor.claims;
    const { claims, bytes } = this.#select(all ?? NO_CLAIMS);
    if (bytes <= LIMITS.claimsBytes) return { claims };
    const cause = `the token's claims for ${this.#service.name} have ${bytes} bytes`;
    const remedy = 'give the token fewer, or declare fewer in the service';
    throw new HearsayError(
      'TOO_LARGE',
      `${cause}, and ${LIMITS.claimsBytes} are allowed; ${remedy}`,
    );
  }

  /** Whether the service would see other claims. */
  differ(one: Claims, other: Claims): boolean {
    return this.#select(one).claims !== this.#select(other).claims;
  }

  #select(all: Claims): CallerClaims & { readonly bytes: number } {
    const known = this.#selected.get(all);
    if (known !== undefined) return known;
    const { permissions } = this.#service;
    const claims = JSON.stringify(permissions ? selectClaims(permissions, all) : NO_CLAIMS);
    const selected = { claims, bytes: encoder.encode(claims).length };
    this.#selected.set(all, selected);
    return selected;
  }
}
