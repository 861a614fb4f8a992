/**
 * Decodes terminal input, and separates pasted text from keys. Most terminals mark a paste (bracketed paste).
 * In other terminals, a burst counts as a paste if no person could have typed it. The caller keeps the time,
 * and calls `pause` after `patienceMs` without input.
 */

import { StringDecoder } from 'node:string_decoder';
import { LIMITS } from '../../base/limits.js';

export type Input =
  | { readonly kind: 'keys'; readonly text: string }
  | {
      readonly kind: 'paste';
      /** Empty if the paste is too long for a request. */
      readonly text: string;
      readonly length: number;
    };

const PASTE_START = '\u001b[200~';
const PASTE_END = '\u001b[201~';

/** Mouse and focus reports, which an earlier program may have left switched on. */
const REPORTS = /\u001b\[(?:<[0-9;]*[Mm]|[IO])/g;

/** A burst of this many characters was not typed. */
const BURST_LENGTH = 16;

/** The longest gap within a burst. */
const BURST_MS = 30;

/** Ends a paste whose end mark never arrives. Otherwise no key would work again. */
const UNENDED_MS = 3000;

/** Requires text after the line break, because a final line break may be the Enter key. */
const SEVERAL_LINES = /[^\r\n][\r\n]+[^\r\n]/;

export class InputReader {
  readonly #takesText: () => boolean;
  #state: 'keys' | 'burst' | 'paste' = 'keys';
  /** The paste or burst so far; dropped once it is longer than any request can carry. */
  #text = '';
  #length = 0;
  /** The end of the last piece, where a mark may have begun. */
  #held = '';

  /** `takesText` reports whether a text field has the focus. */
  constructor(takesText: () => boolean) {
    this.#takesText = takesText;
  }

  /** The time to wait before calling `pause`, or null if no input is buffered. */
  get patienceMs(): number | null {
    if (this.#state === 'paste') return UNENDED_MS;
    return this.#state === 'burst' || this.#held !== '' ? BURST_MS : null;
  }

  /** Reads one chunk of terminal input. */
  read(piece: string): Input[] {
    const inputs: Input[] = [];
    let rest = this.#held + piece;
    this.#held = '';
    while (rest !== '') {
      const mark = this.#state === 'paste' ? PASTE_END : PASTE_START;
      const at = rest.indexOf(mark);
      const end =
        at < 0 ? rest.length - partialMarkLength(mark, rest, this.#state === 'paste' ? 1 : 2) : at;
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

  /** Flushes the buffered input. */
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

  /** Ends the current paste or burst, and classifies it. */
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

/** Whether a burst is too long to be typed. A held key repeats, so one repeated character does not count. */
const isLong = (text: string): boolean => text.length >= BURST_LENGTH && !/^(.)\1*$/su.test(text);

/** Text that ends in a line break may be the first of several lines. */
const mayBePasted = (text: string): boolean => /[^\r\n][\r\n]/.test(text) || isLong(text);

/** Returns the length of a partial mark at the end of `text`, or 0 if it is shorter than `least`. */
function partialMarkLength(mark: string, text: string, least: number): number {
  for (let length = mark.length - 1; length >= least; length--) {
    if (text.endsWith(mark.slice(0, length))) return length;
  }
  return 0;
}

const REPLACEMENT = '\uFFFD';

/** The UTF-8 bytes of U+FFFD, read as Latin-1. */
const REPLACEMENT_BYTES = '\xef\xbf\xbd';

const PARTIAL_REPLACEMENT = /\xef\xbf?$/;

export class Utf8Keys {
  readonly #decoder = new StringDecoder('utf8');
  /** The first bytes of an incomplete U+FFFD. */
  #begun = '';

  /**
   * Returns null for invalid UTF-8. The caller drops the whole chunk, so that an Enter in it cannot submit
   * damaged text.
   */
  read(bytes: Buffer): string | null {
    const text = this.#decoder.write(bytes);
    const raw = this.#begun + bytes.toString('latin1');
    this.#begun = PARTIAL_REPLACEMENT.exec(raw)?.[0] ?? '';
    return countIn(text, REPLACEMENT) > countIn(raw, REPLACEMENT_BYTES) ? null : text;
  }
}

const countIn = (text: string, part: string): number => text.split(part).length - 1;
