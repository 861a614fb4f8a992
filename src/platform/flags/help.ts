/** Formats the help text of a table of options. */

import { type Syntax, syntaxOf, type Table, usageOf } from './options.js';

const LINE_LENGTH = 100;

export type Row = readonly [term: string, about: string];

/** Returns the usage line, the paragraphs, and a row for each argument and flag. */
export function helpText(program: string, table: Table, paragraphs: readonly string[]): string {
  const syntax = syntaxOf(table);
  const flags = syntax.filter(({ kind }) => kind === 'flag');
  const positional = syntax.filter(({ kind }) => kind !== 'flag');
  const words = positional.map(({ name, isRequired }) => (isRequired ? name : `[${name}]`));
  const sections = [
    [['usage:', program, ...words, '[FLAGS]'].join(' ')],
    ...paragraphs.map((paragraph) => wrap(paragraph, LINE_LENGTH)),
    columns(positional.map(rowOf)),
    columns([...flags.map(rowOf), ['-h, --help', 'show this help']]),
  ];
  return sections
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n');
}

export function rowOf(syntax: Syntax): Row {
  const { kind, about, isRequired } = syntax;
  const remarks = [...syntax.remarks, ...(isRequired && kind === 'flag' ? ['required'] : [])];
  return [usageOf(syntax), remarks.length === 0 ? about : `${about} (${remarks.join(', ')})`];
}

export function columns(rows: readonly Row[]): string[] {
  const width = Math.max(...rows.map(([term]) => term.length));
  return rows.flatMap(([term, about]) =>
    wrap(about, LINE_LENGTH - width - 4).map(
      (line, index) => `  ${(index === 0 ? term : '').padEnd(width)}  ${line}`,
    ),
  );
}

/** Breaks a text between words. A word that exceeds `length` gets a line of its own. */
function wrap(text: string, length: number): string[] {
  const [first = '', ...words] = text.split(' ');
  const lines = [first];
  for (const word of words) {
    const longer = `${lines.at(-1)} ${word}`;
    if (longer.length > length) lines.push(word);
    else lines[lines.length - 1] = longer;
  }
  return lines;
}
