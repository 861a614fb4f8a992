/** Tells the values that a lookup has found from those that a caller has chosen (rule A50). */

import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { OperationDescription } from '../../base/operation-description.js';
import { isSeal, seal, type SharedKey, signingKey } from '../../platform/access/shared-keys.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { ZERO_STAMP } from '../../timestamp/stamp.js';
import { bodyDigest } from '../../wire/digest.js';
import { LOOKUP_PROOF, withoutProof } from '../../wire/lookup-proof.js';
import type { Arguments, ClientLookup } from '../../wire/messages.js';
import { withoutMark } from '../../wire/random-mark.js';

const PURPOSE = 'hearsay-lookup';

type Call = Pick<ClientLookup, 'operation' | 'args' | 'user'>;

export const asksOutside = ({ hasLookup, onlyGenerates }: OperationDescription): boolean =>
  hasLookup && onlyGenerates !== true;

/** Returns the arguments that the caller may choose. */
export function givenIn(operation: OperationDescription, args: Arguments): Arguments {
  const isGiven = (name: string): boolean =>
    operation.arguments.some((each) => each.name === name) ||
    operation.formerArguments?.includes(name) === true;
  return Object.fromEntries(Object.entries(args).filter(([name]) => isGiven(name)));
}

const digestOf = ({ operation, args, user }: Call): string =>
  bodyDigest(operation, withoutMark(withoutProof(args)), user, ZERO_STAMP, '' as SessionId);

export class FoundValues {
  readonly #scheduler: Scheduler;
  readonly #keys: () => readonly SharedKey[];
  /** When this front end has found each result, by its digest, oldest first. */
  readonly #foundAtMs = new Map<string, number>();

  /** `keys` are those that the front ends share, if there are any. */
  constructor(scheduler: Scheduler, keys: () => readonly SharedKey[]) {
    this.#scheduler = scheduler;
    this.#keys = keys;
  }

  /** Remembers the result of a lookup. */
  add(call: Call): void {
    const digest = digestOf(call);
    this.#foundAtMs.delete(digest);
    this.#foundAtMs.set(digest, this.#scheduler.wallMs());
    const [oldest = ''] = this.#foundAtMs.keys();
    if (this.#foundAtMs.size > LIMITS.foundResults) this.#foundAtMs.delete(oldest);
  }

  /** Returns the arguments in a form that the other front ends believe too. */
  withProof(call: Call): Arguments {
    const keys = this.#keys();
    if (keys.length === 0) return call.args;
    const time = String(Math.floor(this.#scheduler.wallMs()));
    const signature = seal(signingKey(keys), [PURPOSE, time, digestOf(call)]);
    return { ...call.args, [LOOKUP_PROOF]: `${time}.${signature}` };
  }

  /** Whether a recent lookup has found exactly these arguments for this user. */
  has(call: Call): boolean {
    const digest = digestOf(call);
    if (this.#isRecent(this.#foundAtMs.get(digest) ?? Number.NaN)) return true;
    const proof = call.args[LOOKUP_PROOF];
    const [time = '', signature = ''] = typeof proof === 'string' ? proof.split('.') : [];
    return (
      this.#isRecent(Number(time)) &&
      this.#keys().some((key) => isSeal(signature, key, [PURPOSE, time, digest]))
    );
  }

  #isRecent(foundAtMs: number): boolean {
    return Math.abs(this.#scheduler.wallMs() - foundAtMs) <= LIMITS.foundMs;
  }
}
