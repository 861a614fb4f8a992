/**
 * Parses typed text as JSON, for the terminal, the command line and forms. `JSON.parse` alone silently rounds
 * numbers and drops duplicate keys, and its errors suggest no remedy.
 */

import { type ParseErrorCode, printParseErrorCode, visit } from 'jsonc-parser';
import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { jsonIn } from '../../base/or-else.js';

export type Reading =
  | { readonly kind: 'value'; readonly value: unknown }
  /**
   * Malformed JSON. `problem` follows the argument's name in a message. `quotable` would be valid in double
   * quotes.
   */
  | { readonly kind: 'mistake'; readonly problem: string; readonly quotable?: string }
  /** Nothing that looks like JSON. */
  | { readonly kind: 'text' };

const TEXT: Reading = { kind: 'text' };

/** Characters before a mistake that a message repeats. */
const SHOWN_LENGTH = 24;

/** Throws HearsayError TOO_LARGE if the nesting exceeds `LIMITS.nesting`. */
export function readJson(text: string): Reading {
  // Most texts are plain words.
  if (!/^\s*(?:["{[\d-]|true|false|null)/.test(text)) return TEXT;
  const members = countPlainMembers(text);
  const value = members === null ? undefined : jsonIn(text);
  // A repeated name is the only way for a member to get lost.
  if (value !== undefined && membersOf(value) === members) return { kind: 'value', value };
  return readCarefully(text);
}

function readCarefully(text: string): Reading {
  const { error, loss } = look(text);
  const value = jsonIn(text);
  if (value === undefined)
    return error === undefined ? TEXT : mistaken(text, { ...error, quotable: text });
  return loss === undefined ? { kind: 'value', value } : mistaken(text, loss);
}

/** A double keeps every decimal number with this many digits. */
const EXACT_DIGITS = 15;

/**
 * Counts the members of all objects in a JSON text, much faster than `look`. Returns null if the text is too deep, or
 * has a number with an exponent or with too many digits.
 */
function countPlainMembers(text: string): number | null {
  let members = 0;
  let depth = 0;
  let digits = 0;
  for (let at = 0; at < text.length; at++) {
    const character = text.charAt(at);
    if (character >= '0' && character <= '9') digits++;
    else if (digits > 0 && (character === 'e' || character === 'E')) return null;
    else if (character !== '.') digits = 0;
    if (character === '"') at = closingQuote(text, at);
    else if (character === ':') members++;
    else if (character === '{' || character === '[') depth++;
    else if (character === '}' || character === ']') depth--;
    if (digits > EXACT_DIGITS || depth > LIMITS.nesting) return null;
  }
  return members;
}

function closingQuote(text: string, opening: number): number {
  let at = opening + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at;
}

function membersOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  const items = Object.values(value);
  let members = Array.isArray(value) ? 0 : items.length;
  for (const item of items) members += membersOf(item);
  return members;
}

const ONLY_BRACKETS = /^[\]}\s]+$/;

interface Loss extends JsonMistake {
  readonly quotable?: string;
}

function mistaken(text: string, { problem, at, ...rest }: Loss): Reading {
  const before = text.slice(0, at).trimEnd();
  const shown = before.length > SHOWN_LENGTH ? `…${before.slice(-SHOWN_LENGTH)}` : before;
  const where = shown === '' ? '' : `, at character ${at + 1}, after ${shown}`;
  return { kind: 'mistake', problem: problem + where, ...rest };
}

/** Finds the first syntax error, and the first value that parsing would lose. */
function look(text: string): {
  readonly error: JsonMistake | undefined;
  readonly loss: Loss | undefined;
} {
  let isOver = false;
  let error: JsonMistake | undefined;
  let hasError = false;
  let loss: Loss | undefined;
  /** Names of the objects that are open; null for lists. */
  const open: (Set<string> | null)[] = [];
  const enter = (names: Set<string> | null): void => {
    if (open.push(names) <= LIMITS.nesting) return;
    const message = `a value has more than ${LIMITS.nesting} levels`;
    throw new HearsayError('TOO_LARGE', message);
  };
  const leave = (at: number): void => {
    open.pop();
    // The parser reports the end even if the bracket is missing.
    isOver = open.length === 0 && at < text.length;
  };
  visit(
    text,
    {
      onObjectBegin: () => enter(new Set()),
      onObjectEnd: leave,
      onArrayBegin: () => enter(null),
      onArrayEnd: leave,
      onObjectProperty(name, at) {
        const names = open.at(-1);
        if (names?.has(name))
          loss ??= { problem: `has the name ${JSON.stringify(name)} twice`, at };
        names?.add(name);
      },
      onLiteralValue(value, at, length) {
        if (typeof value !== 'number') return;
        const quotable = text.slice(at, at + length);
        const reason = lossOf(quotable);
        if (reason === undefined) return;
        loss ??= { problem: `holds ${quotable}, but ${reason}`, at, quotable };
      },
      onError(code, at) {
        // Later errors often follow from the first.
        if (hasError) return;
        hasError = true;
        // "[1] see below" is text, "{…}}" is not.
        if (!isOver || ONLY_BRACKETS.test(text.slice(at))) error = mistakeAt(text, code, at);
      },
    },
    { disallowComments: true },
  );
  return { error, loss };
}

// Common syntax errors, recognised by the text at which the parser stopped. `[draft]` and `{name}` count as plain
// text.

