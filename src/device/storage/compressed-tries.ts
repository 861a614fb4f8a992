/**
 * Limits the compressed downloads that a device leaves unfinished (rule A41). An attacker who cuts connections and reloads
 * the page could otherwise test a guess by each compressed length. So the count is stored, and all tabs share it.
 */

import type { TabContext } from '../../offline/context.js';
import type { Answered, Failed } from '../../wire/messages.js';
import { TRIES } from './row-keys.js';
import type { RowStorage } from './row-storage.js';

const TRIES_A_DAY = 3;
const DAY_MS = 86_400_000;

/** The downloads that a tab runs at the same time. One cut ends them all, so they count once. */
interface Try {
  readonly key: string;
  readonly mayCompress: Promise<boolean>;
  downloads: number;
  hasFailed: boolean;
}

export class CompressedTries {
  readonly #context: TabContext;
  readonly #storage: RowStorage;
  #open: Try | null = null;

  constructor(context: TabContext, storage: RowStorage) {
    this.#context = context;
    this.#storage = storage;
  }

  /** The try is stored before `mayCompress` resolves, and deleted if all its downloads succeed. */
  async run(
    download: (mayCompress: Promise<boolean>) => Promise<Answered | Failed>,
  ): Promise<Answered | Failed> {
    const own = (this.#open ??= this.#begin());
    own.downloads++;
    let hasSucceeded = false;
    try {
      const reply = await download(own.mayCompress);
      hasSucceeded = reply.kind === 'answered';
      return reply;
    } finally {
      own.hasFailed ||= !hasSucceeded;
      const isLast = --own.downloads === 0;
      if (this.#open === own && (isLast || own.hasFailed)) this.#open = null;
      if (isLast && !own.hasFailed) void this.#storage.changeTries([{ deleted: own.key }]);
    }
  }

  #begin(): Try {
    const key = TRIES + this.#context.random.nonce(12);
    return { key, mayCompress: this.#store(key), downloads: 0, hasFailed: false };
  }

  async #store(key: string): Promise<boolean> {
    const nowMs = this.#context.scheduler.wallMs();
    const tries = await this.#storage.changeTries([{ key, text: String(nowMs) }]);
    if (tries === undefined) return false;
    const expired = [...tries].filter(([, atMs]) => Math.abs(nowMs - Number(atMs)) > DAY_MS);
    const mayCompress = tries.size - expired.length <= TRIES_A_DAY;
    const deletions = [...expired.map(([each]) => each), ...(mayCompress ? [] : [key])];
    if (deletions.length > 0)
      void this.#storage.changeTries(deletions.map((deleted) => ({ deleted })));
    return mayCompress;
  }
}
