/** Validates hungry's users, arguments and imported values. Text is trimmed, so that each name has one spelling. */

import { fix, isValid, toNormalised, validOutcode } from 'postcode';
import { z } from 'zod';
import { show } from '../../base/text/phrases.js';
import { DELIVERY_NAMES } from './cart.js';

/** Control characters and lone surrogates. */
const UNPRINTABLE = /[\p{Control}\p{Surrogate}]/u;

const isPrintable = (text: string): boolean => !UNPRINTABLE.test(text);

const USER_LENGTH = 64;
const NAME_LENGTH = 64;
const ABOUT_LENGTH = 200;
const ADDRESS_LENGTH = 200;
const MOTD_LENGTH = 280;

/** £10,000 a dish, so that the total of 50 lines of 99 is a safe integer. */
const PRICE_MAX = 1_000_000;
const STOCK_MAX = 1_000_000;
/** £1,000. A larger tip is probably a typo. */
const TIP_MAX = 100_000;

const ITEM_TEXT = /^[a-z0-9]+(?:-[a-z0-9]+)*$/;

const isText =
  (length: number) =>
  (text: string): boolean =>
    text !== '' && text.length <= length && text.trim() === text && isPrintable(text);

const textForm = (length: number): string => `1 to ${length} printable characters`;

export const NAME_FORM = textForm(NAME_LENGTH);
export const isName = isText(NAME_LENGTH);

export const ABOUT_FORM = `up to ${ABOUT_LENGTH} printable characters`;
export const isAbout = (text: string): boolean => text === '' || isText(ABOUT_LENGTH)(text);

export const MOTD_FORM = textForm(MOTD_LENGTH);
export const isMotd = isText(MOTD_LENGTH);

export const ITEM_FORM = 'up to 32 lower-case letters and digits, with single hyphens between them';
export const isItem = (text: string): boolean => text.length <= 32 && ITEM_TEXT.test(text);

const amountForm = (most: number): string => `a whole number from 0 to ${most}`;
const isAmount =
  (most: number) =>
  (amount: number): boolean =>
    Number.isInteger(amount) && amount >= 0 && amount <= most;

export const PRICE_FORM = `${amountForm(PRICE_MAX)}, in pence`;
export const isPrice = isAmount(PRICE_MAX);
export const STOCK_FORM = amountForm(STOCK_MAX);
export const isStock = isAmount(STOCK_MAX);

/** Not trimmed, because the front end uses the name as given. */
export const USER = z
  .string()
  .min(1)
  .max(USER_LENGTH)
  .refine(isPrintable)
  .describe(textForm(USER_LENGTH));

/** Joins lines, and replaces tabs with spaces. */
const inOneLine =
  (between: string) =>
  (lines: string): string =>
    lines.replace(/,?[ \t]*[\r\n]\s*/g, between).replaceAll('\t', ' ');

const text = (length: number, title: string, between = ' ') =>
  z
    .string()
    .trim()
    .overwrite(inOneLine(between))
    .refine(isText(length))
    .meta({ description: textForm(length), title });

export const FIRST = text(NAME_LENGTH, 'your first name');
export const LAST = text(NAME_LENGTH, 'your last name');
export const ADDRESS = text(ADDRESS_LENGTH, 'house, street and town', ', ');
export const MOTD = text(MOTD_LENGTH, 'the message to show');
export const DISH_NAME = text(NAME_LENGTH, 'what the dish is called');

/** Deliberately loose: the menu decides whether the dish exists. */
const ORDERED_ITEM = z
  .string()
  .min(1)
  .max(64)
  .describe('the short name of a dish, as listed by menu');

const LINES_MAX = 50;

export const ITEMS = z
  .array(
    z.strictObject({
      item: ORDERED_ITEM,
      quantity: z.int().min(1).max(99).describe('a whole number from 1 to 99'),
    }),
  )
  .min(1)
  .max(LINES_MAX)
  .meta({
    description: `a list of 1 to ${LINES_MAX} dishes, each {"item": "…", "quantity": 1}`,
    title: 'what to order',
  });

export const DELIVERY = z
  .enum(DELIVERY_NAMES)
  .meta({ title: 'see deliveries for prices and times' });

export const TIP = z
  .int()
  .min(0)
  .max(TIP_MAX)
  .default(0)
  .meta({ description: `${amountForm(TIP_MAX)}, in pence`, title: 'for the rider' });

export const TOTAL = z
  .int()
  .min(0)
  .meta({ description: 'a whole number from 0, in pence', title: 'refuse any other total' });

