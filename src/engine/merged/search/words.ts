/**
 * Splits text into folded words (rule A52). Each runtime has another version of Unicode, so this file lists its own ranges.
 * It asks the runtime only about ranges whose decompositions and lower cases have stood since Unicode 10.
 */

/** Stored indexes have the words of this version. Raise it if any text gets other words or terms. */
export const WORDS_VERSION = 1;

const anyOf = (...ranges: string[]): RegExp => new RegExp(`[${ranges.join('')}]`, 'u');

/** Letters with a case or an accent, and other forms of letters and digits. */
const DECOMPOSED = anyOf(
  String.raw`\xaa\xb2\xb3\xb5\xb9\xba\xc0-\u02b8\u1e00-\u1eff\u2c60-\u2c7f\ua722-\ua7ad`, // Latin
  String.raw`\u0370-\u0377\u037b-\u037d\u037f\u0386-\u038a\u038c\u038e-\u03a1\u03a3-\u03ff\u1f00-\u1ffc`, // Greek
  String.raw`\u0400-\u052f\ua640-\ua69d\u0531-\u0556\u0587\u10a0-\u10c5`, // Cyrillic, Armenian, old Georgian
  String.raw`\u0622-\u06d3\u0929-\u0ddf\u0e33\u0eb3\u1026`, // Arabic, South and Southeast Asia
  String.raw`\u2070-\u209c\u2102-\u2121\u2124-\u2149\u2160-\u217f\u2460-\u2473\u24b6-\u24ea`, // indices, numerals
  String.raw`\u2f00-\u2fd5\u3041-\u30ff\u3131-\u318e\uac00-\ud7a3\uf900-\ufad9`, // East Asia
  String.raw`\ufb00-\ufdfb\ufe70-\ufefc\uff01-\uffdc\u{1d400}-\u{1d7ff}`, // ligatures, widths, styles
);

/** Accents, optional vowels, and invisible characters. */
const DROPPED = anyOf(
  String.raw`\u0300-\u036f\u0483-\u0489\u1ab0-\u1aff\u1dc0-\u1dff\u20d0-\u20ff\u3099\u309a\ufe00-\ufe0f\ufe20-\ufe2f`,
  String.raw`\u0591-\u05bd\u05bf\u05c1\u05c2\u05c4\u05c5\u05c7\u0610-\u061a\u061c\u0640\u064b-\u065f\u0670\u06d6-\u06ed`,
  String.raw`\xad\u02bb\u200c-\u200f\u202a-\u202e\u2060-\u206f\ufeff\u{1f3fb}-\u{1f3ff}\u{e0000}-\u{e01ef}`,
);

/** Spaces, punctuation and signs beyond ASCII. */
const SEPARATOR = anyOf(
  String.raw`\x80-\xbf\xd7\xf7\u02b9-\u02ff\u037e\u0384\u0385\u055a-\u055f\u0589\u058a\u05be\u05c0\u05c3\u05f3\u05f4`,
  String.raw`\u060c\u061b\u061f\u066a-\u066d\u06d4\u0964\u0965\u0e3f\u0f0b-\u0f14\u104a\u104b\u1360-\u1368\u1680\u17d4-\u17db`,
  String.raw`\u2000-\u25ff\u27c0-\u2bff\u2e00-\u2e7f\u3000-\u3004\u3008-\u3020\u3030\u30a0\u30fb\ufe10-\ufe6f\uffe0-\uffff`,
  String.raw`\ud800-\udfff`,
);

/** Chinese, Japanese, Thai, Lao, Burmese, Khmer and emoji have no spaces, so a word may begin anywhere. */
const UNSPACED = [
  String.raw`\u3005-\u3007\u3040-\u312f\u31f0-\u31ff\u3400-\u9fff\uf900-\ufaff\u{20000}-\u{3ffff}`,
  String.raw`\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u2600-\u27bf\u{1f000}-\u{1faff}`,
].join('');

/** In folded text, matches a letter or digit of any other script. */
export const SPACED = String.raw`[^\0-/:-\x60{-\x7f${UNSPACED}]`;

/** The plain spellings of letters that Unicode does not decompose. */
const PLAIN = new Map(
  'ß:ss æ:ae œ:oe þ:th ð:d đ:d ɖ:d ɗ:d ø:o ɔ:o ł:l ħ:h ı:i ŧ:t ŋ:n ə:e ǝ:e ɛ:e ƒ:f ɓ:b ƙ:k ς:σ'
    .split(' ')
    .map((pair) => pair.split(':') as [string, string]),
);

const BEYOND_ASCII = /[^\0-\x7f]/;
const FOLDABLE = /[A-Z]|[^\0-\x7f]/gu;
const WORD = new RegExp(`${SPACED}+|[${UNSPACED}]+`, 'gu');
const HAS_UNSPACED = anyOf(UNSPACED);

/** The characters of a term. Longer words are rare enough by their beginnings. */
const SPACED_TERM_LENGTH = 16;
const UNSPACED_TERM_LENGTH = 3;

const CHARACTERS_KEPT = 20_000;
const foldedCharacters = new Map<string, string>();

function plainOf(character: string): string {
  if (DROPPED.test(character)) return '';
  return SEPARATOR.test(character) ? ' ' : (PLAIN.get(character) ?? character);
}

function withoutCase(character: string): string {
  if (character <= 'Z') return character.toLowerCase();
  // Georgian has got its capitals in Unicode 11.
  if (character >= '\u1c90' && character <= '\u1cbf')
    return String.fromCharCode(character.charCodeAt(0) - 0x1c90 + 0x10d0);
  return DECOMPOSED.test(character) ? character.normalize('NFKD').toLowerCase() : character;
}

function foldCharacter(character: string): string {
  const known = foldedCharacters.get(character);
  if (known !== undefined) return known;
  const folded = Array.from(withoutCase(character), plainOf).join('');
  if (foldedCharacters.size >= CHARACTERS_KEPT) foldedCharacters.clear();
  foldedCharacters.set(character, folded);
  return folded;
}

/** Returns a text without case and accents. */
export const fold = (text: string): string =>
  BEYOND_ASCII.test(text) ? text.replace(FOLDABLE, foldCharacter) : text.toLowerCase();

/** Returns the distinct folded words. A run of characters of a script without spaces counts as one word. */
export const foldedWordsOf = (text: string): string[] => [...new Set(fold(text).match(WORD))];

export const isUnspaced = (word: string): boolean => HAS_UNSPACED.test(word);

/** Returns what the index stores for a word. If a typed word matches it, each of that word's terms begins one of these. */
export function termsOf(word: string): string[] {
  if (!isUnspaced(word)) return [Array.from(word).slice(0, SPACED_TERM_LENGTH).join('')];
  const characters = Array.from(word);
  return characters.map((_, at) => characters.slice(at, at + UNSPACED_TERM_LENGTH).join(''));
}
