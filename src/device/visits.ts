/**
 * Checks the stored groups that no query reads, one at a time (rule A42). So their rows leave the device when a right
 * ends, and stay current for a start without a network.
 */

import { ROWS } from '../base/rows/rows-query.js';
import { isConnected } from '../offline/context.js';
import { settledOf } from '../offline/log/state.js';
import { type Device, type HeldScope, RENEWAL_UPDATES } from './held-scope.js';
import { namesOf } from './storage/lenders.js';

/** The page's own scopes go first. */
const DELAY_MS = 2000;
const EVERY_MS = 600_000;

/** After so many groups, a round pauses between two groups. Many devices would otherwise flood a restarted cluster. */
const PROMPT_VISITS = 32;
const PAUSE_MS = 250;

export interface Visit {
  readonly held: Pick<HeldScope, 'isRead' | 'isSettled'>;
  readonly release: () => void;
}

export class Visits {
  readonly #device: Device;
  readonly #hold: (name: string) => Visit;
  #round = { connection: 0, settled: 0, atMs: 0 };
  #names: string[] = [];
  #visit: Visit | null = null;
  #visits = 0;
  #isWaiting = false;
  #stop = (): void => {};

  constructor(device: Device, hold: (name: string) => Visit) {
    this.#device = device;
    this.#hold = hold;
  }

  advance(): void {
    const isOnline = isConnected(this.#device.context);
    if (isOnline && this.#visit?.held.isSettled === false) return;
    this.#endVisit();
    if (!isOnline || this.#isWaiting) return;
    if (this.#names.length > 0 && this.#visits >= PROMPT_VISITS) return this.#pause();
    for (let name = this.#names.pop(); name !== undefined; name = this.#names.pop()) {
      this.#visit = this.#hold(name);
      // A group that a query reads has its own watch.
      if (this.#visit.held.isRead) this.#endVisit();
      else return void this.#visits++;
    }
    this.#beginIfDue();
  }

  close(): void {
    this.#stop();
  }

  #endVisit(): void {
    this.#visit?.release();
    this.#visit = null;
  }

  #pause(): void {
    this.#wait(PAUSE_MS, async () => void this.#visits--);
  }

  #wait(ms: number, work: () => Promise<void>): void {
    const { scheduler, onChange } = this.#device.context;
    const resume = async (): Promise<void> => {
      await work();
      this.#isWaiting = false;
      onChange();
    };
    this.#isWaiting = true;
    const timer = scheduler.after(ms, () => void resume());
    this.#stop = () => timer.cancel();
  }

  /** The group that was answered longest ago comes last, so short visits of a page also reach every group. */
  #inOrder(names: readonly string[]): string[] {
    const answeredAtMs = new Map<string, number>();
    for (const answer of this.#device.context.journal.state.answers.values())
      if (answer.operation === ROWS.name)
        answeredAtMs.set(namesOf(answer).name, answer.answeredAtMs);
    const timeOf = (name: string): number => answeredAtMs.get(name) ?? 0;
    return names.toSorted((one, other) => timeOf(other) - timeOf(one));
  }

  #beginIfDue(): void {
    const { context, storage } = this.#device;
    const { scheduler, link, journal } = context;
    const last = this.#round;
    const [settled, atMs] = [settledOf(journal.state), scheduler.monotonicMs()];
    const isRecent = settled < last.settled + RENEWAL_UPDATES && atMs < last.atMs + EVERY_MS;
    if (last.connection === link.connections && isRecent) return;
    this.#round = { connection: link.connections, settled, atMs };
    this.#visits = 0;
    this.#wait(DELAY_MS, async () => void (this.#names = this.#inOrder(await storage.names())));
  }
}
