/** A shared log in a LevelDB. LevelDB locks its folder, so one process has the log at a time. */

import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { HearsayError, thrownText } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { writeAt } from '../../platform/files/file-bytes.js';
import type { Level } from '../../platform/journal/level-database.js';
import type { LogEntry, SharedLog } from '../../platform/ports/shared-log.js';
import { keyAt, positionOf, SPARE } from './folder-keys.js';
import { type Change, writeDurably } from './folder-level.js';
import { type Outline, outlineAfter, recordsIn } from './folder-records.js';
import { changesFor, encodeEnd, openCheckedLog, TAIL_FILE } from './folder-recovery.js';

/** How a log stores its texts. */
export interface Form {
  changesFor(entry: LogEntry, role: 'entry' | 'summary', writtenFrom: number): Change[];
  /** Throws if the value is damaged. */
  textIn(value: Buffer, position: number): string;
  onDurable(): void;
  close(): void;
}

class CheckedForm implements Form {
  #tail: number | null;
  #end: Outline;

  constructor(folder: string, end: Outline) {
    this.#tail = openSync(join(folder, TAIL_FILE), 'r+');
    this.#end = end;
  }

  changesFor(
    { position, text }: LogEntry,
    role: 'entry' | 'summary',
    writtenFrom: number,
  ): Change[] {
    const outline = outlineAfter(this.#end, position, text);
    if (position >= this.#end.position) this.#end = outline;
    return changesFor({ role, outline, writtenFrom, text });
  }

  textIn(value: Buffer, position: number): string {
    const [record] = recordsIn(value);
    if (record?.outline.position === position) return record.text;
    throw new Error(`entry ${position} is damaged; open the store again, which repairs its files`);
  }

  /** The mark needs no flush, and may even fail: if it is too low, it only proves less. */
  onDurable(): void {
    const tail = this.#tail;
    if (tail !== null) orElse(() => writeAt(tail, 0, encodeEnd(this.#end)), undefined);
  }

  close(): void {
    if (this.#tail !== null) closeSync(this.#tail);
    this.#tail = null;
  }
}

/** Opens the log with a store's updates and answers. */
export async function openStoreLog(folder: string): Promise<SharedLog> {
  const { level, first, end } = await openCheckedLog(folder);
  try {
    return new FolderLog(level, new CheckedForm(folder, end), first, end.position);
  } catch (error) {
    await level.close();
    throw error;
  }
}

export class FolderLog implements SharedLog {
  onAppend = (): void => {};
  readonly #level: Level;
  readonly #form: Form;
  #first: number;
  #last: number;
  #failure: HearsayError | null = null;

  constructor(level: Level, form: Form, first: number, last: number) {
    this.#level = level;
    this.#form = form;
    this.#first = first;
    this.#last = last;
  }

  async exchange(position: number, added: readonly string[]): Promise<LogEntry[]> {
    const earlier = position < this.#last ? await this.#readAfter(position) : [];
    const entries = added.map((text, index) => ({ position: this.#last + 1 + index, text }));
    if (added.length > 0)
      await this.#write(
        entries.flatMap((entry) => this.#form.changesFor(entry, 'entry', this.#last + 1)),
      );
    this.#last += added.length;
    return [...earlier, ...entries];
  }

  async replace({ position, text }: LogEntry): Promise<void> {
    if (position < this.#first) return;
    // LevelDB would otherwise write a text and its deletion into one file, which no compaction rewrites.
    await this.#compact(position);
    const changes = this.#form.changesFor({ position, text }, 'summary', position);
    for (let at = this.#first; at < position; at++) changes.push({ type: 'del', key: keyAt(at) });
    await this.#write(changes);
    this.#first = position;
    // Deleted values otherwise stay in LevelDB's files, also after `erase`.
    await this.#compact(position);
  }

  async #compact(position: number): Promise<void> {
    await this.#level.compactRange(SPARE, keyAt(position)).catch((cause: unknown) => {
      throw new HearsayError('UNAVAILABLE', this.#describe('compact', cause), { cause });
    });
  }

  clear(): Promise<void> {
    return this.replace({ position: this.#last, text: '' });
  }

  close(): Promise<void> {
    this.#form.close();
    return this.#level.close();
  }

  async #readAfter(position: number): Promise<LogEntry[]> {
    try {
      const range = { gt: keyAt(position), lte: keyAt(this.#last) };
      const stored = await this.#level.iterator(range).all();
      return stored.map(([key, value]) => ({
        position: positionOf(key),
        text: this.#form.textIn(value, positionOf(key)),
      }));
    } catch (cause) {
      throw new HearsayError('UNAVAILABLE', this.#describe('read', cause), {
        cause,
        definite: true,
      });
    }
  }

  /** A failed write may be on the disk, so no later write may reuse its positions. */
  async #write(changes: Change[]): Promise<void> {
    if (this.#failure !== null) throw this.#failure;
    try {
      await writeDurably(this.#level, changes);
      this.#form.onDurable();
    } catch (cause) {
      const message = `${this.#describe('write', cause)}; correct that, then open the store again`;
      const options = { cause, retriable: false };
      this.#failure = new HearsayError('UNAVAILABLE', message, { ...options, definite: true });
      throw new HearsayError('UNAVAILABLE', message, { ...options, definite: false });
    }
  }

  #describe(action: string, cause: unknown): string {
    return `cannot ${action} ${this.#level.location}: ${thrownText(cause)}`;
  }
}
