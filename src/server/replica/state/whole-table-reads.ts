/** Counts the runs of watched queries that follow a whole table, and logs each such query once, with its remedy. */

import { BUILT_IN_WORK } from '../../../base/text/built-in-work.js';
import { SPARE_NAMES } from '../../../engine/spare/index.js';
import type { WholeTableRead } from '../../../platform/ports/database.js';
import type { EventSink } from '../../../platform/ports/event-sink.js';

export interface WholeTableRuns {
  readonly operation: string;
  readonly table: string;
  runs: number;
}

export class WholeTableReads {
  readonly #sink: Pick<EventSink, 'say'>;
  /** The service's queries and tables bound the size. */
  readonly #counts = new Map<string, WholeTableRuns>();

  constructor(sink: Pick<EventSink, 'say'>) {
    this.#sink = sink;
  }

  get counts(): readonly Readonly<WholeTableRuns>[] {
    return [...this.#counts.values()];
  }

  add(operation: string, { table, helpfulIndex }: WholeTableRead): void {
    // This list changes only with a release, and no index would help.
    if (table === SPARE_NAMES) return;
    const key = `${operation} ${table}`;
    const known = this.#counts.get(key);
    if (known !== undefined) return void known.runs++;
    this.#counts.set(key, { operation, table, runs: 1 });
    const again = `runs again after every change of the table ${table}`;
    const builtIn = BUILT_IN_WORK.get(operation);
    if (builtIn !== undefined) return this.#sink.say('detail', `${builtIn.what} ${again}`);
    const cost = `the watched query ${operation} ${again}`;
    const columns = helpfulIndex();
    if (columns.length > 0)
      this.#sink.say(
        'info',
        `${cost}: add an index on ${table} (${columns.join(', ')})`,
        'service',
      );
    else {
      const remedy = 'compare the leading columns of a key or an index with parameters';
      this.#sink.say('detail', `${cost}; if the query needs only some rows, ${remedy}`);
    }
  }
}
