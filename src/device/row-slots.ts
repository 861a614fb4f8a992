/**
 * Reads and deletes the rows that release 0.3.0 stores: each scope has one of 16 logs, its slot, and the log `slots` lists
 * their owners. Only pages of that release write there, so they keep working beside newer pages (rule A42).
 */

import { closing, type RowFiles, type RowLogName, SLOTS } from '../offline/stored-rows.js';
import type { LogEntry, SharedLog } from '../platform/ports/shared-log.js';

/** The scope that was opened last comes last. */
type Slots = readonly (readonly [name: string, slot: number])[];

type Entry = { readonly open: string } | { readonly drop: string } | { readonly slots: Slots };

/** The caller runs one method at a time. Each rejects if the storage fails. */
export class RowSlots {
  readonly #files: RowFiles;

  constructor(files: RowFiles) {
    this.#files = files;
  }

  async names(): Promise<string[]> {
    return (await this.#slots()).map(([name]) => name);
  }

  async texts(name: string): Promise<string[]> {
    const slot = slotOf(await this.#slots(), name);
    const entries = slot === undefined ? [] : await this.#use(slot, (log) => log.exchange(0, []));
    return entries.map(({ text }) => text);
  }

  async drop(names: readonly string[]): Promise<void> {
    const dropped = (await this.#slots()).filter(([name]) => names.includes(name));
    if (dropped.length === 0) return;
    // The rows go first, so that none stay without an entry that lists them.
    for (const [, slot] of dropped) await this.#use(slot, (log) => log.clear());
    await this.#use('slots', async (log) => {
      const entries = await log.exchange(
        0,
        dropped.map(([drop]) => JSON.stringify({ drop })),
      );
      // The name of a dropped scope must leave the device too.
      const text = JSON.stringify({ slots: entries.reduce<Slots>(withEntry, []) });
      await log.replace({ position: (entries.at(-1) as LogEntry).position, text });
    });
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
