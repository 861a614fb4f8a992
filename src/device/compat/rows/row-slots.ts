/**
 * Reads and deletes the rows that release 0.3.0 stores: each scope has one of 16 logs, its slot, and the log `slots` lists
 * their owners. The tab deletes a scope's log after it has stored those rows in today's format (rule A42).
 */

import {
  type RowFiles,
  type RowLogName,
  SLOTS,
  TEXTS_SLOT,
} from '../../../offline/compat/row-files.js';
import { closing } from '../../../offline/storage/row-platform.js';
import type { LogEntry, SharedLog } from '../../../platform/ports/shared-log.js';
import { LOG_ENTRIES, type TextStore } from '../../../platform/ports/text-store.js';

/** The scope that was opened last comes last. */
type Slots = readonly (readonly [owner: string, slot: number])[];

type Entry = { readonly open: string } | { readonly drop: string } | { readonly slots: Slots };

/** Releases 0.4.0 to 0.8.0 have listed the text store under this owner, with the scope whose entries are still in its slot. */
const LATER_RELEASES = '[ "later releases"';

const scopeOf = (owner: string): string | undefined =>
  owner.startsWith(LATER_RELEASES) ? (JSON.parse(owner) as string[])[1] : owner;

/** The caller runs one method at a time. Each rejects if the storage fails. */
export class RowSlots {
  readonly #files: RowFiles;
  readonly #exchangeTexts: TextStore['exchange'];

  constructor(files: RowFiles, exchangeTexts: TextStore['exchange']) {
    this.#files = files;
    this.#exchangeTexts = exchangeTexts;
  }

  async names(): Promise<string[]> {
    return [...new Set((await this.#slots()).flatMap(([owner]) => scopeOf(owner) ?? []))];
  }

  async texts(name: string): Promise<string[]> {
    const slots = await this.#slots();
    const slot = slots.find(([owner]) => scopeOf(owner) === name)?.[1];
    if (slot === undefined) return [];
    if (slot !== TEXTS_SLOT)
      return (await this.#use(slot, (log) => log.exchange(0, []))).map(({ text }) => text);
    const [found] = await this.#exchangeTexts({ reads: [{ prefix: LOG_ENTRIES, hasTexts: true }] });
    return [...(found?.values() ?? [])];
  }

  async drop(names: readonly string[]): Promise<void> {
    const isDropped = (scope?: string): boolean => scope !== undefined && names.includes(scope);
    const slots = await this.#slots();
    const dropped = slots.filter(([owner]) => isDropped(scopeOf(owner)));
    if (dropped.length === 0) return;
    // The rows go first, so that none stay without an entry that lists them.
    for (const [, slot] of dropped) await this.#clear(slot);
    const changes: Entry[] = dropped.map(([drop]) => ({ drop }));
    await this.#use('slots', async (log) => {
      const entries = await log.exchange(
        0,
        changes.map((entry) => JSON.stringify(entry)),
      );
      // The name of a dropped scope must leave the device too.
      const text = JSON.stringify({ slots: entries.reduce<Slots>(withEntry, []) });
      await log.replace({ position: (entries.at(-1) as LogEntry).position, text });
    });
  }

  #clear(slot: number): Promise<unknown> {
    return slot === TEXTS_SLOT
      ? this.#exchangeTexts({ changes: [{ deleted: LOG_ENTRIES }], erases: true })
      : this.#use(slot, (log) => log.clear());
  }

  async #slots(): Promise<Slots> {
    if (!(await this.#files.has('slots'))) return [];
    return (await this.#use('slots', (log) => log.exchange(0, []))).reduce<Slots>(withEntry, []);
  }

  async #use<Result>(name: RowLogName, work: (log: SharedLog) => Promise<Result>): Promise<Result> {
    const log = await this.#files.openLog(name);
    return closing(log, work(log));
  }
}

const slotOf = (slots: Slots, name: string): number | undefined =>
  slots.find(([owner]) => owner === name)?.[1];

function withEntry(slots: Slots, { text }: LogEntry): Slots {
  const entry = JSON.parse(text || '{"slots":[]}') as Entry;
  if ('slots' in entry) return entry.slots;
  if ('drop' in entry) return slots.filter(([name]) => name !== entry.drop);
  let slot = slotOf(slots, entry.open);
  for (let free = 0; slot === undefined && free < SLOTS; free++)
    if (slots.every(([, taken]) => taken !== free)) slot = free;
  const own = slot ?? slots[0]?.[1] ?? 0;
  return [...slots.filter(([, taken]) => taken !== own), [entry.open, own]];
}