export interface JsonMistake {
  /** Completes a sentence that begins with the argument's name. */
  readonly problem: string;
  /** Index of the character. */
  readonly at: number;
}

/** Matches what may follow a complete JSON string or literal. */
const END = String.raw`\s*(?:[:,}\]]|$)`;

/** Mistakes in any context. */
const WELL_KNOWN: readonly (readonly [RegExp, (found: string) => string])[] = [
  [new RegExp(`^'[^']*'(?=${END})`), (text) => `needs double quotes around ${text}`],
  [
    new RegExp(`^(?:[“”„‟«»][^“”„‟«»]*[“”„‟«»]|[‘’‚‛][^‘’‚‛]*[‘’‚‛])(?=${END})`),
    (text) => `needs straight double quotes around ${text}`,
  ],
  [/^\/[/*]/, () => 'has a comment, which JSON does not allow'],
  [
    new RegExp(`^(?:NaN|[+-]?Infinity|undefined|None|True|False)(?=${END})`),
    (word) => `has ${word}, which JSON does not allow`,
  ],
];

const NAME = /^[\p{L}_$][\p{L}\p{N}_$-]*(?=\s*:(?!\/\/))/u;

/** Brackets followed by a double quote show that JSON was intended. */
const BEGINS_JSON = /^[\s[{]*[[{]\s*"/;

/** By the parser's names of errors. */
const OTHERS: Readonly<Record<string, string>> = {
  PropertyNameExpected: 'lacks a name in double quotes',
  ValueExpected: 'lacks a value',
  ColonExpected: 'lacks a colon',
  CommaExpected: 'lacks a comma',
  CloseBraceExpected: 'lacks its closing }',
  CloseBracketExpected: 'lacks its closing ]',
  EndOfFileExpected: 'has extra text after its end',
  UnexpectedEndOfString: 'has a text without its closing "',
  UnexpectedEndOfNumber: 'has a number that is cut short',
  InvalidUnicode: 'has a \\u without four hexadecimal digits',
  InvalidEscapeCharacter: 'has a \\ that starts no JSON escape; write a backslash as \\\\',
  InvalidCharacter: 'has a control character, which JSON writes as an escape like \\n',
};

/** Describes the syntax error at `at`, or returns undefined if the input may be plain text. */
function mistakeAt(text: string, code: ParseErrorCode, at: number): JsonMistake | undefined {
  if (!/^\s*[[{]/.test(text)) return undefined;
  const rest = text.slice(at);
  const previous = text.slice(0, at).trimEnd().at(-1) ?? '';
  if (previous === ',' && /^[}\]]/.test(rest)) {
    return { problem: `has an extra comma before ${rest.charAt(0)}`, at };
  }
  for (const [form, tell] of WELL_KNOWN) {
    const [found] = form.exec(rest) ?? [];
    if (found !== undefined) return { problem: tell(found), at };
  }
  const [name] = NAME.exec(rest) ?? [];
  if (name !== undefined && (previous === '{' || previous === ',')) {
    return { problem: `needs double quotes around the name ${name}`, at };
  }
  if (!BEGINS_JSON.test(text)) return undefined;
  const known = OTHERS[printParseErrorCode(code)];
  if (known !== undefined) return { problem: known, at };
  const [word = ''] = /^[^\s,:\]}]*/.exec(rest) ?? [];
  const isComplete = !'{[,:'.includes(previous);
  return { problem: isComplete ? 'lacks a comma' : `has ${word}, which JSON does not allow`, at };
}

// Numbers that parsing would round.

/** 17 digits identify any double, and some programs print them all: 0.10000000000000001. */
const DIGITS_WRITTEN = 17;

/** A double preserves any decimal of up to 15 digits. */
const DIGITS_KEPT = 15;

/** From here on JavaScript prints an exponent, so the number cannot be mistaken for an id or a count. */
const EXPONENT_FROM = 1e21;

/**
 * True for an unsafe integer with many significant digits, such as 1234567890123456789. False for 1e18 and
 * 6.02e23.
 */
function mayBeRounded(value: number): boolean {
  if (!Number.isInteger(value) || Number.isSafeInteger(value)) return false;
  if (Math.abs(value) >= EXPONENT_FROM) return false;
  return String(Math.abs(value)).replace(/0+$/, '').length > DIGITS_KEPT;
}

/** Explains why a double cannot hold a JSON number, or returns undefined if it can. */
function lossOf(source: string): string | undefined {
  const value = Number(source);
  if (!Number.isFinite(value)) return 'the greatest number is 1.8e308';
  if (mayBeRounded(value)) {
    return `whole numbers are exact only up to ${Number.MAX_SAFE_INTEGER}`;
  }
  const written = digitsOf(source);
  const isKept =
    written === digitsOf(String(value)) || written === digitsOf(value.toPrecision(DIGITS_WRITTEN));
  return isKept ? undefined : `it would become ${value}`;
}

/** Returns a number's canonical form: `15e-1` for 1.5, 1.50 and 0.15e1. */
function digitsOf(number: string): string {
  const [, whole = '', fraction = '', exponent = '0'] =
    /^-?(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i.exec(number) ?? [];
  const digits = whole + fraction;
  let first = 0;
  while (digits[first] === '0') first++;
  let end = digits.length;
  while (end > first && digits[end - 1] === '0') end--;
  if (first === end) return '0';
  return `${digits.slice(first, end)}e${Number(exponent) - fraction.length + digits.length - end}`;
}
