/**
 * Parses numbers in many notations: `862.0`, `4,5`, `1 234`, `1e+05`. The column's range resolves ambiguous text
 * such as `1,234`.
 */

const PLAIN = /^([0-9]*)(?:[.,]([0-9]*))?$/;
/** Groups of three digits, in India also of two, with one sign between them; a fraction has another sign. */
const GROUPED = /^([1-9][0-9]{0,2}([.,' ])(?:[0-9]{2,3}\2)*[0-9]{3})(?:(?!\2)[.,]([0-9]*))?$/;
const SCIENTIFIC = /^([0-9]+)(?:[.,]([0-9]*))?([eE])(\+?)(-?[0-9]{1,3})$/;
/** How months begin in languages that spreadsheets are set to. */
const MONTH =
  '(?:jan|f[eé][bv]|m[aä]r|mrz|a[pvb]r|ma[iyjg]|ju[nil]|giu|lug|aug|ao[uû]|ago|se[pt]|o[kcut]t|nov|d[eéií]c|dez|ene|gen)';

/** Signs that a spreadsheet has altered a value. */
const LOSSES: readonly (readonly [RegExp, string])[] = [
  [SCIENTIFIC, 'has lost digits'],
  // As in 14-Nov, Nov-95, 4. Mai, 04/05/2024 and 2024-05-04 00:00:00.
  [
    new RegExp(`^[0-9]{1,2}(?:-|\\. )${MONTH}[a-zû]?\\.?$`, 'i'),
    'a spreadsheet turned into a date',
  ],
  [new RegExp(`^${MONTH}-[0-9]{2}$`, 'i'), 'a spreadsheet turned into a date'],
  [/^[0-9]{1,2}([-./])[0-9]{1,2}\1[0-9]{4}$/, 'a spreadsheet turned into a date'],
  [/^[0-9]{4}-[0-9]{2}-[0-9]{2}(?:[ T][0-9:.]+)?$/, 'a spreadsheet turned into a date'],
  [/^#(?:NAME|REF|VALUE|NUM|NULL|DIV\/0|N\/A)[!?]?$|^#{3,}$/, 'is a spreadsheet error'],
];

/** R writes 100000 as `1e+05`. From `1e+06` on, other programs write so too, and round. */
const R_EXPONENT = 5;
/** `printf` and awk round to this many digits. */
const PRINTF_DIGITS = 6;
/** No safe integer, and so no id, has a greater exponent. */
const ID_EXPONENT = 15;

/** Decides which numbers with an exponent count as rounded: a rounded id is lost, but a measure is always rounded. */
export type NumberUse = 'id' | 'count' | 'measure';

/** Replaces full-width signs and special spaces. NFKC of the whole text would also turn 10³ into 103. */
export const inPlainSigns = (text: string): string =>
  text.replace(/[\p{Zs}\uff01-\uff5e]/gu, (sign) => sign.normalize('NFKC'));

/** Returns every number that the text may mean, or none if digits were lost. */
export function numbersIn(text: string, use: NumberUse = 'id'): readonly number[] {
  const found = new Set<number>();
  // An apostrophe in front says "text".
  const number = inPlainSigns(text).replaceAll('’', "'").replace(/^'/, '');
  const plain = PLAIN.exec(number);
  if (plain !== null && /[0-9]/.test(number)) found.add(valueOf(plain[1], plain[2]));
  const grouped = GROUPED.exec(number);
  if (grouped !== null) found.add(valueOf(grouped[1]?.replace(/[^0-9]/g, ''), grouped[3]));
  const scientific = SCIENTIFIC.exec(number);
  if (scientific !== null && !isRounded(scientific, use)) {
    found.add(valueOf(scientific[1], scientific[2], scientific[5]));
  }
  return [...found];
}

/** Explains why a numeric text was rejected, or returns the empty string. */
export function doubtAbout(text: string, isRight: (number: number) => boolean): string {
  const numbers = numbersIn(text).filter(isRight);
  if (numbers.length > 1) {
    return `, which may be ${numbers.join(' or ')}: save numbers without thousands separators`;
  }
  return lossIn(text);
}

/** Explains how a spreadsheet altered a value, or returns the empty string. */
export function lossIn(text: string): string {
  const loss = LOSSES.find(([form]) => form.test(text.trim()))?.[1];
  if (loss === undefined || numbersIn(text).length > 0) return '';
  return `, which ${loss}: take the column from the original, as text`;
}

const valueOf = (whole = '', fraction = '', exponent = '0'): number =>
  Number(`${whole || '0'}.${fraction || '0'}e${exponent}`);

/** With fewer decimals than the exponent says, the last digits may have been others than 0. */
function isRounded(
  [, whole = '', decimals = '', letter, plus, exponent]: RegExpExecArray,
  use: NumberUse,
): boolean {
  if (Number(exponent) <= decimals.length || plus === '') return false;
  if (use === 'measure' && Number(exponent) > ID_EXPONENT) return false;
  // A spreadsheet writes the capital letter, and saves only the digits that it shows.
  if (letter === 'E') return true;
  if (Number(exponent) <= R_EXPONENT || use === 'measure') return false;
  return use === 'id' || whole.length + decimals.length >= PRINTF_DIGITS;
}

/** Whether an exponent stands for digits that the text lacks. */
export function mayBeRounded(text: string): boolean {
  const scientific = /e\+/i.test(text) ? SCIENTIFIC.exec(text.replace(/^[-+]/, '')) : null;
  return scientific !== null && isRounded(scientific, 'id');
}
