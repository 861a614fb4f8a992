/**
 * Maps roles to terminal styles. Hints use the default text colour, the only colour readable on every
 * background. Colour never carries information alone. Without colours, bold, underline and reverse still
 * apply.
 */

import type { Line, Role } from './line.js';

/** One look for each role, so that a colour always means the same (SGR parameters). */
const LOOKS: Readonly<Record<Role, readonly number[]>> = {
  plain: [],
  faint: [],
  strong: [1],
  query: [36],
  update: [35],
  good: [32],
  warning: [33],
  bad: [31],
  border: [],
  focus: [1, 94],
  selected: [7],
  input: [4],
  cursor: [7],
};

/** SGR parameters that set a colour are all from 30 on. */
const FIRST_COLOUR = 30;

/**
 * Whether to use colours. Any non-empty `NO_COLOR` disables them (https://no-color.org). `FORCE_COLOR` takes
 * precedence, as in Node.
 */
export function wantsColours({
  FORCE_COLOR: forced = '',
  NO_COLOR: refused = '',
}: Readonly<Record<string, string | undefined>>): boolean {
  return forced === '' ? refused === '' : !/^(?:0|false)$/i.test(forced);
}

/** Renders a line with escape sequences. The line's own text contains none (line.ts). */
export function paint(line: Line, hasColours: boolean): string {
  return line
    .map(({ text, role }) => {
      const look = LOOKS[role].filter((parameter) => hasColours || parameter < FIRST_COLOUR);
      return look.length === 0 ? text : `\u001b[${look.join(';')}m${text}\u001b[0m`;
    })
    .join('');
}
