/** Virtual time. Timers that are due in the same millisecond run in the order of their creation. */

interface Due {
  readonly atMs: number;
  readonly run: () => void;
}

export class VirtualTime {
  #due: Due[] = [];
  nowMs = 1000;

  at(atMs: number, run: () => void): void {
    const due = { atMs: Math.max(atMs, this.nowMs), run };
    // The list is sorted backwards, so that the next timer is cheap to remove.
    let low = 0;
    let high = this.#due.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#due[middle]?.atMs ?? 0) > due.atMs) low = middle + 1;
      else high = middle;
    }
    this.#due.splice(low, 0, due);
  }

  after(ms: number, run: () => void): void {
    this.at(this.nowMs + ms, run);
  }

  /** Advances to the next timer, if there is one, and runs it. */
  runNext(): void {
    const next = this.#due.pop();
    if (next === undefined) return;
    this.nowMs = next.atMs;
    next.run();
  }

  /** Runs the timers that are due by `endMs`. */
  runTo(endMs: number): void {
    while ((this.#due.at(-1)?.atMs ?? Number.POSITIVE_INFINITY) <= endMs) this.runNext();
    this.nowMs = endMs;
  }
}
