/**
 * Reads and deletes the rows that release 0.3.0 stores: each scope has one of 16 logs, its slot, and the log `slots` lists
 * their owners. Only pages of that release write to a slot, so they keep working beside newer pages (rule A42).
 */

import { closing, type RowFiles, type RowLogName, SLOTS } from '../offline/stored-rows.js';
import type { LogEntry, SharedLog } from '../platform/ports/shared-log.js';

/** The scope that was opened last comes last. */
type Slots = readonly (readonly [name: string, slot: number | 'all'])[];

/** Release 0.3.0 drops an unknown scope by its name as compact JSON. So the blanks keep this owner listed. */
const LATER_RELEASES = '[ "later releases" ]';

type Entry = { readonly open: string } | { readonly drop: string } | { readonly slots: Slots };

/** The caller runs one method at a time. Each rejects if the storage fails. */
export class RowSlots {
  readonly #files: RowFiles;

  constructor(files: RowFiles) {
    this.#files = files;
  }

  async names(): Promise<string[]> {
    return (await this.#slots()).flatMap(([name]) => (name === LATER_RELEASES ? [] : name));
  }

  /** Lists the rows of later releases as a further slot, because a logout by release 0.3.0 clears each listed slot. */
  async listLaterRows(): Promise<void> {
    if (!this.#files.isClearedAsLog) return;
    const slots = await this.#slots();
    if (slots.at(-1)?.[0] === LATER_RELEASES) return;
    // Once its own slots are full, that release may evict those rows, and store a scope in their place.
    const [owner = LATER_RELEASES] = slots.find(([, slot]) => slot === 'all') ?? [];
    if (owner !== LATER_RELEASES) await this.drop([owner]);
    const listed = [...slots.filter(([, slot]) => slot !== 'all'), [LATER_RELEASES, 'all']];
    await this.#use('slots', (log) => log.exchange(0, [JSON.stringify({ slots: listed })]));
  }

  async texts(name: string): Promise<string[]> {
    const slot = slotOf(await this.#slots(), name);
    if (typeof slot !== 'number') return [];
    return (await this.#use(slot, (log) => log.exchange(0, []))).map(({ text }) => text);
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

const slotOf = (slots: Slots, name: string): Slots[number][1] | undefined =>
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
