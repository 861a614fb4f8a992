/** Decides whether a row has the typed words, and how well it matches. Only the row's own texts count (rule A52). */

import { fold, foldedWordsOf, isUnspaced, SPACED } from './words.js';

interface TypedWord {
  readonly word: string;
  /** Both are null in a script without spaces, where any part counts as a whole word. */
  readonly asPrefix: RegExp | null;
  readonly asWhole: RegExp | null;
}

/** A folded word has no character with a meaning in a pattern. */
function typedWordOf(word: string): TypedWord {
  if (isUnspaced(word)) return { word, asPrefix: null, asWhole: null };
  const start = `${word}(?<!${SPACED}${word})`;
  return {
    word,
    asPrefix: new RegExp(start, 'u'),
    asWhole: new RegExp(`${start}(?!${SPACED})`, 'u'),
  };
}

export class Ranking {
  readonly #words: readonly TypedWord[];

  constructor(typed: string) {
    this.#words = foldedWordsOf(typed).map(typedWordOf);
  }

  /** Returns null unless the texts have all words. Each word adds 2 for each column before its first, and 1 if it is only a prefix there. */
  rankOf(texts: readonly string[]): number | null {
    if (this.#words.length === 0) return null;
    const folded = texts.map(fold);
    let rank = 0;
    for (const { word, asPrefix, asWhole } of this.#words) {
      const at = folded.findIndex((text) => text.includes(word) && asPrefix?.test(text) !== false);
      if (at < 0) return null;
      rank += 2 * at + (asWhole?.test(folded[at] as string) === false ? 1 : 0);
    }
    return rank;
  }
}
