/**
 * A tab's last rows from before a replica had spare values in their group (rule N14). A query that reads such a value
 * runs on these rows, as if the device were offline, and so still shows the store's own updates. The storage keeps them for a reload.
 */

import type { SqlJs } from '../engine/for-devices.js';
import type { CachedAnswer, StoreState } from '../offline/log/state.js';
import { Basis, type BasisDevice } from './basis.js';
import { Copy } from './copy.js';
import type { Group, Reading } from './group.js';
import type { CachedRows } from './storage/lenders.js';
import type { Image } from './storage/row-changes.js';
import { imageIn, imageText, readEntry } from './storage/row-entries.js';

/** Returns the stored form: a line with the answer, and then an image. */
export const earlierText = (image: Image, answer: CachedAnswer, era: number): string =>
  `${JSON.stringify({ answer: { ...answer, logged: null }, era })}\n${imageText('', image)}`;

export class EarlierRows {
  readonly basis: Basis;
  readonly reading: Reading;
  readonly #copy: Copy;

  /** Resolves with null if the rows belong to other claims than the `current` answer, or to a page with other tables. */
  static async read(
    text: string,
    current: CachedAnswer,
    device: BasisDevice & { sqlite(): Promise<SqlJs> },
    group: Group,
  ): Promise<EarlierRows | null> {
    const end = text.indexOf('\n');
    const { answer, era } = JSON.parse(text.slice(0, end)) as Pick<Basis, 'answer' | 'era'>;
    const entry = readEntry(text.slice(end + 1));
    const image = entry && imageIn(entry);
    if (image?.schema !== group.schema.text || answer.claimsDigest !== current.claimsDigest)
      return null;
    const { layouts } = answer.value as CachedRows;
    return new EarlierRows(
      new Copy(await device.sqlite(), group, image),
      new Basis(answer, era, device, group),
      group.readingOf(layouts),
    );
  }

  /** This object closes `copy`. */
  constructor(copy: Copy, basis: Basis, reading: Reading) {
    this.basis = basis;
    this.reading = reading;
    this.#copy = copy;
  }

  /** Returns false if the rows can no longer show all updates of the store. */
  follow(state: StoreState): boolean {
    return this.basis.era === state.era && this.basis.follow(state);
  }

  /** Call `follow` first. */
  predicted(): Copy {
    return this.basis.predictOn(this.#copy.under(this.reading.renames));
  }

  close(): void {
    this.#copy.close();
  }
}
