/** Formats rows of text as a table, for a terminal or as Markdown. Pure. */

export interface Column<Row> {
  readonly title: string;
  readonly align: 'left' | 'right';
  readonly show: (row: Row) => string;
}

/** Lines without trailing blanks, titles first. */
export function tableOf<Row>(columns: readonly Column<Row>[], rows: readonly Row[]): string[] {
  const cells = [
    columns.map(({ title }) => title),
    ...rows.map((row) => columns.map(({ show }) => show(row))),
  ];
  const widths = columns.map((_, index) =>
    Math.max(...cells.map((line) => line[index]?.length ?? 0)),
  );
  return cells.map((line) =>
    line
      .map((cell, index) => {
        const width = widths[index] ?? 0;
        return columns[index]?.align === 'left' ? cell.padEnd(width) : cell.padStart(width);
      })
      .join('  ')
      .trimEnd(),
  );
}

/** Rows of cells, titles first. */
export type Table = readonly (readonly string[])[];

export const markdownOf = ([titles = [], ...rows]: Table): string[] =>
  [titles, titles.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);

/** Keeps two digits, because a third one differs between runs. */
export const rounded = (value: number): string =>
  value.toLocaleString('en-US', { maximumSignificantDigits: 2 });
