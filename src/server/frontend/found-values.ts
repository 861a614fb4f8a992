/** Tells the values that a lookup has found from those that a caller has chosen (rule A50). */

import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { Seals } from '../../platform/ports/seals.js';
import { ZERO_STAMP } from '../../timestamp/stamp.js';
import { bodyDigest } from '../../wire/digest.js';
import { LOOKUP_PROOF, withoutProof } from '../../wire/lookup-proof.js';
import type { Arguments, ClientLookup } from '../../wire/messages.js';
import { withoutMark } from '../../wire/random-mark.js';

const PURPOSE = 'hearsay-lookup';

type Call = Pick<ClientLookup, 'operation' | 'args' | 'user'>;

const digestOf = ({ operation, args, user }: Call): string =>
  bodyDigest(operation, withoutMark(withoutProof(args)), user, ZERO_STAMP, '' as SessionId);

export class FoundValues {
  readonly #scheduler: Scheduler;
  readonly #seals: Seals | undefined;
  /** When this front end has found each result, by its digest, oldest first. */
  readonly #foundAtMs = new Map<string, number>();

  constructor(scheduler: Scheduler, seals?: Seals) {
    this.#scheduler = scheduler;
    this.#seals = seals;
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
    const time = String(Math.floor(this.#scheduler.wallMs()));
    const seal = this.#seals?.make([PURPOSE, time, digestOf(call)]) ?? null;
    return seal === null ? call.args : { ...call.args, [LOOKUP_PROOF]: `${time}.${seal}` };
  }

  /** Whether a recent lookup has found exactly these arguments for this user. */
  has(call: Call): boolean {
    const digest = digestOf(call);
    if (this.#isRecent(this.#foundAtMs.get(digest) ?? Number.NaN)) return true;
    const proof = call.args[LOOKUP_PROOF];
    const [time = '', seal = ''] = typeof proof === 'string' ? proof.split('.') : [];
    return (
      this.#isRecent(Number(time)) && this.#seals?.matches(seal, [PURPOSE, time, digest]) === true
    );
  }

  #isRecent(foundAtMs: number): boolean {
    return Math.abs(this.#scheduler.wallMs() - foundAtMs) <= LIMITS.foundMs;
  }
}
