/** Collects what the user must read about an import: omissions, and the faults that prevent it. */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { counted } from '../../base/text/phrases.js';
import { type Input, placeIn } from './input.js';
import type { Origin } from './stage.js';

export class Findings {
  readonly #inputs: readonly Input[];
  readonly #notices = new Set<string>();
  readonly #faults: string[] = [];
  #faultCount = 0;

  constructor(inputs: readonly Input[]) {
    this.#inputs = inputs;
  }

  get hasFaults(): boolean {
    return this.#faultCount > 0;
  }

  readonly notice = (sentence: string): void => void this.#notices.add(sentence);

  readonly fault = (sentence: string): void => {
    if (this.#faultCount++ < LIMITS.importFaults) this.#faults.push(sentence);
  };

  faultAt(origin: Origin, what: string): void {
    this.fault(`${this.placeOf(origin)}: ${what}`);
  }

  /** Omits the file if `beside` has the same one. */
  placeOf([index, number]: Origin, beside?: Origin): string {
    const input = this.#inputs[index] as Input;
    return beside?.[0] === index ? `${input.unit} ${number}` : placeIn(input, number);
  }

  /** Prints all findings. Throws HearsayError INVALID if there is a fault. */
  conclude(print: (line: string) => void): void {
    for (const line of [...this.#notices, ...this.#faults]) print(line);
    if (!this.hasFaults) return;
    const further = this.#faultCount - this.#faults.length;
    if (further > 0) print(`and ${counted(further, 'further fault')}`);
    throw new HearsayError(
      'INVALID',
      `the import has ${counted(this.#faultCount, 'fault')}, so nothing was written`,
    );
  }
}
