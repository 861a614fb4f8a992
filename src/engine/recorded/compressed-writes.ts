/**
 * Compresses the writes of a bulk edit, whose rows differ in little but their keys (rule N6, src/wire/DESIGN.md).
 * A caller may choose some values, and see the length. So no part of a value refers to another value, as it would in
 * ordinary deflate: a guess at a secret's first letters gains nothing.
 */

import { constants, deflateRawSync, inflateRawSync } from 'node:zlib';
import { LIMITS } from '../../base/limits.js';

/** A shorter text fits into a decision as it is. */
const LONG_TEXT = LIMITS.recordedBytes / 4;

/** A Huffman code takes at least one bit for a byte. */
const INFLATED_BYTES = 8 * LIMITS.recordedBytes;

type Write = [method: number, table: string, key: unknown[], values: Record<string, unknown>];

/** What the writes of a bulk edit share. An element that is no whole write has the form null, and is its own only cell. */
type Form = [method: number, table: string, keyLength: number, columns: string[]] | null;

const isWrite = (element: unknown): element is Write =>
  Array.isArray(element) && typeof element[1] === 'string';

function split(element: unknown): [Form, cells: unknown[]] {
  if (!isWrite(element)) return [null, [element]];
  const [method, table, key, values] = element;
  return [
    [method, table, key.length, Object.keys(values)],
    [...key, ...Object.values(values)],
  ];
}

function joined(form: Form, cells: readonly unknown[]): unknown {
  if (form === null) return cells[0];
  const [method, table, keyLength, columns] = form;
  if (cells.length !== keyLength + columns.length) throw new RangeError('cells unlike their form');
  const values = Object.fromEntries(columns.map((name, at) => [name, cells[keyLength + at]]));
  return [method, table, cells.slice(0, keyLength), values];
}

/** Returns a line for each element. A known form is its number, and a cell is empty if the form's last line has that value. */
function linesOf(elements: readonly unknown[]): string[] {
  const last = new Map<string, { readonly number: number; readonly cells: string[] }>();
  return elements.map((element) => {
    const [form, values] = split(element);
    const [formText, cells] = [JSON.stringify(form), values.map((each) => JSON.stringify(each))];
    const earlier = last.get(formText);
    last.set(formText, { number: earlier?.number ?? last.size, cells });
    const changed = cells.map((cell, at) => (cell === earlier?.cells[at] ? '' : cell));
    return [earlier?.number ?? formText, ...changed].join('\t');
  });
}

/** Returns the JSON of `[version, Base64 of the coded lines]`, or the text itself if that gains nothing. */
export function compressedWrites(text: string): string {
  if (text.length < LONG_TEXT) return text;
  const [version, ...elements] = JSON.parse(text) as unknown[];
  const lines = Buffer.from(linesOf(elements).join('\n'));
  if (lines.length > INFLATED_BYTES) return text;
  const coded = deflateRawSync(lines, { strategy: constants.Z_HUFFMAN_ONLY });
  const compressed = JSON.stringify([version, coded.toString('base64')]);
  return compressed.length < Buffer.byteLength(text) ? compressed : text;
}

/** Returns the elements that follow the version in the original text. Throws for malformed data. */
export function inflatedElements(base64: string): unknown[] {
  const lines = inflateRawSync(Buffer.from(base64, 'base64'), { maxOutputLength: INFLATED_BYTES });
  const known: { readonly form: Form; cells: unknown[] }[] = [];
  function elementIn(line: string): unknown {
    const [first = '', ...texts] = line.split('\t');
    const given = JSON.parse(first) as Form | number;
    if (typeof given !== 'number') known.push({ form: given, cells: [] });
    const last = typeof given === 'number' ? known[given] : known.at(-1);
    if (last === undefined) throw new RangeError('an unknown form');
    last.cells = texts.map((text, at) =>
      text === '' && at < last.cells.length ? last.cells[at] : (JSON.parse(text) as unknown),
    );
    return joined(last.form, last.cells);
  }
  return lines.toString().split('\n').map(elementIn);
}
