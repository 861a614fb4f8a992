/**
 * The stored rows of one scope: an image, and steps from digest to digest (rule A42). The log is only a cache. The
 * store's own log decides which digest the device shows, so tabs may write here in any order.
 */

import { digestOf } from '../base/digest.js';
import { NO_ROWS } from '../base/row-set.js';
import type { LogEntry, SharedLog } from '../platform/ports/shared-log.js';
import type { Copy } from './copy.js';
import type { Image, Step } from './row-changes.js';
import { entryText, imageIn, imageText, readEntry, stepText } from './row-entries.js';
import type { RowStorage } from './row-storage.js';

/** Part of each entry's owner, so that a release reads only the entries of its own form. */
const FORMAT = '2';

/** A new image is due once the steps have this share of its length. A start replays those steps. */
const STEPS_SHARE = 1 / 16;
const STEPS_LENGTH_MIN = 256 * 1024;

/** The cost of an entry, as if it had so many more characters. */
const ENTRY_LENGTH = 1024;

export const lengthOf = (steps: readonly Step[]): number =>
  steps.reduce((sum, { put, removedKeys }) => sum + put.length + 32 * removedKeys.length, 0);

export class RowLog {
  readonly #storage: RowStorage;
  readonly #name: string;
  readonly #owner: string;
  /** The log that the other fields describe. It changes with the slot, and after a failure. */
  #log: SharedLog | null = null;
  #position = 0;
  #image = { digest: NO_ROWS, length: 0 };
  /** By the digest from which they lead, oldest first. */
  #steps = new Map<string, Step[]>();
  #stepsLength = 0;
  /** The log has entries of another format or schema, which an image removes. */
  #hasOthers = false;

  constructor(storage: RowStorage, name: string, format = FORMAT) {
    this.#storage = storage;
    this.#name = name;
    this.#owner = digestOf(`${format} ${name}`);
  }

  /** Whether a start could rebuild the rows with this digest, as far as this tab has read. */
  has(digest: string): boolean {
    return this.path(this.#image.digest, digest) !== null;
  }

  /** Returns the fewest known steps between two digests, or null. */
  path(from: string, to: string): Step[] | null {
    const arrivals = this.#search(from, to);
    return arrivals.has(to) ? pathTo(arrivals, to) : null;
  }

  /** Returns the steps to the most distant digest, where an interrupted download has stopped. */
  longestPath(from: string): Step[] {
    const arrivals = this.#search(from, null);
    return pathTo(arrivals, [...arrivals.keys()].at(-1) ?? from);
  }

  async read(): Promise<void> {
    await this.#storage.read(this.#name, (log) => this.#exchange(log, []));
  }

  /** Reads the whole log again, and resolves with its image. */
  readImage(): Promise<Image | null> {
    this.#reset(null);
    return this.#storage.read(this.#name, async (log) => {
      this.#reset(null);
      const image = (await this.#exchange(log, []))
        .map(({ text }) => readEntry(text))
        .findLast((entry) => entry?.header.kind === 'image' && entry.header.owner === this.#owner);
      return image ? imageIn(image) : null;
    });
  }

  async append(step: Step): Promise<void> {
    if (step.from === step.to || this.#steps.get(step.from)?.some(({ to }) => to === step.to))
      return;
    await this.#storage.write(this.#name, async (log) => {
      await this.#exchange(log, [stepText(this.#owner, step)]);
    });
  }

  /** Makes a new image due, because each start would convert the present one. */
  noteOutdatedImage(): void {
    this.#hasOthers = true;
  }

  /** Whether `summarize` would write an image of the rows with this digest. */
  isImageDue(digest: string): boolean {
    if (!this.#storage.mayWrite) return false;
    const isLong = this.#stepsLength > Math.max(STEPS_LENGTH_MIN, this.#image.length * STEPS_SHARE);
    // Another tab may be about to show a step from this digest, which the image would delete.
    return ((isLong || this.#hasOthers) && !this.#steps.has(digest)) || !this.has(digest);
  }

  /** Replaces the log with an image of the copy. The copy must not change meanwhile. */
  async summarize(copy: Copy): Promise<void> {
    await this.#storage.write(this.#name, async (log) => {
      await this.#exchange(log, [entryText({ kind: 'mark', owner: this.#owner })]);
      if (!this.isImageDue(copy.digest)) return;
      const [position, text] = [this.#position, imageText(this.#owner, copy.image())];
      await log.replace({ position, text });
      this.#reset(log);
      this.#position = position;
      this.#image = { digest: copy.digest, length: text.length };
      await this.#exchange(log, [entryText({ kind: 'mark', owner: this.#owner })]);
    });
  }

  /** Deletes the stored rows. Resolves with false if the storage fails. */
  drop(): Promise<boolean> {
    this.#reset(null);
    return this.#storage.drop(this.#name);
  }

  async #exchange(log: SharedLog, added: readonly string[]): Promise<LogEntry[]> {
    if (this.#log !== log) this.#reset(log);
    // The last known entry is read again. If it is gone, an image has replaced it, or the log was cleared.
    const entries = await log.exchange(Math.max(0, this.#position - 1), added);
    const continues = entries[0]?.position === this.#position;
    if (!continues) this.#reset(log);
    for (const entry of entries) this.#add(entry);
    return entries;
  }

  #add({ position, text }: LogEntry): void {
    const entry = readEntry(text);
    const isKnown = position === this.#position && entry?.header.kind === 'step';
    if (entry === null || entry.header.kind === 'image') this.#reset(this.#log);
    this.#position = position;
    if (entry === null || isKnown) return;
    if (entry.header.owner !== this.#owner) return void (this.#hasOthers = true);
    const { header, bulk } = entry;
    if (header.kind === 'image') this.#image = { digest: header.digest, length: text.length };
    if (header.kind !== 'step') return;
    const { from, to, removedKeys } = header;
    const others = this.#steps.get(from) ?? [];
    this.#stepsLength += text.length + ENTRY_LENGTH;
    if (others.every((other) => other.to !== to))
      this.#steps.set(from, [...others, { from, to, removedKeys, put: bulk }]);
  }

  #reset(log: SharedLog | null): void {
    this.#log = log;
    this.#position = 0;
    this.#image = { digest: NO_ROWS, length: 0 };
    this.#steps = new Map();
    this.#stepsLength = 0;
    this.#hasOthers = false;
  }

  /** Returns the last step to each digest that can be reached, nearest first. Stops once it has reached `to`. */
  #search(from: string, to: string | null): Arrivals {
    const arrivals: Arrivals = new Map([[from, null]]);
    for (const digest of arrivals.keys()) {
      if (digest === to) break;
      for (const step of this.#steps.get(digest) ?? [])
        if (!arrivals.has(step.to)) arrivals.set(step.to, step);
    }
    return arrivals;
  }
}

type Arrivals = Map<string, Step | null>;

function pathTo(arrivals: Arrivals, to: string): Step[] {
  const path: Step[] = [];
  for (let step = arrivals.get(to); step; step = arrivals.get(step.from)) path.push(step);
  return path.reverse();
}
