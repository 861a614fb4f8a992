/** Searches the rows for faults that no write has checked. It reads one slice a second, and only after a change of the state. */

import type { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { ReplicaContext } from '../components.js';
import type { DriverPart } from '../parts.js';

/** After a search without faults, a large table is left alone for this many seconds for each of its slices. */
const REST_A_SLICE = 10;

export type SearchContext = Pick<ReplicaContext, 'service' | 'state'>;

/** One thing to count, and its report. */
export interface Subject<Report> {
  count(): Generator<undefined, number>;
  reportOf(count: number): Report;
}

export class SlicedSearch<Report> implements DriverPart {
  readonly #context: SearchContext;
  readonly #subjects: readonly Subject<Report>[];
  readonly #counts = new Map<Subject<Report>, number>();
  #search: Generator<undefined, void> | null = null;
  #searchedAt: VectorTimestamp | null = null;

  constructor(context: SearchContext, subjects: readonly Subject<Report>[]) {
    this.#context = context;
    this.#subjects = subjects;
  }

  get report(): Report[] {
    return [...this.#counts].flatMap(([subject, count]) =>
      count > 0 ? subject.reportOf(count) : [],
    );
  }

  eachSecond(): void {
    const { service, state } = this.#context;
    if (this.#subjects.length === 0 || !service.engine.supervisor.isReady) return;
    if (this.#search === null) {
      if (this.#searchedAt?.equals(state.value.value()) === true || !service.settle()) return;
      this.#searchedAt = state.value.value();
      this.#search = this.#searchAll();
    }
    if (this.#search.next().done === true) this.#search = null;
  }

  *#searchAll(): Generator<undefined, void> {
    let rest = 0;
    for (const subject of this.#subjects) {
      const slices = subject.count();
      let slice = slices.next();
      for (; slice.done !== true; slice = slices.next()) yield void (rest += REST_A_SLICE);
      this.#counts.set(subject, slice.value);
    }
    if (this.report.length === 0) while (rest-- > 0) yield;
  }
}
