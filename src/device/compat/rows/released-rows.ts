/** The rows that release 0.3.0 has stored, as a part of a tab's storage (rule A42). */

import { ROWS } from '../../../base/rows/rows-query.js';
import type { DeviceHost } from '../../../offline/stored-rows.js';
import type { TextStore } from '../../../platform/ports/text-store.js';
import { RowSlots } from './row-slots.js';

/** The rows stay for so long after the last answer of release 0.3.0, in case a page of that release returns. */
const KEPT_MS = 30 * 86_400_000;

/** A tab of release 0.3.0 may take the text store's slot at any time, so this tab renews its reservation this often. */
const RESERVED_MS = 10_000;

/** Runs work in the storage's queue. Resolves with null if the storage fails. */
type Attempt = <Result>(work: () => Promise<Result>) => Promise<Result | null>;

type Host = Pick<DeviceHost, 'context' | 'files'>;

export class ReleasedRows {
  readonly #context: Host['context'];
  readonly #slots: RowSlots;
  readonly #attempt: Attempt;
  #reservedUntilMs = -Infinity;

  constructor({ context, files }: Host, exchange: TextStore['exchange'], attempt: Attempt) {
    this.#context = context;
    this.#slots = new RowSlots(files, exchange);
    this.#attempt = attempt;
  }

  async names(): Promise<string[]> {
    return (await this.#attempt(() => this.#slots.names())) ?? [];
  }

  texts(name: string): Promise<string[] | null> {
    return this.#attempt(() => this.#slots.texts(name));
  }

  /** Resolves with null if the storage fails. */
  drop(names: readonly string[]): Promise<unknown> {
    return this.#attempt(() => this.#slots.drop(names));
  }

  /** Deletes the scopes that this release has stored too, unless a page of release 0.3.0 has run lately. */
  async dropConverted(names: readonly string[]): Promise<void> {
    const { scheduler, journal } = this.#context;
    const sinceMs = scheduler.wallMs() - KEPT_MS;
    for (const { operation, args, answeredAtMs } of journal.state.answers.values())
      if (operation === ROWS.name && !('layouts' in args) && answeredAtMs > sinceMs) return;
    await this.drop(names);
  }

  /** Call it within the storage's queue, before a write to the text store. Returns null if there is nothing to await. */
  reserveTexts(): Promise<unknown> | null {
    const nowMs = this.#context.scheduler.monotonicMs();
    if (nowMs < this.#reservedUntilMs) return null;
    return this.#slots.reserveTextsSlot().then(() => (this.#reservedUntilMs = nowMs + RESERVED_MS));
  }

  onTextsClosed(): void {
    this.#reservedUntilMs = -Infinity;
  }
}
