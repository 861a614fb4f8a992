/**
 * Prints notices and progress for the user: to stderr, or to the client's log while the client has the
 * screen.
 */

import { basename } from 'node:path';
import { printable } from '../../base/text/printable.js';
import type { Scheduler, TimerHandle } from '../../platform/ports/scheduler.js';
import type { Surroundings, Terminal } from './surroundings.js';

/** After a longer silence a user suspects a hang. */
const SILENCE_MS = 1800;

const WARNING = /^(?:\S+: )?warning: /;

export class Notices {
  readonly #stderr: Surroundings['stderr'];
  #terminal: Terminal | null = null;
  /** The client's screen covers the warnings of the start, so its log repeats them. */
  readonly #warnings = new Set<string>();
  #onSaid: () => void = () => {};

  constructor(stderr: Surroundings['stderr']) {
    this.#stderr = stderr;
  }

  readonly say = (line: string): void => {
    this.#onSaid();
    if (WARNING.test(line)) this.#warnings.add(line);
    if (this.#terminal !== null) this.#terminal.notice(line);
    else this.#stderr.write(`${printable(line)}\n`);
  };

  /** Prints the current activity after each silence, until the returned function is called. */
  breakSilence(scheduler: Scheduler, activity: () => string): () => void {
    let timer: TimerHandle | null = null;
    this.#onSaid = () => {
      timer?.cancel();
      timer = scheduler.after(SILENCE_MS, () => this.say(activity()));
    };
    this.#onSaid();
    return () => {
      timer?.cancel();
      this.#onSaid = () => {};
    };
  }

  /** Redirects notices to the terminal, or back to stderr if null. */
  showIn(terminal: Terminal | null): void {
    this.#terminal = terminal;
    for (const warning of this.#warnings) terminal?.notice(warning);
  }
}

const BAR_WIDTH = 30;
/** Percent between two progress lines if stderr is not a terminal. */
const LINE_STEP = 25;

/** Runs `action` with a progress display. Ends the line of an unfinished bar. */
export async function showingProgress<Result>(
  what: string,
  stderr: Surroundings['stderr'],
  action: (onProgress: (done: number) => void) => Promise<Result>,
  verb?: string,
): Promise<Result> {
  const show = progressShower(what, stderr, verb);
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

/** Returns a function that displays the progress of an import, from 0 to 1. `what` is the imported path. */
export function progressShower(
  what: string,
  stderr: Surroundings['stderr'],
  verb = 'importing',
): (done: number) => void {
  const name = printable(basename(what));
  const step = stderr.isTTY === true ? 1 : LINE_STEP;
  let shown = -1;
  return (done) => {
    const percent = Math.floor((done * 100) / step) * step;
    if (percent <= shown) return;
    shown = percent;
    if (stderr.isTTY !== true) {
      stderr.write(`${verb} ${name}: ${percent} %\n`);
      return;
    }
    const filled = '#'.repeat(Math.round((percent * BAR_WIDTH) / 100)).padEnd(BAR_WIDTH);
    const end = percent === 100 ? '\n' : '';
    stderr.write(`\r${verb} ${name} [${filled}] ${String(percent).padStart(3)} %${end}`);
  };
}
