/** Warns once of each predicted operation that no open group can run (rule N12). */

export type Warn = (message: string, cause: unknown) => void;

// oxlint-disable-next-line no-console -- The update may still work, and a page has no other log.
export const warnInConsole: Warn = (message, cause) => console.warn(message, cause);

export class UnshownWarnings {
  readonly #warn: Warn;
  /** The operations that have run in some group, or have had their warning. */
  readonly #settled = new Set<string>();
  readonly #failures = new Map<string, unknown>();

  constructor(warn: Warn) {
    this.#warn = warn;
  }

  get isDue(): boolean {
    return this.#failures.size > 0;
  }

  onRun(operation: string): void {
    this.#settled.add(operation);
    this.#failures.delete(operation);
  }

  onFailure(operation: string, failure: unknown): void {
    if (!this.#settled.has(operation) && !this.#failures.has(operation))
      this.#failures.set(operation, failure);
  }

  /** Most groups lack the rows of an update, so call this only once all groups have tried. */
  flush(): void {
    for (const [operation, failure] of this.#failures) {
      this.onRun(operation);
      const problem = `the update ${operation} is queued but not shown, because its apply fails on the rows of each open query:`;
      this.#warn(`hearsay: ${problem}`, failure);
    }
  }
}
