/**
 * The service of clusters of cores: so many pieces of one thing. Forced updates `put` and `take` some, and each
 * is told what is left; causal ones are remembered. Nothing is executed twice, or it says so.
 */

import { keyOf, numberOf, type UpdateBody } from '../../src/log/record.js';
import type { ForcedResult } from '../../src/log/results-table.js';
import type { Outcome } from '../../src/wire/messages.js';
import type { CoreService } from './core.js';

export class Stock implements CoreService {
  /** Forced updates in their order, and causal ones; by `session:n`. */
  readonly done: string[] = [];
  readonly applied = new Set<string>();
  /** The same with their digests: of a client that lied both bodies are executed. */
  readonly #keys = new Set<string>();
  stock = 10;

  copy(): Stock {
    const copy = new Stock();
    copy.done.push(...this.done);
    for (const id of this.applied) copy.applied.add(id);
    for (const key of this.#keys) copy.#keys.add(key);
    copy.stock = this.stock;
    return copy;
  }

  apply(body: UpdateBody): string | null {
    this.applied.add(numberOf(body));
    return this.#enter(body);
  }

  execute(body: UpdateBody): { readonly result: ForcedResult; readonly fault: string | null } {
    this.done.push(numberOf(body));
    return { result: this.#move(body), fault: this.#enter(body) };
  }

  read(): Outcome {
    return { kind: 'value', value: this.stock };
  }

  #move({ operation, args }: UpdateBody): ForcedResult {
    const amount = Number(args['amount'] ?? 0);
    if (operation === 'take' && amount > this.stock) {
      return { kind: 'refused', message: `only ${this.stock} left` };
    }
    this.stock += operation === 'take' ? -amount : amount;
    return { kind: 'value', value: this.stock };
  }

  #enter(body: UpdateBody): string | null {
    const key = keyOf(body);
    const isRepeated = this.#keys.has(key);
    this.#keys.add(key);
    return isRepeated ? `${numberOf(body)} takes effect a second time` : null;
  }
}
