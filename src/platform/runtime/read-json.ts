/**
 * Parses typed text as JSON, for the terminal, the command line and forms. `JSON.parse` alone silently rounds
 * numbers and drops duplicate keys, and its errors suggest no remedy.
 */

import { parse } from 'lossless-json';
import { HearsayError, thrownText } from '../../base/errors.js';
import { lossOfNumber } from '../../base/json/number-loss.js';
import { LIMITS } from '../../base/limits.js';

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

/** Throws HearsayError TOO_LARGE if the nesting exhausts the stack. `checkArguments` enforces the exact limit. */
export function readJson(text: string): Reading {
  // Most texts are plain words.
  if (!/^\s*(?:["{[\d-]|true|false|null)/.test(text)) return TEXT;
  let loss: Reading | undefined;
  try {
    const value = parse(text, null, {
      parseNumber(quotable) {
        const reason = lossOfNumber(quotable);
        if (reason !== undefined)
          loss ??= { kind: 'mistake', problem: `holds ${quotable}, but ${reason}`, quotable };
        return Number(quotable);
      },
      onDuplicateKey({ key, position }) {
        loss ??= {
          kind: 'mistake',
          problem: `has the name ${JSON.stringify(key)} twice${placeIn(text, position - 1)}`,
        };
      },
    });
    return loss ?? { kind: 'value', value };
  } catch (error) {
    if (error instanceof RangeError)
      throw new HearsayError('TOO_LARGE', `a value has more than ${LIMITS.nesting} levels`);
    const [, message = '', position = '0'] =
      /^(.*) at position (\d+)$/s.exec(thrownText(error)) ?? [];
    const problem = problemAt(text, Number(position), message);
    return problem === undefined
      ? TEXT
      : { kind: 'mistake', problem: problem + placeIn(text, Number(position)), quotable: text };
  }
}

function placeIn(text: string, at: number): string {
  const before = text.slice(0, at).trimEnd();
  const shown = before.length > SHOWN_LENGTH ? `…${before.slice(-SHOWN_LENGTH)}` : before;
  return shown === '' ? '' : `, at character ${at + 1}, after ${shown}`;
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

/** Describes the syntax error at `at`, or returns undefined if the input may be plain text, as `[draft]` and `{name}` are. */
function problemAt(text: string, at: number, message: string): string | undefined {
  if (!/^\s*[[{]/.test(text)) return undefined;
  const rest = text.slice(at);
  // "[1] see below" is text, "{…}}" is not.
  if (message.startsWith('Expected end of input') && !/^[\]}\s]+$/.test(rest)) return undefined;
  const previous = text.slice(0, at).trimEnd().at(-1) ?? '';
  if (previous === ',' && /^[}\]]/.test(rest)) return `has an extra comma before ${rest.charAt(0)}`;
  // The parser reports a wrong number after its minus.
  for (const [form, describe] of WELL_KNOWN) {
    const [found] = form.exec(previous === '-' ? `-${rest}` : rest) ?? [];
    if (found !== undefined) return describe(found);
  }
  const [name] = NAME.exec(rest) ?? [];
  if (name !== undefined && (previous === '{' || previous === ','))
    return `needs double quotes around the name ${name}`;
  if (!BEGINS_JSON.test(text)) return undefined;
  if (message.startsWith('Invalid escape'))
    return 'has a \\ that starts no JSON escape; write a backslash as \\\\';
  return rest === '' ? 'ends before its closing quote or bracket' : `is malformed (${message})`;
}
