/**
 * Fetches the cluster's current rows before the sender takes one of them for missing (rule A47). An update that creates a
 * row is often refused because another user has just created that row.
 */

import { ROWS } from '../../../base/rows/rows-query.js';
import { isConnected } from '../../../offline/context.js';
import type { Group } from '../../group.js';
import type { Orphan } from './new-rows.js';
import { namesOf } from '../../storage/lenders.js';
import type { GuardedTab, RenewableRows } from '../../edition.js';

export class RowRenewal {
  readonly #tab: GuardedTab;
  /** The connection and the failed updates of each group's latest renewal, which serves all edits of their rows. */
  readonly #occasions = new WeakMap<RenewableRows, string>();
  /** One function for each open renewal. It resolves that renewal if the rows have arrived, or if `givesUp` is true. */
  readonly #waits = new Set<(givesUp: boolean) => void>();

  constructor(tab: GuardedTab) {
    this.#tab = tab;
  }

  /** Resolves once the stored groups with these rows are current, or cannot be renewed in time. */
  async renew(rows: readonly Orphan[]): Promise<void> {
    const groups = this.#storedGroups().filter((group) =>
      rows.some(({ table, key }) => group.indexOfPartWith(table, key) >= 0),
    );
    const occasion = [
      this.#tab.context.link.connections,
      ...rows.map(({ creator }) => creator),
    ].join();
    await Promise.all(groups.map((group) => this.#renewGroup(group, occasion)));
  }

  advance(): void {
    for (const look of this.#waits) look(!isConnected(this.#tab.context));
  }

  close(): void {
    for (const look of this.#waits) look(true);
  }

  #storedGroups(): Group[] {
    const { context, service } = this.#tab;
    return [...context.journal.state.answers.values()]
      .filter(({ operation }) => operation === ROWS.name)
      .flatMap((answer) => service.groupNamed(namesOf(answer).name) ?? []);
  }

  #renewGroup(group: Group, occasion: string): Promise<void> {
    const { scheduler, options } = this.#tab.context;
    const { held, release } = this.#tab.hold(group);
    if (this.#occasions.get(held) === occasion) return Promise.resolve(release());
    held.beginReading();
    const isRenewed = held.renew();
    return new Promise((resolve) => {
      const timer = scheduler.after(options.timeoutMs, () => look(true));
      const look = (givesUp: boolean): void => {
        if (!givesUp && !isRenewed()) return;
        this.#occasions.set(held, occasion);
        this.#waits.delete(look);
        timer.cancel();
        release();
        resolve();
      };
      this.#waits.add(look);
    });
  }
}
