/**
 * The terminal itself: the one file that reads and writes it. blessed draws what changed and decodes keys;
 * pasted text is taken out before. What is switched on here is switched off when it closes, and at the
 * latest when the process exits.
 */

import { PassThrough } from 'node:stream';
import blessed from 'blessed';
import { type Input, InputReader, Utf8Keys } from './input.js';
import type { Key } from './keymap.js';
import type { Size } from './state.js';

export interface TtyInit {
  /** Whether characters are typed into something now. */
  readonly takesText: () => boolean;
  readonly onKey: (key: Key) => void;
  readonly onPaste: (paste: Extract<Input, { kind: 'paste' }>) => void;
  /** The terminal sent what is no UTF-8. */
  readonly onUnreadable: () => void;
  readonly onResize: () => void;
  /** The terminal was closed. */
  readonly onGone: () => void;
}

const MARK_PASTES = '\u001b[?2004h';
/** The screen is wiped as well: some terminals have only one. */
const UNMARK_PASTES = '\u001b[?2004l\u001b[0m\u001b[2J\u001b[H';

/**
 * All terminals of today know the sequences of this one, which blessed brings along. What a system says of
 * its terminals it cannot always read: it prints code, or turns grey into black where it counts 8 colours.
 */
const TERMINAL = 'xterm-256color';
(blessed as unknown as { Tput: { ipaths: string[] } }).Tput.ipaths = [];

export class Tty {
  readonly #init: TtyInit;
  readonly #reader: InputReader;
  /** What is left for blessed to read: keys. */
  readonly #keys = new PassThrough();
  /** UTF-8 terminals are the only ones left, whatever LANG says. */
  readonly #screen = blessed.screen({
    input: this.#keys,
    terminal: TERMINAL,
    fullUnicode: true,
    forceUnicode: true,
  });
  readonly #canvas = blessed.box({ parent: this.#screen, width: '100%', height: '100%' });
  readonly #stopListening: () => void;
  #stopWaiting: () => void = () => {};
  #isOpen = true;

  constructor(init: TtyInit) {
    this.#init = init;
    this.#reader = new InputReader(init.takesText);
    // Borders as UTF-8 like all other text: some terminals (PuTTY) do not know the older way with it.
    (this.#screen as unknown as { tput: { brokenACS: boolean } }).tput.brokenACS = true;
    // Lines have the screen's width: where blessed wraps them as well, it breaks those that end in colours.
    (this.#canvas as unknown as { wrap: boolean }).wrap = false;
    this.#screen.on('keypress', (character: string | undefined, key: { readonly full: string }) => {
      // blessed tells the key Enter twice, as `enter` and as `return`.
      if (!this.#isOpen || key.full === 'return') return;
      const name = key.full === 'linefeed' ? 'enter' : key.full;
      init.onKey({ name, character: character ?? '' });
    });
    this.#screen.on('resize', init.onResize);
    const { stdin, stdout } = process;
    const utf8 = new Utf8Keys();
    const read = (bytes: Buffer): void => {
      const text = utf8.read(bytes);
      if (text === null) init.onUnreadable();
      else this.#read(text);
    };
    const close = (): void => this.close();
    stdin.on('data', read);
    process.on('exit', close);
    this.#stopListening = () => {
      stdin.off('data', read);
      process.off('exit', close);
    };
    // These stay for good: a terminal that is gone may fail once more when it is given back.
    for (const stream of [stdin, stdout]) stream.on('error', init.onGone);
    stdin.on('end', init.onGone);
    this.#takeOver();
  }

  get size(): Size {
    const { cols, rows } = this.#screen.program;
    return { columns: cols, rows };
  }

  /** Shows these lines, each as wide as the screen, with colours as escapes. */
  draw(lines: readonly string[]): void {
    if (!this.#isOpen) return;
    this.#canvas.setContent(lines.join('\n'));
    this.#screen.render();
  }

  /** The next `draw` draws everything: somebody else has had the terminal. */
  forget(): void {
    if (!this.#isOpen) return;
    this.#takeOver();
    this.#screen.realloc();
  }

  /** Gives the terminal back; does nothing the second time. */
  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#stopWaiting();
    this.#stopListening();
    process.stdout.write(UNMARK_PASTES);
    this.#screen.destroy();
    process.stdin.setRawMode(false);
    process.stdin.pause();
  }

  /** Whoever had the terminal may have left it in another mode. */
  #takeOver(): void {
    process.stdin.setRawMode(false);
    process.stdin.setRawMode(true);
    process.stdout.write(MARK_PASTES);
  }

  #read(piece: string): void {
    this.#take(this.#reader.read(piece));
    this.#stopWaiting();
    const { patienceMs } = this.#reader;
    if (patienceMs === null) return;
    this.#stopWaiting = waitForPause(patienceMs, () => this.#take(this.#reader.pause()));
  }

  #take(inputs: readonly Input[]): void {
    for (const input of inputs) {
      if (!this.#isOpen) return;
      // At once, so that keys and pasted text keep their order.
      if (input.kind === 'keys') this.#keys.emit('data', input.text);
      else this.#init.onPaste(input);
    }
  }
}

/** Calls when nothing came for so long. What came while this process was busy is read first, and stops it. */
function waitForPause(ms: number, onPause: () => void): () => void {
  let immediate: NodeJS.Immediate | undefined;
  const timer = setTimeout(() => {
    immediate = setImmediate(onPause);
  }, ms);
  return () => {
    clearTimeout(timer);
    clearImmediate(immediate);
  };
}
