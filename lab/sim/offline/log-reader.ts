/** Reads a device's log as it is written, and records in the ledger what each entry does to the updates. */

import type { FailedUpdate, LostUpdates } from '../../../src/offline/api.js';
import type { readEntry } from '../../../src/offline/log/format.js';
import {
  emptyStore,
  type EntryOf,
  numberIn,
  pendingWith,
  pendingWithId,
  sessionIn,
} from '../../../src/offline/log/state.js';
import { stepStore } from '../../../src/offline/log/step.js';
import type { Stamp } from '../../../src/timestamp/stamp.js';
import type { Ledger, MarkUpdate } from './ledger.js';

export type StoredEntry = ReturnType<typeof readEntry>;

export class LogReader {
  /** The updates in the order in which they were first queued. */
  readonly queue: MarkUpdate[] = [];
  readonly state = emptyStore();
  /** How often the store has found updates that a branch has lost. */
  resends = 0;
  readonly #ledger: Ledger;
  readonly #keepsOrder: boolean;
  readonly #erased = new Map<string, MarkUpdate>();
  readonly #noted = new WeakSet<FailedUpdate>();

  constructor(ledger: Ledger, keepsOrder: boolean) {
    this.#ledger = ledger;
    this.#keepsOrder = keepsOrder;
  }

  read(entry: StoredEntry, nowMs: number): void {
    const ledger = this.#ledger;
    const { state } = this;
    if (entry.kind === 'summary') return ledger.count('summaries');
    if (entry.kind === 'answer') return;
    const named = 'id' in entry ? this.#updateWithId(entry.id) : undefined;
    if (entry.kind === 'erase') this.#onLogout();
    const before = state.pending.map((pending) => ({ ...pending }));
    const applied = stepStore(state, entry, 1, (_, value) => value);
    for (const { n, update, body, renewedAt } of before)
      if (body !== null && (pendingWith(state, n)?.renewedAt ?? renewedAt) !== renewedAt)
        this.#onVoid(ledger.find(update.args) as MarkUpdate, body.stamp);
    if (entry.kind === 'claim' && entry.passes === true && applied === true) this.#onPassed(entry);
    if (entry.kind === 'resend' && applied === true) this.#onResent(entry);
    if (entry.kind === 'lost' || entry.kind === 'resend')
      for (const lost of state.lost) this.#onReported(lost);
    if (entry.kind === 'queue') this.#onQueued(ledger.find(entry.args) as MarkUpdate);
    if (entry.kind === 'withdraw' && applied === true && named) named.isWithdrawn = true;
    if (entry.kind === 'retry' && named && pendingWithId(state, String(applied)))
      this.#onRetried(named, applied === entry.id);
    if (entry.kind === 'claim' || entry.kind === 'wait') {
      for (const { n } of entry.updates) {
        const update = ledger.find(pendingWith(state, n)?.update.args ?? {});
        if (entry.kind === 'claim') update?.claimsAtMs.push(nowMs);
        else if (update !== undefined) update.hasWaited = true;
      }
    }
    for (const { update } of state.done) (ledger.find(update.args) as MarkUpdate).isDone = true;
    for (const failed of state.failed) this.#onListed(failed);
  }

  #onLogout(): void {
    this.#ledger.count('logouts');
    for (const { update } of this.state.done) {
      const erased = this.#ledger.find(update.args) as MarkUpdate;
      erased.isErased = true;
      this.#erased.set(update.id, erased);
    }
  }

  #onReported({ id, count }: LostUpdates): void {
    for (let n = numberIn(id); n < numberIn(id) + count; n++) {
      const update = this.#erased.get(`${sessionIn(id)}:${n}`);
      if (update === undefined)
        this.#ledger.suspect(`update ${n} is reported as lost, but was not erased`);
      else if (update.failure === null) {
        this.#ledger.count('lost after a logout');
        update.failure = { outcome: 'refused', code: 'EXPIRED', message: 'erased', isLost: true };
        update.failures.push(update.failure);
        update.isDone = false;
      }
    }
  }

  #onResent({ lost }: EntryOf<'resend'>): void {
    this.resends++;
    for (const n of lost) {
      const update = this.#ledger.find(pendingWith(this.state, n)?.update.args ?? {});
      if (update === undefined) continue;
      this.#ledger.count('sent again after a lost disk');
      update.wasPassed = update.wasResent = true;
    }
  }

  #onVoid(update: MarkUpdate, stamp: Stamp): void {
    this.#ledger.count('stamped again after days');
    update.voidStamps.push(stamp);
    update.sent = null;
  }

  #onPassed({ updates }: EntryOf<'claim'>): void {
    this.#ledger.count('passed a stalled queue');
    if (!this.queue.some(({ metStall }) => metStall))
      this.#ledger.suspect('an update has passed a queue that never stalled');
    for (const { n, update, edits } of this.state.pending) {
      if (updates.some((each) => each.n === n)) continue;
      const passing = updates.filter((each) => each.n > n);
      if (passing.length > 0) (this.#ledger.find(update.args) as MarkUpdate).wasPassed = true;
      for (const { n: later, body } of this.#keepsOrder ? passing : []) {
        const other = pendingWith(this.state, later)?.edits;
        const isUnrelated = edits !== undefined && other !== undefined && other !== edits;
        if (body !== null && !isUnrelated)
          this.#ledger.suspect(
            "despite order: 'queue', an unsent update has passed one that it may concern",
          );
      }
    }
  }

  #updateWithId(id: string): MarkUpdate | undefined {
    const { state } = this;
    const found = pendingWithId(state, id)?.update ?? state.failed.find((each) => each.id === id);
    return found && this.#ledger.find(found.args);
  }

  #onQueued(update: MarkUpdate): void {
    if (update.position > 0) this.#ledger.suspect(`${update.key} was queued twice`);
    update.position = this.queue.push(update);
  }

  #onRetried(update: MarkUpdate, keepsId: boolean): void {
    if (update.failure === null) this.#ledger.suspect(`${update.key} was retried twice`);
    this.#ledger.count(keepsId ? 'retried' : 'retried with a new id');
    if (update.failure?.isLost === true) this.#ledger.count('retried after a restore');
    update.failure = null;
    update.sent = null;
  }

  #onListed(failed: FailedUpdate): void {
    if (this.#noted.has(failed)) return;
    this.#noted.add(failed);
    const update = this.#ledger.find(failed.args) as MarkUpdate;
    update.isDone = false;
    update.failure = failed;
    update.failures.push(failed);
  }
}
