/**
 * The life of a replica's or front end's process: it serves until it is asked to end, or is no part of
 * its cluster any more. Its launcher, if it has one, holds the other end of a channel: when that closes the
 * launcher is gone and so is this process, within 5 s whatever hangs; and what the terminal tells all of its
 * processes, Ctrl-C and its own end, is the launcher's to handle.
 */

import { closeSync, openSync } from 'node:fs';
import type { FrontendOptions, Running } from '../node/options.js';
import type { Scheduler } from '../ports/scheduler.js';
import type { ChildMessage } from './cluster/child-process.js';
import { obstacleOf } from './cluster/runner.js';
import type { EndSignal, Surroundings } from './surroundings.js';

/** What is left of the 5 s is for the process itself to end. */
const ORPHAN_LIMIT_MS = 4500;

/** The channel to the launcher. */
export interface Launcher {
  /** Resolves once the message has left this process, or cannot. */
  tell(message: ChildMessage): Promise<void>;
  onGone(listener: () => void): void;
}

export interface ProcessComponents {
  /** Null for a process that was started by hand. */
  readonly launcher: Launcher | null;
  readonly scheduler: Scheduler;
  readonly onEndSignal: (listener: (signal: EndSignal) => void) => void;
}

/** Starts to serve; calls `onRemoved` when somebody has taken it out of the cluster. */
export type StartServing = (onRemoved: () => void) => Promise<Running>;

/** Serves, and gives the exit status at the end. Throws what `start` throws, and what `close` throws. */
export async function runProcess(
  start: StartServing,
  { launcher, scheduler, onEndSignal }: ProcessComponents,
): Promise<number> {
  const asked = new Promise<void>((resolve) => {
    onEndSignal((signal) => {
      if (signal === 'SIGTERM' || launcher === null) resolve();
    });
    launcher?.onGone(resolve);
  });
  const orphaned = new Promise<number>((resolve) => {
    launcher?.onGone(() => scheduler.after(ORPHAN_LIMIT_MS, () => resolve(0)));
  });
  return Promise.race([serve(start, asked, launcher), orphaned]);
}

async function serve(
  start: StartServing,
  asked: Promise<void>,
  launcher: Launcher | null,
): Promise<number> {
  let onRemoved: () => void = () => {};
  const removed = new Promise<'removed'>((resolve) => {
    onRemoved = () => resolve('removed');
  });
  const starting = start(onRemoved);
  let running: Running | void;
  try {
    running = await Promise.race([starting, asked]);
  } catch (error) {
    const obstacle = obstacleOf(error);
    if (obstacle === null || launcher === null) throw error;
    await launcher.tell({ kind: 'cannot-start', obstacle });
    return 4;
  }
  // Asked before it serves: nothing was promised to anyone, and what it writes survives a crash.
  if (running === undefined) return 0;
  await launcher?.tell({ kind: 'listening' });
  const why = await Promise.race([asked, removed]);
  await running.close();
  if (why === 'removed') await launcher?.tell({ kind: 'removed' });
  return 0;
}

/** Connects a process to its launcher. A process without a launcher reports its progress on stderr. */
export function launcherOptions({
  launcher,
}: Surroundings): Pick<FrontendOptions, 'speaks' | 'control' | 'followDisturbance'> {
  if (launcher === null) return { speaks: true };
  return { control: launcher.control, followDisturbance: launcher.followDisturbance };
}

/** If the process has key or certificate files, SIGHUP reloads them. It ends the process only if the terminal closed. */
export function withReloadSignal(
  { clusterKey, tokenKey, tls }: Pick<FrontendOptions, 'clusterKey' | 'tokenKey' | 'tls'>,
  surroundings: Surroundings,
): ProcessComponents {
  if ((clusterKey ?? tokenKey ?? tls) == null || process.platform === 'win32') return surroundings;
  const hadTerminal = hasTerminal();
  const onEndSignal: Surroundings['onEndSignal'] = (listener) =>
    surroundings.onEndSignal((signal) => {
      if (signal !== 'SIGHUP' || (hadTerminal && !hasTerminal())) listener(signal);
    });
  return { ...surroundings, onEndSignal };
}

/** Whether this process has a terminal, whatever its streams are. */
function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch {
    return false;
  }
}
