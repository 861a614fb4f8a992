/**
 * Validates the answers of etcd's JSON gateway, because any program may listen at the address. The gateway sends
 * 64-bit numbers as strings, keys and values as base64, and omits zero or empty fields.
 */

import { jsonIn } from '../../../base/or-else.js';

export interface EtcdEntry {
  readonly key: string;
  readonly value: string;
  /** The key's lease; `0` for none. */
  readonly lease: string;
  /** The revision of the last change, which a conditional put compares. */
  readonly modRevision: string;
}

export interface EtcdRange {
  readonly entries: readonly EtcdEntry[];
  /** The store's revision that this was read at. */
  readonly revision: string;
}

export type EtcdChange =
  | { readonly kind: 'put'; readonly entry: EtcdEntry }
  | { readonly kind: 'gone'; readonly key: string };

/** One message of a watch. */
export interface EtcdWatched {
  /** The server has ended the watch, so all keys must be read again. */
  readonly isCanceled: boolean;
  readonly changes: readonly EtcdChange[];
}

type Fields = Readonly<Record<string, unknown>>;

const WHOLE = /^-?[0-9]{1,20}$/;

export function readJson(text: string): Fields {
  const value = jsonIn(text);
  if (value === undefined) {
    throw new Error(
      `expected JSON, but received ${JSON.stringify(text.slice(0, 80))}: is this etcd?`,
    );
  }
  return fieldsOf(value);
}

/** Extracts the reason from an error response. */
export function readErrorText(text: string): string {
  try {
    const { error, message } = readJson(text);
    const words = typeof error === 'string' ? error : message;
    if (typeof words === 'string') return words;
  } catch {
    // The body is not JSON, so it is the reason itself.
  }
  return text.trim().slice(0, 200);
}

export function readLease(answer: Fields): string {
  return wholeIn(answer, 'ID');
}

/** Returns the lease's remaining seconds; 0 if it has expired. */
export function readTimeToLive(answer: Fields): number {
  return Number(wholeIn(fieldsOf(answer['result'] ?? {}), 'TTL', '0'));
}

export function readRange(answer: Fields): EtcdRange {
  const revision = wholeIn(fieldsOf(answer['header']), 'revision');
  return { entries: listIn(answer, 'kvs').map(readEntry), revision };
}

/** Whether the condition held. */
export function readSucceeded(answer: Fields): boolean {
  return answer['succeeded'] === true;
}

export function readWatched(answer: Fields): EtcdWatched {
  if (answer['error'] !== undefined)
    throw new Error(readErrorText(JSON.stringify(answer['error'])));
  const result = fieldsOf(answer['result']);
  const changes = listIn(result, 'events').map((event): EtcdChange => {
    const { type, kv } = fieldsOf(event);
    if (type === 'DELETE') return { kind: 'gone', key: textIn(fieldsOf(kv), 'key') };
    return { kind: 'put', entry: readEntry(kv) };
  });
  return { isCanceled: result['canceled'] === true, changes };
}

function readEntry(value: unknown): EtcdEntry {
  const fields = fieldsOf(value);
  return {
    key: textIn(fields, 'key'),
    value: textIn(fields, 'value'),
    lease: wholeIn(fields, 'lease', '0'),
    modRevision: wholeIn(fields, 'mod_revision'),
  };
}

function fieldsOf(value: unknown): Fields {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Fields;
  throw unexpected(value);
}

function listIn(fields: Fields, name: string): readonly unknown[] {
  const list = fields[name] ?? [];
  if (Array.isArray(list)) return list;
  throw unexpected(fields);
}

/** A text in base64. */
function textIn(fields: Fields, name: string): string {
  const text = fields[name] ?? '';
  if (typeof text === 'string') return Buffer.from(text, 'base64').toString();
  throw unexpected(fields);
}

/** A whole number of up to 64 bits, as text. */
function wholeIn(fields: Fields, name: string, ifMissing?: string): string {
  const value = fields[name] ?? ifMissing;
  const text = typeof value === 'number' ? String(value) : value;
  if (typeof text === 'string' && WHOLE.test(text)) return text;
  throw unexpected(fields);
}

function unexpected(value: unknown): Error {
  const shown = JSON.stringify(value)?.slice(0, 80) ?? 'nothing';
  return new Error(`the answer is not from etcd: ${shown}`);
}
