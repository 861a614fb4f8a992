/** Input that began as something right: changed, cut, doubled and mixed, as bytes or as text. */

import * as fc from 'fast-check';

/** Numbers that stand at borders, as bytes. */
const BORDERS = [0, 1, 0x7f, 0x80, 0xc0, 0xc1, 0xd4, 0xdd, 0xdf, 0xff];

/** One change; places are parts of the whole, from 0 to 1, so that they fit any length. */
interface Change {
  readonly kind: 'flip' | 'set' | 'insert' | 'cut' | 'double' | 'end';
  readonly at: number;
  readonly length: number;
  readonly value: number;
}

const place = fc.double({ min: 0, max: 1, noNaN: true });

const aChange: fc.Arbitrary<Change> = fc.record({
  kind: fc.constantFrom('flip', 'set', 'insert', 'cut', 'double', 'end'),
  at: place,
  length: fc.nat({ max: 40 }),
  value: fc.oneof(fc.constantFrom(...BORDERS), fc.nat({ max: 255 })),
});

const changes = fc.array(aChange, { maxLength: 4 });

export const damagedBytes = (whole: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> =>
  fc.tuple(whole, changes).map(([bytes, all]) => {
    let changed: readonly number[] = [...bytes];
    for (const change of all) changed = changeOf(changed, change, change.value, change.value);
    return Uint8Array.from(changed);
  });

/** `signs` are what is put in; each may be several characters. */
export const damagedText = (
  whole: fc.Arbitrary<string>,
  signs: readonly string[],
): fc.Arbitrary<string> =>
  fc.tuple(whole, changes).map(([text, all]) => {
    let changed: readonly string[] = Array.from(text);
    for (const change of all) {
      const sign = signs[change.value % signs.length] ?? '';
      changed = changeOf(changed, change, sign, sign);
    }
    return changed.join('');
  });

function changeOf<Item>(
  items: readonly Item[],
  { kind, at, length, value }: Change,
  put: Item,
  flipped: Item,
): readonly Item[] {
  const from = Math.min(Math.floor(at * items.length), Math.max(items.length - 1, 0));
  const [before, after] = [items.slice(0, from), items.slice(from)];
  switch (kind) {
    case 'flip': {
      const [item] = after;
      const isNumber = typeof item === 'number';
      const other = isNumber ? ((item ^ (1 << (value % 8))) as Item) : flipped;
      return after.length === 0 ? items : [...before, other, ...after.slice(1)];
    }
    case 'set':
      return [...before, put, ...after.slice(1)];
    case 'insert':
      return [...before, put, ...after];
    case 'cut':
      return [...before, ...after.slice(length)];
    case 'double':
      return [...before, ...after.slice(0, length), ...after];
    case 'end':
      return before;
  }
}
