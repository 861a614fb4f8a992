/** Keeps two rows that have shown apart from getting one key, because their updates are sent at one time (rule A47). */

import { isSame } from '../../../base/json/same-values.js';
import { creates, type Prediction, shownIn, type Write } from '../../prediction/prediction.js';
import type { RowKey } from '../../../engine/merged/table.js';
import type { Reason, StoreState } from '../../../offline/log/state.js';
import type { Sent } from '../../../offline/sending/update-judge.js';
import { DoneUpdates } from './indexed-updates.js';
import { isOn, lastCreationOrRemoval, type Row } from './row-index.js';
import type { PageService } from '../../edition.js';

export const MERGES: Reason = {
  code: 'REFUSED',
  message:
    "the update was not sent, because its row's key comes from the time of sending, and another row has got that key: a retry overwrites that row, unless the time then gives another key",
};

export class MergingRows {
  readonly #service: PageService;
  readonly #user: string;
  readonly #done = new DoneUpdates((sent) => this.#finalWritesOf(sent));

  constructor(service: PageService, user: string) {
    this.#service = service;
    this.#user = user;
  }

  /** Whether an update would create a row that had another key at its call. The updates up to the serial `settled` were done by then. */
  merges(sent: Sent, batch: readonly Sent[], state: StoreState, settled = 0): boolean {
    const writes = this.#finalWritesOf(sent);
    // A day's total loses nothing if it merges with another day's.
    const isTally = (write: Write): boolean =>
      write.method === 'ensure' &&
      writes.some((each) => each.method === 'add' && isOn(each, write));
    return writes.some((write, at) => {
      if (!creates(write) || isTally(write) || !this.#service.heldTables.includes(write.table))
        return false;
      const earlier = this.#done.latestFirst(state, batch, write, settled);
      const [own, other] = [this.#shownKeyOf(sent, at), this.#earlierKeyOf(write, earlier)];
      return own !== undefined && other !== undefined && !isSame(own, other);
    });
  }

  /** Returns the key under which the latest update that creates a row has shown it. */
  #earlierKeyOf(row: Row, latestFirst: Iterable<Sent>): RowKey | undefined {
    for (const earlier of latestFirst) {
      const writes = this.#finalWritesOf(earlier);
      const last = lastCreationOrRemoval(writes, row);
      if (last !== undefined)
        return creates(last) ? this.#shownKeyOf(earlier, writes.indexOf(last)) : undefined;
    }
    return undefined;
  }

  #shownKeyOf(sent: Sent, at: number): RowKey | undefined {
    const shown = shownIn(this.#service.predict(sent.update, this.#user, { args: sent.args }));
    return shown.length === this.#finalWritesOf(sent).length ? shown[at]?.key : undefined;
  }

  #finalWritesOf(sent: Sent): Prediction {
    return this.#service.predict(sent.update, this.#user, sent).writes;
  }
}
