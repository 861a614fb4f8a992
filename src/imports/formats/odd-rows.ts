/** Notices what spreadsheets add to a table. These are guesses, so they only lead to a note. */

import type { SourceRow } from '../../platform/ports/source.js';

const NUMBER = /^\s*\p{Sc}?\s*[-+]?\d[\d.,' ]*\s*[%\p{Sc}]?\s*$/u;
const TOTAL = /^\s*(?:(?:grand |sub)?totals?|sum|summe|gesamt\w*|ergebnis|totaal|totale)\s*:?\s*$/i;
const NO_VALUE = /^\s*(?:|-+|\?|n\/?a|nan|null|none|unknown|\\N)\s*$/i;

/** Units and spaces show in the first rows. */
const ROWS_SAMPLED = 50;

/** Yields the rows unchanged. The first row is the header. */
export function* notingOddRows(
  file: string,
  rows: Iterable<SourceRow>,
  notice: (sentence: string) => void,
): Generator<SourceRow, void, undefined> {
  const sample: SourceRow[] = [];
  const totals = new Totals();
  for (const row of rows) {
    if (sample.length > 0) totals.add(row);
    if (sample.length < ROWS_SAMPLED) sample.push(row);
    yield row;
  }
  const [, first, ...others] = sample;
  if (first === undefined) return;
  const noteRow = ({ line }: SourceRow, what: string): void =>
    notice(
      `line ${line} of ${file} looks like a row of ${what}, and was read as data: delete it, or skip it in seed`,
    );
  if (hasUnits(first, others)) noteRow(first, 'units');
  const last = totals.row;
  if (last !== null) noteRow(last, 'totals');
  if ([first, ...others].every(isSpaced))
    notice(
      `${file} has a space after each separator, which stays in the cells: remove the spaces, or trim the cells in seed`,
    );
}

const isSpaced = ({ fields }: SourceRow): boolean =>
  fields.some((field) => field.startsWith(' ')) &&
  fields.length > 1 &&
  fields.slice(1).every((field) => field === '' || field.startsWith(' '));

/** Whether the row has words, and no number, above the columns of numbers. */
function hasUnits({ fields }: SourceRow, others: readonly SourceRow[]): boolean {
  const aboveNumbers = fields.filter((_, at) => {
    const below = others
      .map((row) => row.fields[at] ?? '')
      .filter((field) => !NO_VALUE.test(field));
    return below.length >= 2 && below.every((field) => NUMBER.test(field));
  });
  return (
    aboveNumbers.some((field) => !NO_VALUE.test(field)) &&
    !aboveNumbers.some((field) => NUMBER.test(field))
  );
}

class Totals {
  /** For each column, the sum of the rows before the last. NaN for a column of text. */
  readonly #sums: number[] = [];
  #last: SourceRow | null = null;
  #count = 0;

  add(row: SourceRow): void {
    this.#last?.fields.forEach((field, at) => {
      const sum = this.#sums[at] ?? 0;
      // The first row may have units.
      if (!Number.isNaN(sum))
        this.#sums[at] = this.#count === 1 ? amountIn(field) || 0 : sum + amountIn(field);
    });
    this.#last = row;
    this.#count++;
  }

  /** The last row, if it is called a total, or has an empty first cell and the sum of a column. */
  get row(): SourceRow | null {
    const { fields = [] } = this.#last ?? {};
    if (this.#count < 3) return null;
    const label = fields.find((field) => field.trim() !== '') ?? '';
    const isSum = (sum: number, at: number): boolean =>
      sum !== 0 && Math.abs(sum - amountIn(fields[at] ?? '')) < 0.005;
    return TOTAL.test(label) || (label !== fields[0] && this.#sums.some(isSum)) ? this.#last : null;
  }
}

const amountIn = (field: string): number => Number(field) || Number(field.replace(',', '.'));
