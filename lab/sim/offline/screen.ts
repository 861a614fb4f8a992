/** Judges every state that the live query of one tab shows. */

import type { QueryState, StoreStatus } from '../../../src/offline/api.js';
import type { MarksAnswer } from '../marks.js';
import type { Ledger, MarkUpdate } from './ledger.js';

/** What the tabs of one device have stored, and so what a new tab must show. */
export interface DeviceRecord {
  readonly name: string;
  readonly queue: readonly MarkUpdate[];
  /** The marks that some answer had. Null before the first answer. */
  confirmed: Set<MarkUpdate> | null;
  /** The cluster was restored, and the device's log has not listed the lost updates yet. */
  readonly isAheadOfCluster: boolean;
}

export class Screen {
  /** The storage has failed to keep an answer of this tab, so later tabs need not show that answer. */
  hasUnstoredAnswer = false;
  readonly #name: string;
  readonly #ledger: Ledger;
  readonly #device: DeviceRecord;
  /** The tab may show answers from before a restore, and then go back in time. */
  readonly #isExempt: boolean;
  /** The tab knows the queue up to this position. */
  #known: number;
  #confirmed: Set<MarkUpdate> | null;

  constructor(name: string, ledger: Ledger, device: DeviceRecord) {
    this.#name = name;
    this.#ledger = ledger;
    this.#device = device;
    this.#isExempt = device.isAheadOfCluster;
    this.#known = device.queue.length;
    this.#confirmed = device.confirmed && new Set(device.confirmed);
  }

  onQueued({ position }: MarkUpdate): void {
    this.#known = Math.max(this.#known, position);
  }

  /** `hasDialled` is false while the tab has never had a connection. */
  check(state: QueryState, status: StoreStatus, hasDialled: boolean): void {
    if (this.#isExempt) return;
    const { value, guarantee, isOptimistic, error } = state;
    if (error !== null && !error.retriable) this.#suspect(`the error ${error.message}`);
    if (value === undefined) {
      if (this.#confirmed !== null) this.#suspect('no answer, although the device had one');
      return;
    }
    if ((!hasDialled || status.connection !== 'connected') && guarantee !== 'cached')
      this.#suspect(`a ${guarantee} answer without a connection`);
    const { marks } = value as MarksAnswer;
    this.#checkQueue(marks, status);
    for (const update of this.#confirmed ?? []) {
      if (!(update.key in marks))
        this.#suspect(`an older answer, without ${update.key}`, { mayBeLost: [update] });
    }
    const confirmed = (this.#confirmed ??= new Set());
    for (const [key, count] of Object.entries(marks)) {
      const update = this.#ledger.updates.get(key) as MarkUpdate;
      if (count !== 1) this.#suspect(`${key} ${count} times`);
      if (!isOptimistic || update.device !== this.#device.name) confirmed.add(update);
    }
    if (this.hasUnstoredAnswer) return;
    const stored = (this.#device.confirmed ??= new Set());
    for (const update of confirmed) stored.add(update);
  }

  #checkQueue(marks: MarksAnswer['marks'], { pending, failed }: StoreStatus): void {
    const last = this.#ledger.find(pending.at(-1)?.args ?? {});
    if (last !== undefined) this.onQueued(last);
    for (const { args, outcome } of failed) {
      const update = this.#ledger.find(args) as MarkUpdate;
      // Another tab may have retried the update.
      if (
        outcome === 'refused' &&
        update.key in marks &&
        update.failure !== null &&
        update.failures.length === 1
      )
        this.#suspect(`the refused ${update.key}`);
    }
    const queued = new Set(pending.map(({ args }) => this.#ledger.find(args)));
    for (const update of this.#device.queue.slice(0, this.#known)) {
      const hasLeft = update.isWithdrawn || update.failures.length > 0;
      if (update.key in marks || (hasLeft && !queued.has(update))) continue;
      // An answer can show that an update has failed, before the update's own reply arrives.
      const isExcused = (): boolean =>
        update.failure !== null || (update.isRefusable && update.failures.length > 0);
      this.#suspect(`a state without its own ${update.key}`, { mayBeLost: [update], isExcused });
    }
  }

  #suspect(what: string, excuses?: Parameters<Ledger['suspect']>[1]): void {
    this.#ledger.suspect(`${this.#name} shows ${what}`, excuses);
  }
}
