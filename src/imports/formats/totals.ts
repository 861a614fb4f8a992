/** Recognises a spreadsheet's rows of totals. That is a guess, so only an option may skip such a row. */

import type { SourceRow, TextOptions } from '../../platform/ports/source.js';
import { passing, type TableName, wrongAt } from '../cells/faults.js';
import { numberMeanings } from '../cells/notations.js';

const LABEL =
  /^\s*(?:(?:grand |sub-?)?total(?:s|e|t)?|sum(?:ma|me|a)?|gesamt\w*|(?:zwischen)?summe|ergebnis|totaal)\s*:?\s*$/i;

/** Yields the rows below the header. Throws HearsayError INVALID for a row of totals, unless `totals` is set. */
export function* withoutTotals(
  rows: Iterable<SourceRow, void>,
  name: TableName,
  totals: TextOptions['totals'],
): Generator<SourceRow, void> {
  if (totals === 'keep') return yield* rows;
  /** For each column, the sum of all rows, and of the rows since the last totals. NaN for a column of text. */
  const sums: number[] = [];
  let subtotals: number[] = [];
  let count = 0;
  let held: SourceRow | undefined;
  const isData = ({ fields, line }: SourceRow, isLast: boolean): boolean => {
    const label = fields.find((field) => field.trim() !== '') ?? '';
    const isLabelled = LABEL.test(label);
    if (!isLabelled && !isLast) return true;
    const amounts = fields.map(amountIn);
    const matches = amounts.flatMap((amount, at) =>
      amount ? [sums[at], subtotals[at]].some((sum = 0) => Math.abs(sum - amount) < 0.005) : [],
    );
    const isTotals = isLabelled
      ? matches.length > 0 && (isLast ? count > 0 : count === 0 || matches.includes(true))
      : count > 1 &&
        !amounts[0] &&
        (label === fields[0]
          ? count > 2 && matches.length > 0 && !matches.includes(false)
          : matches.includes(true));
    if (isTotals && totals === undefined)
      throw wrongAt(
        name,
        line,
        `looks like a row of totals: ${passing(name, 'totals', 'skip', 'keep')}`,
      );
    if (isTotals) subtotals = [];
    return !isTotals;
  };
  for (const row of rows) {
    if (held !== undefined && isData(held, false)) {
      for (const [at, field] of held.fields.entries()) {
        if (Number.isNaN(sums[at])) continue;
        const amount = amountIn(field);
        sums[at] = (sums[at] ?? 0) + amount;
        subtotals[at] = (subtotals[at] ?? 0) + amount;
      }
      count++;
      yield held;
    }
    held = row;
  }
  if (held !== undefined && isData(held, true)) yield held;
}

function amountIn(field: string): number {
  const plain = Number(field);
  return Number.isNaN(plain) ? (numberMeanings(field.trim())[0]?.value ?? Number.NaN) : plain;
}
