/**
 * Builds screen lines from spans of styled text. Only `span` creates a span, and it removes control and zero-
 * width characters. So `widthOf` matches the terminal, and a user's text cannot draw outside its panel.
 */

import { printable } from '../../base/text/printable.js';

/** The meaning of a text. looks.ts maps each role to a style. */
export type Role =
  | 'plain'
  | 'faint'
  | 'strong'
  | 'query'
  | 'update'
  | 'good'
  | 'warning'
  | 'bad'
  | 'border'
  | 'focus'
  | 'selected'
  | 'input'
  | 'cursor';

declare const made: unique symbol;

export interface Span {
  readonly text: string;
  readonly role: Role;
  readonly [made]: true;
}

export type Line = readonly Span[];

/** Characters that fill two cells: the East Asian ones that terminals agree on. */
const WIDE =
  /[\u1100-\u115f\u2e80-\u303e\u3040-\u4dbf\u4e00-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6]/;
const ALL_WIDE = new RegExp(WIDE, 'g');

/** Marks and format characters, which have no cell; NFC has put most marks into their letter before. */
const WITHOUT_CELL = /[\p{Mn}\p{Me}\p{Cf}]/gu;

/** Terminals disagree on how wide these are. */
const UNSURE =
  /[\u{10000}-\u{10ffff}\u4dc0-\u4dff\ufe10-\ufe19\p{Emoji_Presentation}\p{Co}\p{Cn}]/gu;

const ASCII = /^[ -~]*$/;

/** Creates a span of sanitized text. */
export function span(text: string, role: Role = 'plain'): Span {
  return { text: cells(text), role } as Span;
}

/** Sanitizes text for the screen. Characters of uncertain width become `?`. */
export function cells(text: string): string {
  if (ASCII.test(text)) return text;
  return printable(text.normalize('NFC')).replace(WITHOUT_CELL, '').replace(UNSURE, '?');
}

/** Counts the cells of a text that has passed through `cells`. */
export function widthOf(text: string): number {
  return ASCII.test(text) ? text.length : text.length + (text.match(ALL_WIDE)?.length ?? 0);
}

export const lineWidth = (line: Line): number =>
  line.reduce((width, { text }) => width + widthOf(text), 0);

/** Returns a line's text without its styles. */
export const plainText = (line: Line): string => line.map(({ text }) => text).join('');

/** Shortens a text to `width` cells, and marks a cut with `…`. */
export function clip(text: string, width: number): string {
  const safe = cells(text);
  if (widthOf(safe) <= width) return safe;
  return width < 1 ? '' : `${prefixWithin(safe, width - 1)}…`;
}

/** Pads or clips a text to exactly `width` cells. */
export function pad(text: string, width: number, align: 'left' | 'right' = 'left'): string {
  const clipped = clip(text, width);
  const blanks = ' '.repeat(Math.max(0, width - widthOf(clipped)));
  return align === 'left' ? clipped + blanks : blanks + clipped;
}

/** Pads or clips a line to exactly `width` cells. */
export function fit(line: Line, width: number): Line {
  const fitted: Span[] = [];
  let left = width;
  for (const part of line) {
    const wanted = widthOf(part.text);
    if (wanted > left) {
      fitted.push(span(clip(part.text, left), part.role));
      return fill(fitted, width);
    }
    fitted.push(part);
    left -= wanted;
  }
  return fill(fitted, width);
}

/** Removes the first cells of a line, for horizontal scrolling. */
export function dropCells(line: Line, count: number): Line {
  let left = count;
  return line.flatMap((part) => {
    const dropped = prefixWithin(part.text, left);
    left -= widthOf(dropped);
    return dropped.length === part.text.length
      ? []
      : [span(part.text.slice(dropped.length), part.role)];
  });
}

/** Aligns two parts at the ends of one line. If both do not fit, the left part is clipped. */
export function between(left: Line, right: Line, width: number): Line {
  const taken = lineWidth(right);
  return taken + 4 > width
    ? fit(left, width)
    : [...fit(left, width - taken - 1), span(' '), ...right];
}

/** Wraps a text at spaces if possible. The width is at least 2 cells. */
export function wrap(text: string, width: number, role: Role = 'plain'): Line[] {
  const lines: Line[] = [];
  const most = Math.max(width, 2);
  let rest = cells(text);
  while (widthOf(rest) > most) {
    const whole = prefixWithin(rest, most);
    const blank = rest.charAt(whole.length) === ' ' ? whole.length : whole.lastIndexOf(' ');
    // Avoid a line that holds only indentation.
    const end = blank > 0 && whole.slice(0, blank).trim() !== '' ? blank : whole.length;
    lines.push([span(rest.slice(0, end), role)]);
    rest = rest.slice(end).trimStart();
  }
  if (rest !== '' || lines.length === 0) lines.push([span(rest, role)]);
  return lines;
}

/** Like `wrap`, but returns at most `most` lines and marks a cut with `…`. */
export function wrapWithin(
  text: string,
  width: number,
  most: number,
  role: Role = 'plain',
): Line[] {
  const lines = wrap(text, width, role);
  if (lines.length <= most) return lines;
  const rest = lines
    .slice(most - 1)
    .map(plainText)
    .join(' ');
  return most < 1 ? [] : [...lines.slice(0, most - 1), [span(clip(rest, width), role)]];
}

function fill(line: Span[], width: number): Line {
  const missing = width - lineWidth(line);
  return missing > 0 ? [...line, span(' '.repeat(missing))] : line;
}

/** Returns the longest prefix of a sanitized text that fits into `width` cells. */
function prefixWithin(text: string, width: number): string {
  if (ASCII.test(text)) return text.slice(0, Math.max(0, width));
  let used = 0;
  let end = 0;
  for (const character of text) {
    used += WIDE.test(character) ? 2 : 1;
    if (used > width) break;
    end += character.length;
  }
  return text.slice(0, end);
}
