/** The offline storage of one simulated device, which its tabs share. */

import type { LogEntry, SharedLog } from '../../../src/platform/ports/shared-log.js';

export interface StorageStep {
  readonly kind: 'exchange' | 'replace';
  /** The texts that the step writes. */
  readonly texts: readonly string[];
}

/** A hook may delay a step. If `before` rejects, the step fails unwritten. A hook that never settles is a crash. */
export interface StorageHooks {
  readonly before?: (step: StorageStep) => Promise<void> | void;
  readonly after?: (step: StorageStep) => Promise<void> | void;
  /** Delivers the notice that another tab has appended. */
  readonly notify?: (notice: () => void) => void;
}

export class MemoryDevice {
  #entries: LogEntry[] = [];
  #last = 0;
  readonly #tabs = new Map<SharedLog, StorageHooks>();

  get entries(): readonly LogEntry[] {
    return this.#entries;
  }

  open(hooks: StorageHooks = {}): SharedLog {
    const log: SharedLog = {
      onAppend: () => {},
      exchange: async (position, added) => {
        const step = { kind: 'exchange', texts: added } as const;
        await hooks.before?.(step);
        for (const text of added) this.#entries.push({ position: ++this.#last, text });
        const later = this.#entries.filter((entry) => entry.position > position);
        await hooks.after?.(step);
        if (added.length > 0) this.#announce(log);
        return later;
      },
      replace: async (summary) => {
        const step = { kind: 'replace', texts: [summary.text] } as const;
        await hooks.before?.(step);
        const at = this.#entries.findIndex(({ position }) => position === summary.position);
        if (at !== -1) this.#entries = [summary, ...this.#entries.slice(at + 1)];
        await hooks.after?.(step);
      },
      clear: async () => {
        const step = { kind: 'replace', texts: [] } as const;
        await hooks.before?.(step);
        this.#entries = [];
        await hooks.after?.(step);
      },
      close: async () => void this.#tabs.delete(log),
    };
    this.#tabs.set(log, hooks);
    return log;
  }

  #announce(writer: SharedLog): void {
    for (const [log, { notify = (notice: () => void) => notice() }] of this.#tabs)
      if (log !== writer) notify(() => log.onAppend());
  }
}
