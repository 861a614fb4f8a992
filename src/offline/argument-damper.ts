/**
 * Slows a component's query if its arguments change at each render, as `Date.now()` does. Each answer then causes a
 * render that asks another query, so the page would show no answer and flood the cluster and the cache.
 */

import { orElse } from '../base/or-else.js';
import type { QueryState, Readable } from './api.js';

/** A component can miss an answer by chance, but hardly so many in a row. */
const MISSED_ANSWERS = 5;
const HOLD_FIRST_MS = 1000;
const HOLD_LONGEST_MS = 60_000;

interface Render<Args> {
  readonly args: Args;
  readonly query: Readable<QueryState>;
  readonly state: QueryState;
}

export const isAnswered = ({ value, error }: QueryState): boolean =>
  value !== undefined || error !== null;

/** Only `onCommit` and `stop` have effects, so a render may call the other members. */
export class ArgumentDamper<Args> {
  readonly #operation: string;
  readonly #renderAgain: () => void;
  #last: Render<Args> | null = null;
  #lastAnswered: Render<Args> | null = null;
  #missed = 0;
  /** The names of the arguments that keep changing. */
  #restless: string[] = [];
  #holdMs = HOLD_FIRST_MS;
  #hold: ReturnType<typeof setTimeout> | undefined;

  constructor(operation: string, renderAgain: () => void) {
    this.#operation = operation;
    this.#renderAgain = renderAgain;
  }

  /** Whether the query of the last render has got an answer that no render has shown. */
  get hasUnshownAnswer(): boolean {
    const last = this.#last;
    return last !== null && !isAnswered(last.state) && isAnswered(last.query.get());
  }

  /** Returns the arguments to ask with. */
  argumentsFor(given: Args): Args {
    return this.#hold !== undefined && this.#isLike(this.#last, given) ? this.#last.args : given;
  }

  /** The latest query that a render has shown with an answer. */
  get previous(): Readable<QueryState> | null {
    return this.#lastAnswered?.query ?? null;
  }

  /** Returns the query to show until the query with these arguments has an answer. */
  standInFor(args: Args): Readable<QueryState> | null {
    return this.#isLike(this.#lastAnswered, args) ? this.#lastAnswered.query : null;
  }

  onCommit(render: Render<Args>, hadUnshownAnswer: boolean): void {
    const last = this.#last;
    this.#last = render;
    if (isAnswered(render.state)) this.#lastAnswered = render;
    if (last !== null && last.query !== render.query) {
      if (hadUnshownAnswer && ++this.#missed === MISSED_ANSWERS) this.#warn(last.args, render.args);
      if (this.#missed >= MISSED_ANSWERS) this.#holdArguments();
    } else if (isAnswered(render.state) && this.#hold === undefined) {
      this.#missed = 0;
      this.#restless = [];
      this.#holdMs = HOLD_FIRST_MS;
    }
  }

  stop(): void {
    clearTimeout(this.#hold);
    this.#hold = undefined;
  }

  #isLike(render: Render<Args> | null, args: Args): render is Render<Args> {
    if (render === null || this.#restless.length === 0) return false;
    return changedNames(render.args, args).every((name) => this.#restless.includes(name));
  }

  #warn(earlier: Args, later: Args): void {
    this.#restless = changedNames(earlier, later);
    // oxlint-disable-next-line no-console -- The query still works, and a page has no other log.
    console.warn(
      `hearsay: the arguments of useQuery('${this.#operation}') change at each render (${this.#restless.join(', ')}), so the hook follows them with a delay: keep such a value in state, or round it`,
    );
  }

  #holdArguments(): void {
    this.stop();
    this.#hold = setTimeout(() => {
      this.stop();
      this.#renderAgain();
    }, this.#holdMs);
    this.#holdMs = Math.min(2 * this.#holdMs, HOLD_LONGEST_MS);
  }
}

/** An application's arguments may be no object, or no JSON. */
function changedNames(earlier: unknown, later: unknown): string[] {
  const [one, other] = [Object(earlier), Object(later)] as [Named, Named];
  return Object.keys({ ...one, ...other }).filter((name) =>
    orElse(() => JSON.stringify(one[name]) !== JSON.stringify(other[name]), true),
  );
}

type Named = Readonly<Record<string, unknown>>;
