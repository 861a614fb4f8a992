/** Judges every state that the live query of one tab shows. */

import type { QueryState, StoreStatus } from '../../../src/offline/api.js';
import type { MarksAnswer } from '../clients/marks.js';
import type { Ledger, MarkUpdate } from './ledger.js';

/** What the tabs of one device have stored, and so what a new tab must show. */
export interface DeviceRecord {
  readonly name: string;
  readonly queue: readonly MarkUpdate[];
  /** The marks that some answer had. Null before the first answer. */
  confirmed: Set<MarkUpdate> | null;
  /** The cluster was restored, and no tab of the device has met the restored cluster yet. */
  readonly namesLostCluster: boolean;
  readonly logouts: number;
  readonly resends: number;
}

export class Screen {
  /** The storage has failed to keep an answer of this tab, so later tabs need not show that answer. */
  hasUnstoredAnswer = false;
  logouts: number;
  readonly #name: string;
  readonly #ledger: Ledger;
  readonly #device: DeviceRecord;
  /** The tab may still show an answer of the lost cluster. */
  #mayStepBack: boolean;
  /** The tab has dropped its answer after so many of the device's resends. */
  #resends: number;
  /** The tab knows the queue up to this position. */
  #known: number;
  #confirmed: Set<MarkUpdate> | null;
  readonly #seenAfterResend = new Set<MarkUpdate>();

  constructor(name: string, ledger: Ledger, device: DeviceRecord) {
    this.#name = name;
    this.#ledger = ledger;
    this.#device = device;
    this.#mayStepBack = device.namesLostCluster;
    this.logouts = device.logouts;
    this.#resends = device.resends;
    this.#known = device.queue.length;
    this.#confirmed = device.confirmed && new Set(device.confirmed);
  }

  onOpened(): void {
    if (this.logouts < this.#device.logouts) this.#confirmed = null;
    this.logouts = this.#device.logouts;
  }

  onQueued({ position }: MarkUpdate): void {
    this.#known = Math.max(this.#known, position);
  }

  /** `hasDialled` is false while the tab has never had a connection. */
  check(state: QueryState, status: StoreStatus, hasDialled: boolean): void {
    const { value, guarantee, isOptimistic, error } = state;
    if (error !== null && !error.retriable) this.#suspect(`the error ${error.message}`);
    const marks = (value as MarksAnswer | undefined)?.marks;
    const isOutdated = this.#mayStepBack && !this.#device.namesLostCluster;
    if (isOutdated) this.#allowStepBack(marks);
    if (marks === undefined) {
      if (this.#resends < this.#device.resends) this.#confirmed = null;
      this.#resends = this.#device.resends;
      if (this.#confirmed !== null) this.#suspect('no answer, although the device had one');
      return;
    }
    if ((!hasDialled || status.connection !== 'connected') && guarantee !== 'cached')
      this.#suspect(`a ${guarantee} answer without a connection`);
    this.#checkQueue(marks, status);
    for (const update of this.#confirmed ?? []) {
      const isBeforeResend = update.wasResent && !this.#seenAfterResend.has(update);
      if (!(update.key in marks))
        this.#suspect(`an older answer, without ${update.key}`, {
          mayBeLost: [update],
          isBeforeResend,
        });
    }
    const confirmed = (this.#confirmed ??= new Set());
    for (const [key, count] of Object.entries(marks)) {
      const update = this.#ledger.updates.get(key) as MarkUpdate;
      if (count !== 1) this.#suspect(`${key} ${count} times`);
      if (!isOptimistic || update.device !== this.#device.name) confirmed.add(update);
      if (update.wasResent && update.copies > 1 && guarantee !== 'cached')
        this.#seenAfterResend.add(update);
    }
    if (this.hasUnstoredAnswer || (isOutdated && this.#mayStepBack)) return;
    if (this.logouts < this.#device.logouts || this.#resends < this.#device.resends) return;
    const stored = (this.#device.confirmed ??= new Set());
    for (const update of confirmed) stored.add(update);
  }

  /** After a restore, a tab may once lose its answer, or the updates that the backup lacks. */
  #allowStepBack(marks: MarksAnswer['marks'] | undefined): void {
    const { undone, vanished } = this.#ledger;
    const gone = [...(this.#confirmed ?? [])].filter(
      (update) => undone.has(update) && marks?.[update.key] === undefined,
    );
    for (const update of gone) {
      this.#confirmed?.delete(update);
      vanished.add(update);
    }
    if (marks === undefined) this.#confirmed = null;
    this.#mayStepBack = marks !== undefined && gone.length === 0;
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
      if (this.#ledger.undone.has(update) && !queued.has(update)) {
        this.#expectListedAsLost(update);
        continue;
      }
      // An answer can show that an update has failed, before the update's own reply arrives.
      if (update.wasRefusedInOrder) continue;
      const isExcused = (): boolean =>
        update.failure !== null || (update.isRefusable && update.failures.length > 0);
      // A slow tab may reach the answer that lacks a lost update only after another tab has sent that update again.
      const isBeforeResend = update.wasResent && this.#resends < this.#device.resends;
      this.#suspect(`a state without its own ${update.key}`, {
        mayBeLost: [update],
        isExcused,
        isBeforeResend,
      });
    }
  }

  /** The restored cluster may answer before the store has found out which done updates it lacks. */
  #expectListedAsLost(update: MarkUpdate): void {
    const isExcused = (): boolean => update.failures.some(({ isLost }) => isLost === true);
    this.#ledger.vanished.add(update);
    this.#suspect(`a state without its done ${update.key}`, { mayBeLost: [update], isExcused });
  }

  #suspect(what: string, excuses?: Parameters<Ledger['suspect']>[1]): void {
    this.#ledger.suspect(`${this.#name} shows ${what}`, excuses);
  }
}
