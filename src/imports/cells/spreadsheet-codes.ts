/** Knows which texts a spreadsheet reads as a number, a date or a truth value, and how it saves them. */

const NUMBER = /^[-+]?(?:\d+|\d*[.,]\d+)(?:e[-+]?\d+)?$/i;
const ISO_DATE = /^(\d{4})-(\d\d)-(\d\d)$/;
const LOCAL_DATE = /^\d\d?[/.]\d\d?[/.]\d{4}$/;

/** A longer number is saved with an exponent. */
const SHORT_WHOLE_NUMBER = /^(?:0|[1-9]\d{0,10})$/;

const MONTH = '(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6}';

const CONVERTED = [
  NUMBER,
  /^\(?\d[\d.,]*[%)]?$/,
  /^\d{1,4}(?:[-/.:]\d{1,4}){1,2}(?: \d\d?:\d\d(?::[\d.]+)?)?$/,
  new RegExp(`^(?:\\d\\d?[-. ]?${MONTH}|${MONTH}[-. ]?\\d{1,4})$`, 'i'),
  /^(?:true|false)$/i,
];

/** Whether a spreadsheet may save the text otherwise. A date such as `2024-12-31` is exempt, because it keeps its meaning. */
export const isChangedBySpreadsheet = (text: string): boolean =>
  !SHORT_WHOLE_NUMBER.test(text) &&
  !ISO_DATE.test(text) &&
  CONVERTED.some((form) => form.test(text.trim()));

const saving =
  (dateOf: (year: string, month: string, day: string) => string) =>
  (text: string): string => {
    if (NUMBER.test(text)) {
      const digits = String(Number(text.replace(',', '.')));
      return text.includes(',') ? digits.replace('.', ',') : digits;
    }
    const [, year, month = '', day = ''] = ISO_DATE.exec(text) ?? [];
    return year === undefined ? text : dateOf(year, month, day);
  };

/** Each returns a text as a spreadsheet saves it: in America, in Britain or France, and in Germany. */
export const SAVINGS = [
  saving((year, month, day) => `${Number(month)}/${Number(day)}/${year}`),
  saving((year, month, day) => `${day}/${month}/${year}`),
  saving((year, month, day) => `${day}.${month}.${year}`),
];

/** Whether one of `SAVINGS` may have made this value from another text. */
export const mayBeSavedCode = (value: unknown): boolean =>
  typeof value === 'string' && (NUMBER.test(value) || LOCAL_DATE.test(value));
