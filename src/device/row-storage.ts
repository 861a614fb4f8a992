/** Gives each stored scope one of a fixed number of logs, its slot. The log `slots` lists their owners (rule A42). */

import { HearsayError, thrownText } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { DeviceHost, RowLogName } from '../offline/stored-rows.js';
import type { LogEntry, SharedLog } from '../platform/ports/shared-log.js';

/** After a failure, a tab stores no rows for this long. */
const PAUSE_MS = 10_000;

const ENTRIES_MAX = 4 * LIMITS.storedScopes;

/** The scope that was opened last comes last. */
type Slots = readonly (readonly [name: string, slot: number])[];

type Entry = { readonly open: string } | { readonly drop: string } | { readonly slots: Slots };

export class RowStorage {
  /** The latest failure, until a write succeeds. */
  error: HearsayError | null = null;
  readonly #host: DeviceHost;
  readonly #logs = new Map<RowLogName, Promise<SharedLog>>();
  #pausedUntilMs = -Infinity;
  /** The storage does one task at a time, so that no write follows a deletion that was asked for later. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(host: DeviceHost) {
    this.#host = host;
  }

  get mayWrite(): boolean {
    return this.#host.context.scheduler.monotonicMs() >= this.#pausedUntilMs;
  }

  /** Resolves with the names of the stored groups, or with none if the storage fails. */
  async names(): Promise<string[]> {
    const slots = await this.#attempt(() => this.#slots());
    return (slots ?? []).map(([name]) => name);
  }

  /** Keeps a stored scope from being the next to lose its slot. */
  async markOpened(name: string): Promise<void> {
    await this.#attempt(async () => {
      const isBehind = (await this.#slots()).slice(0, -1).some(([owner]) => owner === name);
      if (isBehind && this.mayWrite) await this.#slots({ open: name });
    });
  }

  /** Runs `work` on a scope's log. Resolves with null if the scope has no slot, or the storage fails. */
  read<Result>(name: string, work: (log: SharedLog) => Promise<Result>): Promise<Result | null> {
    return this.#attempt(async () => {
      const slot = slotOf(await this.#slots(), name);
      return slot === undefined ? null : work(await this.#open(slot));
    });
  }

  /** Like `read`, but takes a slot if necessary. */
  write(name: string, work: (log: SharedLog) => Promise<void>): Promise<unknown> {
    return this.#attempt(async () => {
      if (!this.mayWrite) return;
      const slots = await this.#slots();
      // The rows go first, so that none stay without an entry that lists them.
      const oldest = slots.length < LIMITS.storedScopes ? undefined : slots[0];
      if (slotOf(slots, name) === undefined && oldest !== undefined) await this.#clear(oldest[1]);
      const slot = slotOf(slots, name) ?? slotOf(await this.#slots({ open: name }), name);
      await work(await this.#open(slot as number));
      this.error = null;
    });
  }

  /** Deletes a scope's rows. Resolves with false if the storage fails. */
  async drop(name: string): Promise<boolean> {
    const done = await this.#attempt(async () => {
      const slot = slotOf(await this.#slots(), name);
      if (slot === undefined) return true;
      await this.#clear(slot);
      await this.#slots({ drop: name });
      return true;
    });
    return done === true;
  }

  /** Deletes all rows, and stores none from now on. */
  async free(): Promise<void> {
    this.#pausedUntilMs = Infinity;
    await this.#attempt(async () => {
      for (const [, slot] of await this.#slots()) await this.#clear(slot);
      await this.#clear('slots');
    });
  }

  async close(): Promise<void> {
    this.#pausedUntilMs = Infinity;
    await this.#attempt(() => this.#closeLogs());
  }

  #attempt<Result>(work: () => Promise<Result>): Promise<Result | null> {
    const result = this.#queue.then(work).catch(async (cause: unknown) => {
      const code = cause instanceof HearsayError ? cause.code : 'UNAVAILABLE';
      const message = `the device cannot keep its rows, so the next start may need the network: ${thrownText(cause)}`;
      this.error = new HearsayError(code, message, { cause });
      const nowMs = this.#host.context.scheduler.monotonicMs();
      this.#pausedUntilMs = Math.max(this.#pausedUntilMs, nowMs + PAUSE_MS);
      // A log that was deleted works again after the next opening.
      await this.#closeLogs();
      return null;
    });
    this.#queue = result;
    return result;
  }

  /** Reads the whole list each time, because another tab may have cleared it. */
  async #slots(added?: Entry): Promise<Slots> {
    const log = await this.#open('slots');
    const entries = await log.exchange(0, added === undefined ? [] : [JSON.stringify(added)]);
    const slots = entries.reduce<Slots>(withEntry, []);
    // The name of a dropped scope must leave the device too.
    const isDue = added !== undefined && ('drop' in added || entries.length > ENTRIES_MAX);
    const last = isDue ? entries.at(-1) : undefined;
    if (last !== undefined)
      await log.replace({ position: last.position, text: JSON.stringify({ slots }) });
    return slots;
  }

  async #clear(name: RowLogName): Promise<void> {
    await (await this.#open(name)).clear();
  }

  #open(name: RowLogName): Promise<SharedLog> {
    const log = this.#logs.get(name) ?? this.#host.openLog(name);
    this.#logs.set(name, log);
    return log;
  }

  async #closeLogs(): Promise<void> {
    const logs = [...this.#logs.values()];
    this.#logs.clear();
    await Promise.allSettled(logs.map(async (log) => (await log).close()));
  }
}

const slotOf = (slots: Slots, name: string): number | undefined =>
  slots.find(([owner]) => owner === name)?.[1];

function withEntry(slots: Slots, { text }: LogEntry): Slots {
  const entry = JSON.parse(text || '{"slots":[]}') as Entry;
  if ('slots' in entry) return entry.slots;
  if ('drop' in entry) return slots.filter(([name]) => name !== entry.drop);
  let slot = slotOf(slots, entry.open);
  for (let free = 0; slot === undefined && free < LIMITS.storedScopes; free++)
    if (slots.every(([, taken]) => taken !== free)) slot = free;
  const own = slot ?? slots[0]?.[1] ?? 0;
  return [...slots.filter(([, taken]) => taken !== own), [entry.open, own]];
}
