/** Protects what service code shares with the rest of the process. A stop skips the `finally` blocks of Node.js too. */

import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';
import { intercepted, type Method } from '../environment/replace-global.js';
import { shielded } from './signals.js';

/**
 * Makes each write to stdout and stderr indivisible. A stream that was stopped in a write would queue all later text.
 * The console still formats its arguments unshielded, because that can call service code.
 */
export function shieldOutput(): void {
  for (const stream of [process.stdout, process.stderr]) shield(stream, 'write');
}

const TIMER_FUNCTIONS = ['Timeout', 'Interval', 'Immediate'].flatMap((kind) => [
  `set${kind}`,
  `clear${kind}`,
]);

/** Makes setting and clearing a timer indivisible. A stop in the lists of Node.js would lose the server's timers too. */
export function shieldTimers(): void {
  for (const owner of [globalThis, timers, timerPromises])
    for (const name of TIMER_FUNCTIONS) shield(owner, name);
  syncBuiltinESMExports();
}

function shield(owner: object, name: string): void {
  const real: unknown = Reflect.get(owner, name);
  if (typeof real === 'function') Reflect.set(owner, name, intercepted(real as Method, shielded));
}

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
