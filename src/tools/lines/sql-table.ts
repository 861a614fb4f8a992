/** Lays out the answer of `hearsay sql` as a table of text. */

import { printable } from '../../base/text/printable.js';
import type { SqlAnswer } from '../../base/sql-query.js';
import { cellText, isNumeric } from '../../client/admin/sql.js';
import { cells, widthOf } from '../terminal/line.js';

const GAP = '  ';

/** Outside a terminal, a longer cell overflows its column, so that it does not widen every row. */
const WIDTH_MAX = 80;

/** A terminal wraps the lines rather than showing narrower columns. */
const WIDTH_MIN = 12;

/** Wide characters that `cells` replaces by one narrow character. */
const REPLACED_WIDE = /[\p{Emoji_Presentation}\u{20000}-\u{3ffff}]/gu;
/** The two letters of a flag take one cell each. */
const FLAG_LETTERS = /\p{Regional_Indicator}/gu;

const GRAPHEMES = new Intl.Segmenter();

const measure = (text: string): number =>
  widthOf(cells(text)) + (text.replace(FLAG_LETTERS, '').match(REPLACED_WIDE)?.length ?? 0);

interface Cell {
  readonly text: string;
  readonly width: number;
  readonly isNumber: boolean;
}

const cellOf = (text: string, isNumber = false): Cell => ({ text, width: measure(text), isNumber });

/** With the width of a terminal, cuts long text to fit. Numbers are never cut. */
export function sqlTable({ columns, rows }: SqlAnswer, terminalWidth?: number): string {
  const head = columns.map((name) => cellOf(printable(name)));
  const body = rows.map((row) => row.map((cell) => cellOf(cellText(cell), isNumeric(cell))));
  const all = [head, ...body];
  const widest = (counts: (cell: Cell) => boolean): number[] =>
    head.map((_, at) =>
      all.reduce(
        (most, { [at]: cell }) => Math.max(most, cell && counts(cell) ? cell.width : 0),
        1,
      ),
    );
  const wanted = widest(() => true);
  const widths =
    terminalWidth === undefined
      ? wanted.map((width) => Math.min(width, WIDTH_MAX))
      : fitted(
          wanted,
          widest(({ isNumber }) => isNumber),
          terminalWidth,
        );
  const cuts = terminalWidth !== undefined && widths.some((width, at) => width !== wanted[at]);
  const lineOf = (row: readonly Cell[]): string =>
    row
      .map((whole, at) => {
        const width = widths[at] ?? 0;
        const cell = cuts && whole.width > width ? cut(whole.text, width) : whole;
        const blanks = ' '.repeat(Math.max(0, width - cell.width));
        return cell.isNumber ? blanks + cell.text : cell.text + blanks;
      })
      .join(GAP)
      .trimEnd();
  const count = `${rows.length} ${rows.length === 1 ? 'row' : 'rows'}`;
  return [
    lineOf(head),
    widths.map((width) => '-'.repeat(width)).join(GAP),
    ...body.map(lineOf),
    cuts ? `(${count}; --json shows the cells that end in …)` : `(${count})`,
  ].join('\n');
}

/** Narrows the widest columns until a line fits. No column becomes narrower than its entry in `least`. */
function fitted(wanted: readonly number[], least: readonly number[], lineWidth: number): number[] {
  for (let most = lineWidth; ; most--) {
    const widths = wanted.map((width, at) => Math.max(Math.min(width, most), least[at] ?? 0));
    const total = widths.reduce((sum, width) => sum + width + GAP.length, -GAP.length);
    if (total <= lineWidth || most <= WIDTH_MIN) return widths;
  }
}

function cut(text: string, width: number): Cell {
  let kept = '';
  let used = 0;
  for (const { segment } of GRAPHEMES.segment(text)) {
    used += measure(segment);
    if (used >= width) break;
    kept += segment;
  }
  return cellOf(`${kept}…`);
}
