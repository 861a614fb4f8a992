/** Protects what service code shares with the rest of the process. A stop skips the `finally` blocks of Node.js too. */

import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';
import {
  intercepted,
  type Method,
  replaceMember,
  sharedChange,
  type Undo,
  undoAll,
} from '../environment/replace-global.js';
import { shielded } from '../environment/signals.js';

const TIMER_FUNCTIONS = ['Timeout', 'Interval', 'Immediate'].flatMap((kind) => [
  `set${kind}`,
  `clear${kind}`,
]);

/**
 * Makes writes to stdout and stderr, and the setting and clearing of timers, indivisible. A stream that was stopped in a
 * write would queue all later text. A stop in the lists of timers would lose the server's timers too. The console still
 * formats its arguments unshielded, because that can call service code.
 */
export const shieldProcess = sharedChange(() => {
  const undos = [process.stdout, process.stderr].map((stream) => shield(stream, 'write'));
  for (const owner of [globalThis, timers, timerPromises])
    for (const name of TIMER_FUNCTIONS) undos.push(shield(owner, name));
  syncBuiltinESMExports();
  return undoAll([syncBuiltinESMExports, ...undos]);
});

const shield = (owner: object, name: string): Undo =>
  replaceMember(owner, name, (real: Method | undefined) => real && intercepted(real, shielded));

/** What Node.js and libraries change for a moment, and set back in a `finally` block. */
export class ProcessState {
  readonly #stackTraceLimit = Error.stackTraceLimit;
  /** The console adds a listener for each write. One that remained would hide a broken pipe. */
  readonly #stdoutListeners = process.stdout.listenerCount('error');
  readonly #stderrListeners = process.stderr.listenerCount('error');

  restore(): void {
    if (Error.stackTraceLimit !== this.#stackTraceLimit)
      Error.stackTraceLimit = this.#stackTraceLimit;
    keepErrorListeners(process.stdout, this.#stdoutListeners);
    keepErrorListeners(process.stderr, this.#stderrListeners);
  }
}

function keepErrorListeners(stream: NodeJS.WriteStream, count: number): void {
  for (const listener of stream.listeners('error').slice(count))
    stream.off('error', listener as () => void);
}
