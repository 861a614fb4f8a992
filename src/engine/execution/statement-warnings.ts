/** Warns a service's author once of each mistake in a statement, and of each statement that edition 2 would correct. */

import { LIMITS } from '../../base/limits.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { runAs } from '../environment/service-calls.js';

export class StatementWarnings {
  readonly #differences = new Set<string>();
  readonly #mistakes = new Set<string>();
  readonly #warn: (warning: string, topic?: 'service') => void;

  constructor(warn: (warning: string, topic?: 'service') => void) {
    this.#warn = warn;
  }

  observe(database: StateDatabase): StateDatabase {
    this.observeMistakes(database);
    if (database.edition !== 1) return database;
    database.onDifference = ({ kind, statement, warning }) => {
      if (warning !== null) this.#add(this.#differences, `${kind} ${statement}`, warning);
    };
    return database;
  }

  observeMistakes(database: StateDatabase): void {
    database.onMistake = (warning) => this.#add(this.#mistakes, warning, warning, 'service');
  }

  #add(given: Set<string>, key: string, warning: string, topic?: 'service'): void {
    if (given.size >= LIMITS.editionWarnings || given.has(key)) return;
    given.add(key);
    // Service code is on the stack, and the writing of the log is not its leftover.
    runAs(null, () => this.#warn(warning, topic));
  }
}
