/**
 * Tells pasted text from keys. Terminals that can mark it are asked to (bracketed paste); from others a
 * burst is a paste when it could not have been typed. Knows no clock: whoever reads the terminal calls
 * `pause` when nothing came for `patienceMs`, and what had to wait for that is told then.
 */

import { StringDecoder } from 'node:string_decoder';
import { LIMITS } from '../../base/limits.js';

export type Input =
  | { readonly kind: 'keys'; readonly text: string }
  | {
      readonly kind: 'paste';
      /** Empty when it was too long for any request: only its length is known. */
      readonly text: string;
      readonly length: number;
    };

const PASTE_START = '\u001b[200~';
const PASTE_END = '\u001b[201~';

/** Mouse and focus, which an earlier program may have left switched on. */
const REPORTS = /\u001b\[(?:<[0-9;]*[Mm]|[IO])/g;

/** So many characters in one burst are no keys that somebody pressed. */
const BURST_LENGTH = 16;

/** Pieces of one burst follow each other faster than this; nobody types as fast. */
const BURST_MS = 30;

/** A marked paste whose end never comes is over after this pause: else no key would work again. */
const UNENDED_MS = 3000;

/** Text, line breaks, and text again: a last line break alone may be the key Enter. */
const SEVERAL_LINES = /[^\r\n][\r\n]+[^\r\n]/;

export class InputReader {
  readonly #takesText: () => boolean;
  #state: 'keys' | 'burst' | 'paste' = 'keys';
  /** The paste or burst so far; dropped once it is longer than any request can carry. */
  #text = '';
  #length = 0;
  /** The end of the last piece, where a mark may have begun. */
  #held = '';

  /** `takesText`: whether characters are typed into something now, and are no commands. */
  constructor(takesText: () => boolean) {
    this.#takesText = takesText;
  }

  /** How long to wait for more before `pause` is called; null: nothing waits. */
  get patienceMs(): number | null {
    if (this.#state === 'paste') return UNENDED_MS;
    return this.#state === 'burst' || this.#held !== '' ? BURST_MS : null;
  }

  /** Takes what the terminal sent at once. */
  read(piece: string): Input[] {
    const inputs: Input[] = [];
    let rest = this.#held + piece;
    this.#held = '';
    while (rest !== '') {
      const mark = this.#state === 'paste' ? PASTE_END : PASTE_START;
      const at = rest.indexOf(mark);
      const end = at < 0 ? rest.length - beginOf(mark, rest, this.#state === 'paste' ? 1 : 2) : at;
      const before = rest.slice(0, end);
      if (this.#state === 'paste') this.#keep(before);
      else if (before !== '') inputs.push(...this.#unmarked(before));
      if (at < 0) {
        this.#held = rest.slice(end);
        break;
      }
      inputs.push(...this.#finish());
      this.#state = mark === PASTE_START ? 'paste' : 'keys';
      rest = rest.slice(at + mark.length);
    }
    return inputs;
  }

  /** Nothing came for `patienceMs`. */
  pause(): Input[] {
    const held = this.#held;
    this.#held = '';
    if (this.#state !== 'keys') {
      this.#keep(held);
      return this.#finish();
    }
    return held === '' ? [] : [{ kind: 'keys', text: held }];
  }

  #unmarked(text: string): Input[] {
    const keys = text.replace(REPORTS, '');
    if (this.#state === 'keys' && (keys.includes('\u001b') || !mayBePasted(keys))) {
      return keys === '' ? [] : [{ kind: 'keys', text: keys }];
    }
    this.#state = 'burst';
    this.#keep(keys);
    return [];
  }

  #keep(text: string): void {
    this.#length += text.length;
    this.#text = this.#length > LIMITS.argumentBytes ? '' : this.#text + text;
  }

  /** What the paste or burst that is over comes to. */
  #finish(): Input[] {
    const [state, text, length] = [this.#state, this.#text, this.#length];
    this.#state = 'keys';
    this.#text = '';
    this.#length = 0;
    if (state === 'keys' || length === 0) return [];
    const isPaste =
      state === 'paste' ||
      length !== text.length ||
      SEVERAL_LINES.test(text) ||
      (isLong(text) && !this.#takesText());
    return [isPaste ? { kind: 'paste', text, length } : { kind: 'keys', text }];
  }
}

/** More than somebody can type at once; a key held down repeats itself. */
const isLong = (text: string): boolean => text.length >= BURST_LENGTH && !/^(.)\1*$/su.test(text);

/** With a line break at its end it may be the first line of several. */
const mayBePasted = (text: string): boolean => /[^\r\n][\r\n]/.test(text) || isLong(text);

/** How many characters at the end of a text may be the beginning of a mark, `least` or none. */
function beginOf(mark: string, text: string, least: number): number {
  for (let length = mark.length - 1; length >= least; length--) {
    if (text.endsWith(mark.slice(0, length))) return length;
  }
  return 0;
}

const REPLACEMENT = '\uFFFD';

/** The same as bytes, one a character. */
const TYPED = '\xef\xbf\xbd';

const BEGIN_OF_TYPED = /\xef\xbf?$/;

export class Utf8Keys {
  readonly #decoder = new StringDecoder('utf8');
  /** The begin of a U+FFFD whose end is still to come. */
  #begun = '';

  /** Null when something came that is no UTF-8; a U+FFFD that was typed is. */
  read(bytes: Buffer): string | null {
    const text = this.#decoder.write(bytes);
    const raw = this.#begun + bytes.toString('latin1');
    this.#begun = BEGIN_OF_TYPED.exec(raw)?.[0] ?? '';
    return countIn(text, REPLACEMENT) > countIn(raw, TYPED) ? null : text;
  }
}

const countIn = (text: string, part: string): number => text.split(part).length - 1;
