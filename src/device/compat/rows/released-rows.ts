/** The rows that release 0.3.0 has stored, as a part of a tab's storage (rule A42). */

import type { DeviceHost } from '../../../offline/stored-rows.js';
import type { TextStore } from '../../../platform/ports/text-store.js';
import { RowSlots } from './row-slots.js';

/** Runs work in the storage's queue. Resolves with null if the storage fails. */
type Attempt = <Result>(work: () => Promise<Result>) => Promise<Result | null>;

export class ReleasedRows {
  readonly #slots: RowSlots;
  readonly #attempt: Attempt;

  constructor(files: DeviceHost['files'], exchange: TextStore['exchange'], attempt: Attempt) {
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
}
