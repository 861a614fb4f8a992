/** Keeps two rows that have shown apart from getting one key, because their updates are sent at one time (rule A47). */

import { isSame } from '../../../base/json/same-values.js';
import { creates, type Prediction, shownIn, type Write } from '../../prediction/prediction.js';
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

const SECOND_MS = 1000;

/** A write that creates a row, as the cluster will run it, and as the device has shown it. */
interface Creation {
  readonly final: Write;
  readonly shown: Write | undefined;
}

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
    const earlierOf = (row: Row): Creation | undefined =>
      this.#latestCreationOf(row, this.#done.latestFirst(state, batch, row, settled));
    const hasOwnRow = (): boolean =>
      writes.some((write) => creates(write) && earlierOf(write) === undefined);
    const editsOtherRow = (row: Row): boolean =>
      writes.some((write) => !creates(write) && !isOn(write, row));
    return writes.some((write, at) => {
      if (!creates(write) || isTally(write) || !this.#service.heldTables.includes(write.table))
        return false;
      const [own, other] = [this.#creationAt(sent, at), earlierOf(write)];
      if (!own.shown || !other?.shown || isSame(own.shown.key, other.shown.key)) return false;
      // A `put` would also undo the edits since the row's creation.
      const overwrites = write.method === 'put' && Object.keys(write.values).length > 0;
      if (overwrites || !losesNoValue(own, other)) return true;
      // A sale that ensures its day's row lives on in its own row.
      if (write.method === 'ensure' && hasOwnRow()) return false;
      // Under a finer key, each row may be the only record of its call.
      return !((hasOwnRow() || editsOtherRow(write)) && this.#marksPeriod(sent, write));
    });
  }

  /** Whether the update creates the same row at another second too, as with the key of an hour. */
  #marksPeriod(sent: Sent, row: Row): boolean {
    const { physicalMs = sent.update.timeMs, logical = 0 } = sent.stamp ?? {};
    return [-SECOND_MS, SECOND_MS].some((shiftMs) => {
      const stamp = { physicalMs: physicalMs + shiftMs, logical };
      return this.#finalWritesOf({ ...sent, stamp }).some(
        (write) => creates(write) && isOn(write, row),
      );
    });
  }

  #latestCreationOf(row: Row, latestFirst: Iterable<Sent>): Creation | undefined {
    for (const earlier of latestFirst) {
      const writes = this.#finalWritesOf(earlier);
      const last = lastCreationOrRemoval(writes, row);
      if (last !== undefined)
        return creates(last) ? this.#creationAt(earlier, writes.indexOf(last)) : undefined;
    }
    return undefined;
  }

  #creationAt(sent: Sent, at: number): Creation {
    const writes = this.#finalWritesOf(sent);
    const shown = shownIn(this.#service.predict(sent.update, this.#user, { args: sent.args }));
    return {
      final: writes[at] as Write,
      shown: shown.length === writes.length ? shown[at] : undefined,
    };
  }

  #finalWritesOf(sent: Sent): Prediction {
    return this.#service.predict(sent.update, this.#user, sent).writes;
  }
}

/** Whether the earlier row has all values of a creation, apart from those that come from the time of sending. */
const losesNoValue = ({ final, shown }: Creation, earlier: Creation): boolean =>
  Object.entries(final.values).every(
    ([name, value]) => value === earlier.final.values[name] || value !== shown?.values[name],
  );
