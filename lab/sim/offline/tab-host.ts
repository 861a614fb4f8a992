/** The process of one tab, from its start to its crash. */

import type { Name } from '../../../src/base/ids.js';
import type { ClientComponents } from '../../../src/client/frontend-connection.js';
import { Host, type Surroundings } from '../hosts/host.js';

export class TabHost extends Host {
  readonly components: ClientComponents;
  #leadMs = 0;

  constructor(surroundings: Surroundings, name: Name) {
    super(surroundings, name);
    const scheduler = this.begin();
    this.components = {
      scheduler: {
        monotonicMs: () => scheduler.monotonicMs() + this.#leadMs,
        wallMs: () => scheduler.wallMs(),
        after: (delayMs, run) => scheduler.after(delayMs, run),
        soon: (run) => scheduler.soon(run),
      },
      random: surroundings.random.child(name),
      transport: surroundings.transportOf(name),
    };
  }

  /** Moves the monotonic clock ahead, so that the tab's waits for other tabs end within a short run. */
  hurry(byMs: number): void {
    this.#leadMs += byMs;
  }

  /** Never resolves if the tab crashes, and resolves late if the tab is frozen. */
  pause(forMs: number): Promise<void> {
    return new Promise((resolve) => this.components.scheduler.after(forMs, resolve));
  }

  crash(): void {
    this.end();
  }
}
