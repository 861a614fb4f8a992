/** Keeps an identity provider's public keys on disk, so that users log in after a restart without the provider (rule M8). */

import type { JWK } from 'jose';
import { z } from 'zod';
import { LIMITS } from '../../../base/limits.js';
import type { KeptText } from '../../ports/kept-text.js';
import type { Scheduler } from '../../ports/scheduler.js';

const FORMAT = 1;
/** The time of a download is rounded down to this, so that unchanged keys are written rarely. */
const HOUR_MS = 3_600_000;

const file = z.object({
  format: z.literal(FORMAT),
  jwks: z.string(),
  downloadedAtMs: z.number(),
  keys: z.array(z.looseObject({})),
});

interface StoredProviderKeysInit {
  readonly kept: KeptText;
  /** The URL of the provider's keys. Keys from another URL do not count. */
  readonly jwks: string;
  readonly scheduler: Pick<Scheduler, 'wallMs'>;
  readonly onProblem: (words: string) => void;
}

export class StoredProviderKeys {
  readonly #init: StoredProviderKeysInit;

  constructor(init: StoredProviderKeysInit) {
    this.#init = init;
  }

  /** Returns the keys of the last download, and the wall time at which they end. */
  load(): { readonly keys: readonly JWK[]; readonly untilMs: number } | null {
    const stored = this.#init.kept.read(file);
    if (stored?.jwks !== this.#init.jwks) return null;
    return { keys: stored.keys, untilMs: stored.downloadedAtMs + LIMITS.storedProviderKeysMs };
  }

  save(keys: readonly JWK[]): void {
    const { kept, jwks, scheduler, onProblem } = this.#init;
    const downloadedAtMs = Math.floor(scheduler.wallMs() / HOUR_MS) * HOUR_MS;
    kept.write({ format: FORMAT, jwks, downloadedAtMs, keys }, onProblem);
  }
}
