/** Splits SQL into words, nested by parentheses. Unlike a compiled program, this view depends on no index or build. */

export interface Piece {
  /** A keyword, name or sign in lower case; a quoted name or a text with its quotes; `(` for a group. */
  readonly word: string;
  readonly start: number;
  readonly end: number;
  /** The pieces between a group's parentheses. */
  readonly inside: readonly Piece[];
}

/** Schema hashes depend on these tokens, so they must never change. Only a closed comment is one token. */
export const TOKENS =
  /--[^\n]*|\/\*[\s\S]*?\*\/|(?:'[^']*')+|(?:"[^"]*")+|`[^`]*`|\[[^\]]*\]|[:@?#]?[\w$\u0080-\uffff]+|\S/g;
export const COMMENT = /^(?:--|\/\*)/;

export function piecesOf(sql: string): Piece[] {
  const outer: { readonly pieces: Piece[]; readonly start: number }[] = [];
  let pieces: Piece[] = [];
  for (const { 0: spaced, index } of sql.matchAll(TOKENS)) {
    const [token, end] = [spaced.trimStart(), index + spaced.length];
    const start = end - token.length;
    if (token === '' || COMMENT.test(token)) continue;
    // A comment that is not closed takes the rest.
    if (sql.startsWith('/*', start)) break;
    const closed = token === ')' ? outer.pop() : undefined;
    if (closed !== undefined) {
      closed.pieces.push({ word: '(', start: closed.start, end, inside: pieces });
      pieces = closed.pieces;
    } else if (token === '(') {
      outer.push({ pieces, start });
      pieces = [];
    } else pieces.push({ word: token.toLowerCase(), start, end, inside: [] });
  }
  return outer[0]?.pieces ?? pieces;
}

/** Returns a name without its quotes. */
export const nameOf = (piece: Piece | undefined): string =>
  piece?.word.replace(/^["`[]|["`\]]$/g, '') ?? '';

/** Returns the body of the common table expression whose name is at `at`, if there is one. */
export function commonTableAt(pieces: readonly Piece[], at: number): Piece | undefined {
  const words = pieces.slice(at + 1, at + 6).map(({ word }) => word);
  const head = /^(?:\( )?as (?:not )?(?:materialized )?\(/.exec(words.join(' '))?.[0];
  return head === undefined ? undefined : pieces[at + head.split(' ').length];
}

/** Puts common table expressions before those of a statement. */
export function prependCommonTables(sql: string, tables: readonly string[]): string {
  if (tables.length === 0) return sql;
  const [first, second] = piecesOf(sql);
  if (first?.word !== 'with') return `WITH ${tables.join(', ')} ${sql}`;
  const { end } = second?.word === 'recursive' ? second : first;
  return `${sql.slice(0, end)} ${tables.join(', ')}, ${sql.slice(end)}`;
}

/** Replaces a part of a text. */
export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** The edits must not overlap. */
export function edited(sql: string, edits: readonly Edit[]): string {
  let result = '';
  let position = 0;
  for (const { start, end, text } of edits.toSorted((one, other) => one.start - other.start)) {
    result += sql.slice(position, start) + text;
    position = end;
  }
  return result + sql.slice(position);
}

/** A name before parentheses: a function call, or a keyword such as IN. */
export interface FunctionCall {
  readonly name: string;
  readonly args: readonly Piece[];
}

/** After these words, a name before parentheses is a table or an index with its columns. */
const BEFORE_TABLE: readonly string[] = ['into', 'table', 'exists', 'references', 'as'];

/** Returns the calls among `pieces`, and within the groups that `enters` accepts. */
export function callsIn(
  pieces: readonly Piece[],
  enters: (group: Piece) => boolean = () => true,
): FunctionCall[] {
  const isIndex = pieces[0]?.word === 'create';
  return pieces.flatMap((piece, at) => {
    if (piece.word !== '(') return [];
    const before = pieces[at - 2]?.word ?? '';
    const isTable =
      BEFORE_TABLE.includes(before) ||
      (isIndex && before === 'on') ||
      commonTableAt(pieces, at - 1) !== undefined;
    return [
      ...(isTable ? [] : [{ name: nameOf(pieces[at - 1]), args: piece.inside }]),
      ...(enters(piece) ? callsIn(piece.inside, enters) : []),
    ];
  });
}

export const hasWord = (pieces: readonly Piece[], word: string): boolean =>
  pieces.some((piece) => piece.word === word);

/** Removes a statement's semicolon, if only comments and further semicolons follow it. */
export function withoutEnding(sql: string): string {
  const pieces = piecesOf(sql);
  const ending = pieces[pieces.findLastIndex(({ word }) => word !== ';') + 1];
  return ending === undefined || sql.slice(ending.end).trim() === ''
    ? sql
    : sql.slice(0, ending.start);
}
