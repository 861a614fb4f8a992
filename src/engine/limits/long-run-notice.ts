/**
 * Names an operation that has blocked the main thread for long. Its limit may be minutes away, and a liveness probe
 * may end the process first. The blocked thread cannot log, so the watchdog's thread writes to stderr.
 */

import { writeSync } from 'node:fs';
import { MS, NAME, NAME_LENGTH, NAME_LENGTH_MAX } from '../environment/signals.js';

export const NOTICE_AFTER_MS = 10_000;

/** Turns the notice off in a process that serves no other request. */
export function omitNotices(): void {
  isOmitted = true;
}

let isOmitted = false;

/** Shares the name with the watchdog's thread. */
export function shareName(signals: Int32Array, operation: string): void {
  const length = isOmitted ? 0 : Math.min(operation.length, NAME_LENGTH_MAX);
  signals[NAME_LENGTH] = length;
  for (let at = 0; at < length; at++) signals[NAME + at] = operation.charCodeAt(at);
}

export function writeNotice(signals: Int32Array): void {
  if (signals[NAME_LENGTH] === 0) return;
  const name = String.fromCharCode(...signals.subarray(NAME, NAME + (signals[NAME_LENGTH] ?? 0)));
  const blocked = `${name} of the service has blocked this process for ${NOTICE_AFTER_MS} ms`;
  try {
    writeSync(2, `hearsay: ${blocked}, and is stopped after ${signals[MS]} ms\n`);
  } catch {
    // A closed or full stderr must not end the watchdog.
  }
}
