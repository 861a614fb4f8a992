/** Connects the guesses about new rows to a tab's calls, its sender and its predictions (rule A47). */

import type { GuardedTab, TabGuard } from '../../edition.js';
import type { Prediction } from '../../prediction/prediction.js';
import type { QueuedUpdate } from '../../../offline/api.js';
import { isInRun } from '../../../offline/log/done.js';
import { type NewKey, type Pending, pendingWithId } from '../../../offline/log/state.js';
import { movesOf, withMoves } from './key-moves.js';
import { MERGES, MergingRows } from './merging-rows.js';
import { NewRows } from './new-rows.js';
import { RowRenewal } from './row-renewal.js';
import { KEY_FROM_TIME, warnOnce } from './warnings.js';

export class NewRowGuard implements TabGuard {
  readonly #tab: GuardedTab;
  readonly #rows: NewRows;
  readonly #merging: MergingRows;
  readonly #renewal: RowRenewal;

  constructor(tab: GuardedTab) {
    const { user } = tab.context.options;
    this.#tab = tab;
    this.#rows = new NewRows(tab.service, user, tab);
    this.#merging = new MergingRows(tab.service, user);
    this.#renewal = new RowRenewal(tab);
  }

  readonly creates: TabGuard['creates'] = (...given) => this.#rows.creates(...given);

  keysNeededBy(call: QueuedUpdate): readonly NewKey[] {
    const { service, context } = this.#tab;
    if (this.#rows.hasProvisionalKey(call)) warnOnce(service, call.operation, KEY_FROM_TIME);
    return this.#rows.keysNeededBy(call, context.journal.state, context.journal.drafts);
  }

  readonly judge: TabGuard['judge'] = (pending, body, batch) => {
    const { state } = this.#tab.context.journal;
    const { update } = pending;
    const verdict = this.#rows.judge(pending, body, batch, state);
    // An update that was sent before may have taken effect.
    if (!('args' in verdict) || pending.body !== null || !this.#rows.hasProvisionalKey(update))
      return verdict;
    const sent = { update, stamp: body.stamp, args: verdict.args };
    return this.#merging.merges(sent, batch, state, pending.settledAtCall) ? MERGES : verdict;
  };

  renewRowsOf(edit: Pending): Promise<void> | null {
    const { state } = this.#tab.context.journal;
    const rows = this.#rows.orphanedRowsOf(
      edit,
      (id) =>
        (pendingWithId(state, id) ?? this.#rows.done.withId(state, id)) !== undefined ||
        state.doneRuns.some((run) => isInRun(run, id)),
    );
    return rows.length === 0 ? null : this.#renewal.renew(rows);
  }

  mayMove({ newKeys = [] }: Pending): boolean {
    return newKeys.some(({ isProvisional }) => isProvisional);
  }

  moved({ newKeys = [] }: Pending, prediction: Prediction): Prediction {
    const { service, context } = this.#tab;
    const moves = newKeys.flatMap((newKey) => {
      const creator =
        newKey.isProvisional && this.#rows.done.withId(context.journal.state, newKey.creator);
      return creator ? movesOf(service, context.options.user, newKey, creator) : [];
    });
    return moves.length === 0 ? prediction : (withMoves(prediction, new Map(moves)) as Prediction);
  }

  advance(): void {
    const { state } = this.#tab.context.journal;
    this.#renewal.advance();
    // A page that only reads need not run the done updates.
    if (state.pending.length > 0) this.#rows.follow(state);
  }

  close(): void {
    this.#renewal.close();
  }
}
