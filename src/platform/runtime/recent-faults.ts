/** Remembers the latest errors of service code in one process. */

import { LIMITS } from '../../base/limits.js';
import type { ServiceFault } from '../../base/service-fault.js';
import { failureText, ownFramesOf } from '../../base/text/failure-text.js';
import { shortened } from '../../base/text/phrases.js';
import { withCurrentAdvice } from '../../compat/stored-errors.js';

const brief = (text: string): string => shortened(text, LIMITS.stringLength);

export class RecentFaults {
  readonly #faults = new Map<string, ServiceFault>();

  add(operation: string, error: unknown, atMs: number): void {
    const [message, frames] = [
      brief(withCurrentAdvice(failureText(error))),
      ownFramesOf(error).map(brief),
    ];
    const key = JSON.stringify([operation, message, frames]);
    const count = (this.#faults.get(key)?.count ?? 0) + 1;
    this.#faults.delete(key);
    this.#faults.set(key, { operation, message, frames, count, atMs });
    const [oldest = ''] = this.#faults.keys();
    if (this.#faults.size > LIMITS.serviceFaults) this.#faults.delete(oldest);
  }

  list(): ServiceFault[] {
    return [...this.#faults.values()];
  }
}
