/**
 * The service of clusters of cores: the stock of one item. The forced updates `put` and `take` return the new stock, and
 * causal updates are only recorded. A second execution of an update is a violation.
 */

import { keyOf, numberOf, type UpdateBody } from '../../src/log/record.js';
import type { ForcedResult } from '../../src/log/results-table.js';
import type { Outcome } from '../../src/wire/messages.js';
import type { CoreService } from './core.js';

export class Stock implements CoreService {
  /** The ids (`session:n`) of the forced updates in order, and of the causal updates. */
  readonly done: string[] = [];
  readonly applied = new Set<string>();
  /** The ids with their digests, because two bodies under one id both execute. */
  readonly #keys = new Set<string>();
  stock = 10;

  copy(): Stock {
    return this.copyTo(new Stock());
  }

  protected copyTo<Copy extends Stock>(copy: Copy): Copy {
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
