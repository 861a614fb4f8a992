/**
 * Splits a typed line into words. Quotes work as in a shell, but nothing is expanded. JSON and Windows paths stay
 * as they were typed.
 */

import { HearsayError } from '../../base/errors.js';
import { readJson } from '../../platform/runtime/read-json.js';

export interface Word {
  readonly text: string;
  /** Whether any part was quoted; unknown if a shell has removed the quotes. */
  readonly isQuoted: boolean | 'unknown';
}

/** A word or a part of one, and how many characters of the line it took. */
interface Part {
  readonly text: string;
  readonly length: number;
  readonly isQuoted: boolean;
}

/** A name with its sign: a value follows. */
const NAME = /\w+[=:]/y;

const PLAIN = /[^\s\\'"]+/y;

/** Blanks of other kinds at the end of a word, or before an argument. */
const SEPARATING_BLANKS = /\s+(?=$|[ \t\r\n]|\w+\s*=)/y;

const SINGLE_QUOTED = /'([^']*)'/y;
const DOUBLE_QUOTED = /"([^"\\]*(?:\\[^][^"\\]*)*)"/y;

/** The characters that a backslash escapes inside double quotes. */
const ESCAPED_IN_QUOTES = /\\(["\\$`])/g;

/** Somewhere in the rest of a word a backslash stands before a letter or digit, and escapes nothing. */
const PATH = /(?:\\[^\p{L}\p{N}]|[^\s\\'"])*\\[\p{L}\p{N}]/uy;

/** Typographic quotes around a whole value. */
const TYPOGRAPHIC =
  /(?:[“”„]([^“”„]*)[“”]|«\s*([^«»]*?)\s*»|»([^«»]*)«|[‘‚]([^‘’‚=]*)[‘’])(?=[\s,]|$)/y;

/** Bounds the work, because each word may be scanned to the end of the line. */
const WORDS_MAX = 256;

/**
 * 'Single quotes' take everything as it is, "double quotes" all but backslashes before `"`, `\`, `$` and a
 * backquote. Elsewhere a backslash takes the next character as it is; in a word that has one before a
 * letter or digit (`C:\temp`) all stay. JSON in brackets that begins a value is taken whole. Throws
 * HearsayError INVALID when a quote or JSON is not closed, or nothing follows a backslash.
 */
export function splitLine(line: string): Word[] {
  const words: Word[] = [];
  let at = 0;
  for (;;) {
    while (/\s/.test(line.charAt(at))) at++;
    if (at === line.length) return words;
    if (words.length === WORDS_MAX)
      throw new HearsayError('INVALID', 'the line has too many words');
    const { length, ...word } = wordAt(line, at, words.length === 0);
    words.push(word);
    at += length;
  }
}

/** The word that begins here; the first one, which names the operation, has no blanks of any kind. */
function wordAt(line: string, from: number, isFirst: boolean): Part {
  let text = matchAt(NAME, line, from)?.[0] ?? '';
  let at = from + text.length;
  let isQuoted = false;
  let isPath: boolean | undefined;
  let closed = jsonAt(line, at) ?? typographicAt(line, at) ?? quotedAt(line, at);
  while (closed !== undefined || !endsAt(line, at, isFirst)) {
    if (line.charAt(at) === '\\') isPath ??= matchAt(PATH, line, at) !== null;
    const escaped = isPath === true ? undefined : escapedAt(line, at);
    const part = closed ?? escaped ?? plainAt(line, at);
    text += part.text;
    at += part.length;
    isQuoted ||= part.isQuoted;
    // Behind a quote that is closed, a comma at the end of a word can only separate arguments.
    if (closed !== undefined && /[,;]/.test(line.charAt(at)) && endsAt(line, at + 1, isFirst)) at++;
    closed = quotedAt(line, at);
  }
  return { text, length: at - from, isQuoted };
}

/** Whether a word ends here; a non-breaking blank and its like may be part of one. */
function endsAt(line: string, at: number, isFirst: boolean): boolean {
  const character = line.charAt(at);
  if (character === '' || ' \t\r\n'.includes(character)) return true;
  return /\s/.test(character) && (isFirst || matchAt(SEPARATING_BLANKS, line, at) !== null);
}

/** Reads plain text up to the next space, quote or backslash, or else that one character. */
function plainAt(line: string, at: number): Part {
  const text = matchAt(PLAIN, line, at)?.[0] ?? line.charAt(at);
  return { text, length: text.length, isQuoted: false };
}

function quotedAt(line: string, at: number): Part | undefined {
  const mark = line.charAt(at);
  if (mark !== "'" && mark !== '"') return undefined;
  const found = matchAt(mark === "'" ? SINGLE_QUOTED : DOUBLE_QUOTED, line, at);
  if (found === null) throw notClosed(line, at, `\\${mark}`);
  const [{ length }, text = ''] = found;
  const meant = mark === "'" ? text : text.replace(ESCAPED_IN_QUOTES, '$1');
  return { text: meant, length, isQuoted: true };
}

function escapedAt(line: string, at: number): Part | undefined {
  if (line.charAt(at) !== '\\') return undefined;
  const text = line.charAt(at + 1);
  if (text !== '') return { text, length: 2, isQuoted: true };
  throw new HearsayError(
    'INVALID',
    'nothing follows the \\ at the end; write \\\\ for the character itself',
  );
}

/** A value in typographic quotes; one that only begins with a single one, as ‘Oumuamua, is text. */
function typographicAt(line: string, at: number): Part | undefined {
  const mark = line.charAt(at);
  const found = matchAt(TYPOGRAPHIC, line, at);
  if (found === null) {
    if (mark === '' || !'“„«'.includes(mark)) return undefined;
    throw notClosed(line, at, `'${mark}'`);
  }
  const [{ length }, ...texts] = found;
  return { text: texts.find((text) => text !== undefined) ?? '', length, isQuoted: true };
}

/** Reads JSON in brackets. Malformed JSON is reported later; other text in brackets is not JSON. */
function jsonAt(line: string, at: number): Part | undefined {
  const bracket = line.charAt(at);
  if (!/[[{]/.test(bracket)) return undefined;
  const end = endOfBrackets(line, at);
  const text = line.slice(at, end);
  if (readJson(text).kind === 'text') return undefined;
  if (end === undefined) throw notClosed(line, at, `'${bracket}'`);
  return { text, length: text.length, isQuoted: true };
}

/** Where the bracket that opens at `from` is closed, if it is; brackets in texts do not count. */
function endOfBrackets(line: string, from: number): number | undefined {
  let depth = 0;
  let isText = false;
  for (let at = from; at < line.length; at++) {
    const character = line.charAt(at);
    if (character === '"') isText = !isText;
    else if (isText && character === '\\') at++;
    else if (!isText && '[{'.includes(character)) depth++;
    else if (!isText && ']}'.includes(character) && --depth === 0) return at + 1;
  }
  return undefined;
}

function notClosed(line: string, at: number, itself: string): HearsayError {
  const where = `the ${line.charAt(at)} at column ${at + 1} is not closed`;
  return new HearsayError('INVALID', `${where}; write ${itself} for the character itself`);
}

function matchAt(sticky: RegExp, line: string, at: number): RegExpExecArray | null {
  sticky.lastIndex = at;
  return sticky.exec(line);
}
