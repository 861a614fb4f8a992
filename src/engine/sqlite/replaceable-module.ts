/**
 * A WebAssembly module that one database has to itself. An interruption or a trap leaves a module in an unknown
 * state, so the database then continues on a spare. Loading is asynchronous, so the spare is loaded in advance.
 */

import { assert } from '../../base/assert.js';

export class ReplaceableModule<Module> {
  current: Module;
  readonly #load: () => Promise<Module>;
  #spare: Module | null = null;

  constructor(current: Module, load: () => Promise<Module>) {
    this.current = current;
    this.#load = load;
  }

  async loadSpare(): Promise<void> {
    this.#spare ??= await this.#load();
  }

  replace(): void {
    assert(this.#spare !== null, 'SQLite was interrupted before a spare module was loaded');
    this.current = this.#spare;
    this.#spare = null;
  }
}
