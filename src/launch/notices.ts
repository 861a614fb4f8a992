/** Lines for the person at the terminal: on stderr, or in the client's log while it has the screen. */

import { basename } from 'node:path';
import { printable } from '../client/printable.js';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';
import type { Surroundings, Terminal } from './surroundings.js';

/** Who hears nothing for longer thinks that nothing goes on. */
const SILENCE_MS = 1800;

export class Notices {
  readonly #stderr: Surroundings['stderr'];
  #terminal: Terminal | null = null;
  #onSaid: () => void = () => {};

  constructor(stderr: Surroundings['stderr']) {
    this.#stderr = stderr;
  }

  readonly say = (line: string): void => {
    this.#onSaid();
    if (this.#terminal !== null) this.#terminal.notice(line);
    else this.#stderr.write(`${printable(line)}\n`);
  };

  /** Says what goes on whenever nothing was said for almost two seconds, until the answer is called. */
  breakSilence(scheduler: Scheduler, whatGoesOn: () => string): () => void {
    let timer: TimerHandle | null = null;
    this.#onSaid = () => {
      timer?.cancel();
      timer = scheduler.after(SILENCE_MS, () => this.say(whatGoesOn()));
    };
    this.#onSaid();
    return () => {
      timer?.cancel();
      this.#onSaid = () => {};
    };
  }

  /** From now on in this terminal; null = on stderr again. */
  showIn(terminal: Terminal | null): void {
    this.#terminal = terminal;
  }
}

const BAR_WIDTH = 30;
/** Per cent between two lines where nothing can move. */
const LINE_STEP = 25;

/** Shows how far `action` is; a bar that was left unfinished has its line for itself. */
export async function showingProgress<Result>(
  what: string,
  stderr: Surroundings['stderr'],
  action: (onProgress: (done: number) => void) => Promise<Result>,
): Promise<Result> {
  const show = progressShower(what, stderr);
  let last = 1;
  try {
    return await action((done) => {
      last = done;
      show(done);
    });
  } finally {
    if (stderr.isTTY === true && last < 1) stderr.write('\n');
  }
}

/** Takes how much is done, 0 to 1, in rising order. `what` is a path; its last part is shown. */
export function progressShower(
  what: string,
  stderr: Surroundings['stderr'],
): (done: number) => void {
  const name = printable(basename(what));
  const step = stderr.isTTY === true ? 1 : LINE_STEP;
  let shown = -1;
  return (done) => {
    const percent = Math.floor((done * 100) / step) * step;
    if (percent <= shown) return;
    shown = percent;
    if (stderr.isTTY !== true) {
      stderr.write(`importing ${name}: ${percent} %\n`);
      return;
    }
    const filled = '#'.repeat(Math.round((percent * BAR_WIDTH) / 100)).padEnd(BAR_WIDTH);
    const end = percent === 100 ? '\n' : '';
    stderr.write(`\rimporting ${name} [${filled}] ${String(percent).padStart(3)} %${end}`);
  };
}
