/** Reads the lines that a user types. A background job must not read its terminal, because the system would stop the job. */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { orElse } from '../../base/or-else.js';
import type { TimerHandle } from '../../platform/ports/scheduler.js';
import type { Surroundings } from '../cli/surroundings.js';

/** A shell sends no signal when it brings a running job to the foreground. */
const LOOK_AGAIN_MS = 500;

export function followTypedLines(
  { stdin, scheduler }: Pick<Surroundings, 'stdin' | 'scheduler'>,
  onLine: (line: string) => void,
): void {
  const lines = createInterface({ input: stdin }).on('line', onLine);
  if (stdin.isTTY !== true || process.platform === 'win32') return;
  let timer: TimerHandle | undefined;
  const review = (): void => {
    timer?.cancel();
    if (!isBackgroundJob()) return void lines.resume();
    lines.pause();
    timer = scheduler.after(LOOK_AGAIN_MS, review);
  };
  // Node reads its input before it handles SIGCONT. So reading must end at Ctrl-Z, or `bg` could stop the job again.
  const suspend = (): void => {
    timer?.cancel();
    lines.pause();
    // The pause takes effect after this turn. A SIGCONT that has already arrived cancels the timer.
    timer = scheduler.after(0, () => {
      process.off('SIGTSTP', suspend);
      process.kill(process.pid, 'SIGTSTP');
      // Without a shell's job control, the system ignores the signal, and no SIGCONT follows.
      review();
    });
  };
  const proceed = (): void => {
    process.off('SIGTSTP', suspend).on('SIGTSTP', suspend);
    review();
  };
  process.on('SIGCONT', proceed);
  lines.on('close', () => {
    timer?.cancel();
    process.off('SIGCONT', proceed).off('SIGTSTP', suspend);
  });
  proceed();
}

/** Whether another process group has this process's terminal. False if that is unknown. */
function isBackgroundJob(): boolean {
  const [own, foreground = 0] = orElse(processGroups, []).map(Number);
  return foreground > 0 && foreground !== own;
}

function processGroups(): (string | undefined)[] {
  if (process.platform !== 'linux') {
    const words = ['-o', 'pgid=', '-o', 'tpgid=', '-p', String(process.pid)];
    return execFileSync('ps', words, { encoding: 'utf8' }).trim().split(/\s+/);
  }
  // The fields after the program's name, which may contain any character.
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const [, , own, , , foreground] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return [own, foreground];
}
