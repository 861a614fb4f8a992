/**
 * Checks the stored groups that no query reads, one at a time (rule A42). So their rows leave the device when a right
 * ends, and stay current for a start without a network.
 */

import { isConnected } from '../offline/context.js';
import { settledOf } from '../offline/state.js';
import { type Device, type HeldScope, RENEWAL_UPDATES } from './held-scope.js';

/** The page's own scopes go first. */
const DELAY_MS = 2000;
const EVERY_MS = 600_000;

interface Hold {
  readonly held: HeldScope;
  readonly release: () => void;
}

export class Visits {
  readonly #device: Device;
  /** Returns null if the service lacks a scope of the group. */
  readonly #hold: (name: string) => Hold | null;
  #round = { connection: 0, settled: 0, atMs: 0 };
  #names: string[] = [];
  #visit: Hold | null = null;
  #isListing = false;
  #stop = (): void => {};

  constructor(device: Device, hold: (name: string) => Hold | null) {
    this.#device = device;
    this.#hold = hold;
  }

  advance(): void {
    const { context, storage } = this.#device;
    const isOnline = isConnected(context);
    if (isOnline && this.#visit?.held.isSettled === false) return;
    this.#visit?.release();
    this.#visit = null;
    if (!isOnline || this.#isListing) return;
    for (let name = this.#names.pop(); name !== undefined; name = this.#names.pop()) {
      this.#visit = this.#hold(name);
      if (this.#visit !== null) return;
      void storage.drop(name);
    }
    this.#beginIfDue();
  }

  close(): void {
    this.#stop();
  }

  #beginIfDue(): void {
    const { context, storage } = this.#device;
    const { scheduler, link, journal, onChange } = context;
    const last = this.#round;
    const [settled, atMs] = [settledOf(journal.state), scheduler.monotonicMs()];
    const isRecent = settled < last.settled + RENEWAL_UPDATES && atMs < last.atMs + EVERY_MS;
    if (last.connection === link.connections && isRecent) return;
    this.#round = { connection: link.connections, settled, atMs };
    this.#isListing = true;
    const list = async (): Promise<void> => {
      this.#names = await storage.names();
      this.#isListing = false;
      onChange();
    };
    const timer = scheduler.after(DELAY_MS, () => void list());
    this.#stop = () => timer.cancel();
  }
}
