/** Finds the numbers that parsing would round. */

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
export function lossOfNumber(source: string): string | undefined {
  const value = Number(source);
  if (!Number.isFinite(value)) return 'the greatest number is 1.8e308';
  if (mayBeRounded(value)) {
    return `whole numbers are exact only up to ${Number.MAX_SAFE_INTEGER}`;
  }
  const written = digitsOf(source);
  // Some programs print 17 or 19 digits of a double, as in 0.10000000000000001.
  const printed = [String(value), value.toPrecision(17), value.toPrecision(19)];
  const isKept = printed.some((each) => digitsOf(each) === written);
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
