/** The groups of a journal in LevelDB, once opened and verified: one synced key a group commit. */

import { crc32 } from 'node:zlib';
import { FatalError } from '../../base/errors.js';
import type { JournalDamage, JournalGroup } from '../ports/journal.js';
import { entriesOf, type Level } from './level-database.js';

/** Bounds how long trimming can delay an append. */
const GROUPS_A_BATCH = 1000;

/** Names the encodings, because the library otherwise copies the options for every write. */
const DURABLY = { sync: true, keyEncoding: 'buffer', valueEncoding: 'buffer' } as const;

export interface OpenedGroups {
  readonly level: Level;
  /** The last trimmed group. */
  readonly trimmed: number;
  /** Number of the newest group; 0 = none. */
  readonly lastGroup: number;
  readonly damage: JournalDamage | null;
}

export class GroupLog {
  readonly #level: Level;
  readonly damage: JournalDamage | null;
  /** Number of the newest group; 0 = none. */
  lastGroup: number;
  /** The last trimmed group. */
  #trimmed: number;
  /** The note of the damage is still in the database. */
  #noteIsStored: boolean;

  constructor({ level, trimmed, lastGroup, damage }: OpenedGroups) {
    this.#level = level;
    this.#trimmed = trimmed;
    this.lastGroup = lastGroup;
    this.damage = damage;
    this.#noteIsStored = damage !== null;
  }

  async *groups(): AsyncGenerator<JournalGroup> {
    let number = this.#trimmed;
    const range = groupRange('group', number + 1);
    for await (const [, value] of entriesOf(this.#level, range)) {
      number += 1;
      const bytes = decodeGroup(number, value);
      if (bytes === null) throw new FatalError(`group ${number} was damaged since the start`);
      yield { number, bytes };
    }
  }

  /** Durably writes the next group. The first append after damage also deletes the damage note. */
  async append(bytes: Uint8Array): Promise<void> {
    const number = this.lastGroup + 1;
    const key = groupKey('group', number);
    const value = encodeGroup(number, bytes);
    if (this.#noteIsStored) await this.#appendAndForgetDamage(key, value);
    else await this.#level.put(key, value, DURABLY);
    this.lastGroup = number;
  }

  /** Each batch deletes groups and records that atomically, so a crash can only bring groups back. */
  async trim(throughGroup: number): Promise<void> {
    const first = this.#trimmed + 1;
    for (let number = first; number <= throughGroup;) {
      const batch = this.#level.batch();
      const end = Math.min(throughGroup, number + GROUPS_A_BATCH - 1);
      for (; number <= end; number++) batch.del(groupKey('group', number));
      await batch.put(TRIMMED_KEY, encodeTrimmed(end)).write();
      this.#trimmed = end;
    }
    if (throughGroup < first) return;
    // Otherwise LevelDB would free the space much later.
    await this.#level.compactRange(groupKey('group', first), groupKey('group', throughGroup));
  }

  async close(): Promise<void> {
    await this.#level.close();
  }

  async #appendAndForgetDamage(key: Buffer, value: Buffer): Promise<void> {
    const batch = this.#level.batch().put(key, value).del(DAMAGE_KEY);
    for await (const later of this.#level.keys(groupRange('later'))) batch.del(later);
    await batch.write({ sync: true });
    this.#noteIsStored = false;
  }
}

// A group's key is its number. Its value is a checksum, the previous group's number and the bytes. The checksum
// also covers the key, which detects a value under the wrong key.

const CHECKSUM_BYTES = 4;
export const NUMBER_AT = CHECKSUM_BYTES;
export const HEADER_BYTES = NUMBER_AT + 8;
const KEY_BYTES = 9;

/** Keys of one kind begin with the same byte: `group` = the log, `later` = groups after damage. */
const PREFIXES = { group: 'g', later: 'l' } as const;
export type KeyKind = keyof typeof PREFIXES;

/** Sorts by number within its kind. */
export function groupKey(kind: KeyKind, number: number): Buffer {
  const key = Buffer.allocUnsafe(KEY_BYTES);
  key[0] = PREFIXES[kind].charCodeAt(0);
  writeUint64(key, number, 1);
  return key;
}

function writeUint64(to: Buffer, number: number, offset: number): void {
  to.writeUInt32BE(Math.floor(number / 2 ** 32), offset);
  to.writeUInt32BE(number % 2 ** 32, offset + 4);
}

/** Bounds of all keys of one kind, from `firstNumber` on. */
export function groupRange(kind: KeyKind, firstNumber = 0): { gte: Buffer; lt: Buffer } {
  const end = Buffer.from(PREFIXES[kind]);
  end[0] = (end[0] ?? 0) + 1;
  return { gte: groupKey(kind, firstNumber), lt: end };
}

/** The number in a key; 0, which no group has, when the key is damaged. */
export function groupNumber(key: Buffer): number {
  return key.length === KEY_BYTES ? Number(key.readBigUInt64BE(1)) : 0;
}

export function encodeGroup(number: number, bytes: Uint8Array): Buffer {
  const value = Buffer.allocUnsafe(HEADER_BYTES + bytes.length);
  writeUint64(value, number - 1, NUMBER_AT);
  value.set(bytes, HEADER_BYTES);
  value.writeUInt32BE(checksum(number, value), 0);
  return value;
}

/** The bytes of group `number`, or null when the value is not what was written for it. */
export function decodeGroup(number: number, value: Buffer): Uint8Array | null {
  if (value.length < HEADER_BYTES) return null;
  if (value.readUInt32BE(0) !== checksum(number, value)) return null;
  if (value.readBigUInt64BE(NUMBER_AT) !== BigInt(number - 1)) return null;
  return value.subarray(HEADER_BYTES);
}

function checksum(number: number, value: Buffer): number {
  return crc32(value.subarray(CHECKSUM_BYTES), crc32(groupKey('group', number)));
}

/** Holds the note of damage; sorts outside the ranges of groups. */
export const DAMAGE_KEY = Buffer.from('damage');

/** Holds the number of the last trimmed group, if any. */
export const TRIMMED_KEY = Buffer.from('trimmed');

export const encodeTrimmed = (number: number) => encodeGroup(1, Buffer.from(String(number)));
