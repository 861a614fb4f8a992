/** Warns the author of a service of edition 1, once for each statement that edition 2 would correct. */

import { LIMITS } from '../../base/limits.js';
import type { EditionDifference, StateDatabase } from '../../platform/ports/database.js';
import { runAs } from '../environment/service-calls.js';

export class EditionWarnings {
  readonly #given = new Set<string>();
  readonly #warn: (warning: string) => void;

  constructor(warn: (warning: string) => void) {
    this.#warn = warn;
  }

  observe(database: StateDatabase): StateDatabase {
    if (database.edition === 1) database.onDifference = (difference) => this.#add(difference);
    return database;
  }

  #add({ kind, statement, warning }: EditionDifference): void {
    if (warning === null || this.#given.size >= LIMITS.editionWarnings) return;
    const key = `${kind} ${statement}`;
    if (this.#given.has(key)) return;
    this.#given.add(key);
    // Service code is on the stack, and the writing of the log is not its leftover.
    runAs(null, () => this.#warn(warning));
  }
}
