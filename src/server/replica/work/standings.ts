/** What a replica has promised or learned about updates that overran (rule A26). It outlives a restart. */

import { LIMITS } from '../../../base/limits.js';
import type { Journal } from '../../../platform/ports/journal.js';
import type { UpdateMark } from '../../../wire/messages/overrun.js';
import { pack, unpack } from '../../../wire/msgpack.js';
import { OTHER_KEYS } from '../metadata.js';

/**
 * - `gave-up`: this replica does not run the update, unless a member has executed it.
 * - `ends`: a member has executed the update, so it gets as much time as it needs.
 * - `failed`: no replica runs the update.
 */
export type Standing = 'gave-up' | 'ends' | 'failed';

type Update = Pick<UpdateMark, 'session' | 'n' | 'digest'>;

export const keyOf = ({ session, n, digest }: Update): string => `${session}:${n} ${digest}`;

export class Standings {
  /** The journal has no standings yet, so an earlier release may have written it. */
  readonly isNew: boolean;
  readonly #journal: Pick<Journal, 'writeMeta'>;
  /** The oldest first. */
  readonly #standings: Map<string, Standing>;
  #saving: Promise<void> = Promise.resolve();

  static async read(journal: Pick<Journal, 'readMeta' | 'writeMeta'>): Promise<Standings> {
    return new Standings(journal, await journal.readMeta(OTHER_KEYS.overruns));
  }

  private constructor(journal: Pick<Journal, 'writeMeta'>, stored: Uint8Array | null) {
    this.#journal = journal;
    this.isNew = stored === null;
    this.#standings = new Map(stored === null ? [] : (unpack(stored) as [string, Standing][]));
  }

  of(update: Update): Standing | undefined {
    return this.#standings.size === 0 ? undefined : this.#standings.get(keyOf(update));
  }

  /** Resolves once the standing is durable. */
  set(update: Update, standing: Standing): Promise<void> {
    if (this.of(update) === standing) return this.#saving;
    this.#standings.set(keyOf(update), standing);
    const [oldest = ''] = this.#standings.keys();
    if (this.#standings.size > LIMITS.overrunUpdates) this.#standings.delete(oldest);
    return this.save();
  }

  save(): Promise<void> {
    const bytes = pack([...this.#standings]);
    this.#saving = this.#saving.then(() => this.#journal.writeMeta(OTHER_KEYS.overruns, bytes));
    return this.#saving;
  }
}
