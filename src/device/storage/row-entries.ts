/** The stored form of a scope's rows: a line of JSON, and then the bulk (rule A42). */

import type { Slices } from '../task-pace.js';
import type { Image, Step } from './row-changes.js';

/** An entry counts only for its `owner`, which names the format and the group. */
type Header = { readonly owner: string } & (
  | ({ readonly kind: 'step' } & Omit<Step, 'put'>)
  | ImageHeader
  /** Only the logs of `compat/rows` have such entries. */
  | { readonly kind: 'mark' }
);

interface ImageHeader extends Pick<Image, 'digest' | 'schema'> {
  readonly kind: 'image';
  readonly idsLength: number;
  /** Has the bulk of a large image: the ids in UTF-8, and then the bytes. */
  readonly blob?: { readonly key: string; readonly size: number };
}

export interface RowEntry {
  readonly header: Header;
  readonly bulk: string;
}

const entryText = (header: Header, bulk: string): string => `${JSON.stringify(header)}\n${bulk}`;

export const stepText = (owner: string, { put, ...step }: Step): string =>
  entryText({ kind: 'step', owner, ...step }, put);

export const imageText = (owner: string, { bytes, ids, ...image }: Image): string =>
  entryText({ kind: 'image', owner, ...image, idsLength: ids.length }, ids + toBase64(bytes));

/** A browser copies the bytes of a new blob within the call. */
const BLOB_PIECE_BYTES = 2 * 1024 * 1024;

/** Returns the text of an image's entry, and its blob. */
export function* imageWithBlob(
  owner: string,
  { bytes, ids, ...image }: Image,
  keyOf: (size: number) => string,
): Slices<{ readonly text: string; readonly key: string; readonly blob: Blob }> {
  const lines = new Blob([ids]);
  const pieces = [lines];
  for (let at = 0; at < bytes.length; at += BLOB_PIECE_BYTES) {
    yield;
    pieces.push(new Blob([bytes.subarray(at, at + BLOB_PIECE_BYTES) as Uint8Array<ArrayBuffer>]));
  }
  const blob = new Blob(pieces);
  const [key, { size }] = [keyOf(blob.size), blob];
  const header = { owner, ...image, idsLength: lines.size, blob: { key, size } };
  return { text: entryText({ kind: 'image', ...header }, ''), key, blob };
}

export function imageInBlob({ digest, schema, idsLength }: ImageHeader, blob: ArrayBuffer): Image {
  const ids = new TextDecoder().decode(new Uint8Array(blob, 0, idsLength));
  return { digest, schema, ids, bytes: new Uint8Array(blob, idsLength) };
}

/** Returns null for the empty text that `clear` may leave. */
export function readEntry(text: string): RowEntry | null {
  if (text === '') return null;
  const end = text.indexOf('\n');
  return { header: JSON.parse(text.slice(0, end)) as Header, bulk: text.slice(end + 1) };
}

export function imageIn({ header, bulk }: RowEntry): Image | null {
  if (header.kind !== 'image') return null;
  const { digest, schema, idsLength } = header;
  // A slice would keep the whole entry in memory.
  const ids = structuredClone(bulk.slice(0, idsLength));
  return { digest, schema, ids, bytes: fromBase64(bulk.slice(idsLength)) };
}

/** Recent browsers convert ten times as fast with these methods. */
interface Base64Methods {
  readonly toBase64?: () => string;
  readonly fromBase64?: (text: string) => Uint8Array;
}

/** A multiple of 3, so that only the last piece has padding. */
const PIECE_BYTES = 3 * 4096;

function toBase64(bytes: Uint8Array): string {
  const native = (bytes as Base64Methods).toBase64?.();
  if (native !== undefined) return native;
  const pieces: string[] = [];
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
    const piece = bytes.subarray(at, at + PIECE_BYTES);
    pieces.push(btoa(Reflect.apply(String.fromCharCode, null, piece) as string));
  }
  return pieces.join('');
}

export function fromBase64(text: string): Uint8Array {
  const native = (Uint8Array as Base64Methods).fromBase64?.(text);
  if (native !== undefined) return native;
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at);
  return bytes;
}