export const ITEM = z
  .string()
  .refine(isItem)
  .meta({ description: ITEM_FORM, title: 'the short name, new or on the menu' });

export const PRICE = z
  .int()
  .min(0)
  .max(PRICE_MAX)
  .meta({ description: PRICE_FORM, title: 'per portion' });

export const STOCK = z
  .int()
  .min(0)
  .max(STOCK_MAX)
  .meta({ description: STOCK_FORM, title: 'how many can be ordered from now on' });

export const ORDER_ID = z
  .int()
  .min(1)
  .meta({ description: 'a whole number from 1', title: 'your order number' });

// Phone numbers and postcodes are normalised, and normalising twice changes nothing. Replicas of every version
// must accept the result: digits with single hyphens, and a postcode like SW1A 2AA.

/** Groups of digits with single hyphens between them; no number of the world has more than 15 digits. */
const PHONE_TEXT = /^[0-9]+(?:-[0-9]+)*$/;
const PHONE_DIGITS = { least: 5, most: 15 };
const PHONE_FORM = `${PHONE_DIGITS.least} to ${PHONE_DIGITS.most} digits, like 0131 496 0123`;

/** Separators between groups of digits, after NFKC normalisation. */
const PHONE_SEPARATORS = /[\s().\p{Dash}]+/gu;

/** The trunk prefix, which is dropped after a country code: +44 (0)131. */
const INNER_ZERO = /^(00[1-9][0-9]*)-0(?=-)/;
/** UK numbers are stored in national format. */
const FROM_ABROAD = /^00-?44-?0?-?/;

/** Narrows full-width characters, and removes the invisible marks that address books add. */
const plain = (text: string): string =>
  text
    .normalize('NFKC')
    .replace(/\p{Format}/gu, '')
    .trim();

/** Joins the groups of digits with hyphens. Returns invalid input unchanged. */
function storedPhone(text: string): string {
  if (PHONE_TEXT.test(text)) return text;
  const groups = plain(text)
    .replace(/^\(?\+\s*/, '00')
    .replace(PHONE_SEPARATORS, '-');
  const phone = groups.replace(/^-|-$/g, '').replace(INNER_ZERO, '$1').replace(FROM_ABROAD, '0');
  return PHONE_TEXT.test(phone) ? phone : text;
}

/** What is wrong with a stored number; null when nothing is. */
function phoneProblem(phone: string): string | null {
  const must = `must be ${PHONE_FORM}, not ${show(phone)}`;
  if (!PHONE_TEXT.test(phone)) {
    const [other] = /[^0-9\s().+\p{Dash}]+/u.exec(plain(phone)) ?? [];
    return other === undefined ? must : `${must}: ${show(other)} is not allowed in a phone number`;
  }
  const digits = phone.replaceAll('-', '').length;
  if (digits >= PHONE_DIGITS.least && digits <= PHONE_DIGITS.most) return null;
  return `${must}: it has ${digits}`;
}

export const PHONE = z
  .string()
  .trim()
  .overwrite(storedPhone)
  .superRefine((phone, context) => {
    const message = phoneProblem(phone);
    if (message !== null) context.addIssue({ code: 'custom', message });
  })
  .meta({ description: PHONE_FORM, title: 'spaces, brackets and +44 do not matter' });

const POSTCODE_FORM = 'a postcode of the United Kingdom, like SW1A 2AA';

/** The one postcode without a digit before the blank, which the package does not know. */
const GIROBANK = 'GIR 0AA';

/** Normalises case and spacing, and corrects look-alike letters and digits. Returns invalid input unchanged. */
function storedPostcode(text: string): string {
  const known = toNormalised(text);
  if (known !== null) return known;
  const characters = plain(text)
    .replace(/[\s.,_\p{Dash}]+/gu, '')
    .toUpperCase();
  if (/^G[I1]R[0O]AA$/.test(characters)) return GIROBANK;
  return toNormalised(fix(characters)) ?? text;
}

/** Checks only the format. The lookup checks that the postcode exists. */
export const POSTCODE = z
  .string()
  .trim()
  .overwrite(storedPostcode)
  .superRefine((postcode, context) => {
    if (isValid(postcode) || postcode === GIROBANK) return;
    const why = validOutcode(plain(postcode)) ? ': that is only its first half' : '';
    const message = `must be ${POSTCODE_FORM}, not ${show(postcode)}${why}`;
    context.addIssue({ code: 'custom', message });
  })
  .meta({ description: POSTCODE_FORM, title: 'spaces, hyphens and case do not matter' });
