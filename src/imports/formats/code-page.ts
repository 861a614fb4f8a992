/**
 * Guesses the code page of text that is not UTF-8. Accepts windows-1252 only if no other common page yields
 * different words.
 */

/** Excel in Western Europe and America saves "CSV" in this code page. */
export const WESTERN = 'windows-1252';

/** In messages. */
const READINGS_SHOWN = 3;
const WORD_SHOWN = 20;

const OTHERS = [
  ...['windows-1250', 'windows-1251', 'windows-1253', 'windows-1254', 'macintosh'],
  ...['shift_jis', 'gbk', 'big5', 'euc-kr'],
];

/** Signs beside words, where Western texts have them: don’t, 1995–2007, ¿Qué?, «Oui», Alien³. */
const SIGNS = /(?<=\p{L})’|(?<!\p{L})[–—](?!\p{L})|[¡¿«](?=\p{L})|(?<=[\p{L}!?.])»|[½²³°·]/gu;
const WORDS_WITH_ACCENTS = /[A-Za-z\u0080-\uffff]*[\u0080-\uffff][A-Za-z\u0080-\uffff]*/g;

const CONSONANT = '[bcčdďfghjkmnňpqrsštťvwxzž]';
const IMPOSSIBLE = [
  /\p{Ll}\p{Lu}/u,
  // In Greek a letter for the end of words; a sign for money; letters half as wide.
  /ς.|ƒ|[\uff61-\uff9f]/u,
  // Slovak has ŕ and ĺ between consonants only, Polish no ń before a vowel.
  new RegExp(`(?<!${CONSONANT})[ŕĺ]|[ŕĺ](?!${CONSONANT})|ń[aeiouy]`, 'iu'),
  // Turkish has ı only where the vowel before it is a or ı.
  /[eiouöü][^aeiouöüı]*ı/iu,
];
const POSSIBLE = [
  /^(?!.*[\u0080-\uffff]{3})\p{Script=Latin}+$/u,
  /^\p{Script=Cyrillic}+$/u,
  /^\p{Script=Greek}+$/u,
  /^[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}ー]+$/u,
  /^\p{Script=Hangul}+$/u,
];

const isWord = (word: string): boolean =>
  POSSIBLE.some((form) => form.test(word)) && !IMPOSSIBLE.some((form) => form.test(word));

export const accentedWords = (text: string): readonly string[] =>
  text.replace(SIGNS, ' ').match(WORDS_WITH_ACCENTS) ?? [];

/** Signs that windows-1252 has in place of control characters of Latin-1. Node 20 decodes both as Latin-1. */
const WESTERN_SIGNS = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ';

export const readWestern = (bytes: Uint8Array): string =>
  Buffer.from(bytes)
    .toString('latin1')
    .replace(/[\x80-\x9f]/g, (sign) => WESTERN_SIGNS[sign.charCodeAt(0) - 0x80] ?? sign);

const readIn = (page: string, bytes: Uint8Array): string =>
  page === WESTERN ? readWestern(bytes) : new TextDecoder(page).decode(bytes);

/** Whether text consists of words, as it does when it was read in the right page. */
export const isText = (text: string): boolean => accentedWords(text).every(isWord);

/** The different texts that bytes may be, each with the first page that reads it so. */
function readingsOf(bytes: Uint8Array): ReadonlyMap<string, string> {
  const readings = new Map<string, string>();
  for (const page of [WESTERN, ...OTHERS]) {
    const text = readIn(page, bytes);
    if (!readings.has(text) && isText(text)) readings.set(text, page);
  }
  return readings;
}

/** Whether windows-1252 makes words of the bytes, and no other page makes others. */
export function isWestern(bytes: Uint8Array): boolean {
  const readings = readingsOf(bytes);
  return readings.size === 1 && readings.get(readWestern(bytes)) === WESTERN;
}

/** The readings of a line, for a message: `"Père" (windows-1252) or "Pčre" (windows-1250)`. */
export function describeReadings(line: Uint8Array): string {
  return [...readingsOf(line)]
    .slice(0, READINGS_SHOWN)
    .map(([text, page]) => `"${accentedWords(text)[0]?.slice(0, WORD_SHOWN)}" (${page})`)
    .join(' or ');
}
