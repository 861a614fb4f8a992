/**
 * Reads and writes the terminal. blessed draws the changes and decodes keys, after pasted text is removed from
 * the input. Closing restores the terminal's modes, at the latest when the process exits.
 */

import { PassThrough } from 'node:stream';
import blessed from 'blessed';
import { type Input, InputReader, Utf8Keys } from './input.js';
import type { Key } from './keymap.js';
import type { Size } from './state.js';

export interface TtyInit {
  /** Whether a text field has the focus. */
  readonly takesText: () => boolean;
  readonly onKey: (key: Key) => void;
  readonly onPaste: (paste: Extract<Input, { kind: 'paste' }>) => void;
  /** The terminal sent invalid UTF-8. */
  readonly onUnreadable: () => void;
  readonly onResize: () => void;
  /** The terminal was closed. */
  readonly onGone: () => void;
}

const MARK_PASTES = '\u001b[?2004h';
/** Also clears the screen, because some terminals have no alternate screen. */
const UNMARK_PASTES = '\u001b[?2004l\u001b[0m\u001b[2J\u001b[H';

/**
 * Current terminals understand this terminfo entry, which ships with blessed. blessed misreads some system
 * entries: it prints code, or draws grey as black.
 */
const TERMINAL = 'xterm-256color';
(blessed as unknown as { Tput: { ipaths: string[] } }).Tput.ipaths = [];

/** This listener outlasts the client, because restoring a closed terminal may fail again. */
const ignore = (): void => {};

export class Tty {
  readonly #init: TtyInit;
  readonly #reader: InputReader;
  /** The input for blessed, without pasted text. */
  readonly #keys = new PassThrough();
  /** Assumes UTF-8, whatever LANG says. */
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
    // Draw borders in UTF-8, because PuTTY ignores the alternate character set in UTF-8 mode.
    (this.#screen as unknown as { tput: { brokenACS: boolean } }).tput.brokenACS = true;
    // Lines already fit the screen, and blessed's wrapping breaks lines that end in a colour.
    (this.#canvas as unknown as { wrap: boolean }).wrap = false;
    this.#screen.on('keypress', (character: string | undefined, key: { readonly full: string }) => {
      // blessed reports Enter twice, as `enter` and as `return`.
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
    // An earlier client of this process has paused the input.
    stdin.on('data', read).on('end', init.onGone).resume();
    process.on('exit', close);
    for (const stream of [stdin, stdout])
      stream.off('error', ignore).on('error', ignore).on('error', init.onGone);
    this.#stopListening = () => {
      stdin.off('data', read).off('end', init.onGone);
      process.off('exit', close);
      for (const stream of [stdin, stdout]) stream.off('error', init.onGone);
    };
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

  /** Makes the next `draw` repaint everything, after another program used the terminal. */
  invalidate(): void {
    if (!this.#isOpen) return;
    this.#takeOver();
    this.#screen.realloc();
  }

  /** Restores the terminal. A second call does nothing. */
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

  /** Sets the terminal's modes, which another program may have changed. */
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
      // Emit synchronously, so that keys and pasted text keep their order.
      if (input.kind === 'keys') this.#keys.emit('data', input.text);
      else this.#init.onPaste(input);
    }
  }
}

/**
 * Calls `onPause` after `ms`. Input that arrived while the process was busy is read first, and can cancel the
 * call.
 */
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
