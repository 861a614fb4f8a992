/**
 * Finds the values that break a `unique` list, for `status` (rule N11). Rows from before the list, and late updates of an
 * earlier build, have passed no check. The search reads one slice a second, and only after a change of the state.
 */

import type { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { DuplicatesReport } from '../../../wire/status.js';
import type { ReplicaContext } from '../components.js';
import type { DriverPart } from '../parts.js';

/** After a search without duplicates, a large table is left alone for this many seconds for each of its slices. */
const REST_A_SLICE = 10;

export class Duplicates implements DriverPart {
  report: readonly DuplicatesReport[] = [];
  readonly #context: Pick<ReplicaContext, 'service' | 'state'>;
  #search: Generator<undefined, void> | null = null;
  #searchedAt: VectorTimestamp | null = null;

  constructor(context: Pick<ReplicaContext, 'service' | 'state'>) {
    this.#context = context;
  }

  eachSecond(): void {
    const { service, state } = this.#context;
    const {
      supervisor,
      service: { recording },
    } = service.engine;
    if (!recording?.unique.length || !supervisor.isReady) return;
    if (this.#search === null) {
      if (this.#searchedAt?.equals(state.value.value()) === true || !service.settle()) return;
      this.#searchedAt = state.value.value();
      this.#search = this.#searchAll();
    }
    if (this.#search.next().done === true) this.#search = null;
  }

  *#searchAll(): Generator<undefined, void> {
    const { service } = this.#context;
    const found: DuplicatesReport[] = [];
    let rest = 0;
    for (const list of service.engine.service.recording?.unique ?? []) {
      const slices = service.countDuplicates(list);
      let slice = slices.next();
      for (; slice.done !== true; slice = slices.next()) yield void (rest += REST_A_SLICE);
      if (slice.value > 0) found.push({ ...list, values: slice.value });
    }
    this.report = found;
    if (found.length === 0) while (rest-- > 0) yield;
  }
}
