/**
 * Runs a replica or front end until it receives a signal or is retired. The child of a launcher leaves
 * SIGINT and SIGHUP to the launcher. If the launcher dies, the child exits within 5 s, even if its
 * shutdown hangs.
 */

import { closeSync, openSync } from 'node:fs';
import type { Inspection } from '../../base/inspection.js';
import type { FrontendOptions, Running } from '../../server/shared/options.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { ChildMessage } from '../cluster/child-process.js';
import { obstacleOf } from '../cluster/runner.js';
import type { EndSignal, Surroundings } from './surroundings.js';

/** Leaves half a second of the 5 s for the exit itself. */
const ORPHAN_LIMIT_MS = 4500;

/** The channel to the launcher. */
export interface Launcher {
  /** Resolves once the message is sent or the channel is closed. */
  tell(message: ChildMessage): Promise<void>;
  onGone(listener: () => void): void;
  /** Sets the source of the answers to the launcher's `ask-position`. */
  answerPositions?(position: () => string | null): void;
  answerInspections?(inspection: () => Inspection | null): void;
}

export interface ProcessComponents {
  /** Null for a process that was started by hand. */
  readonly launcher: Launcher | null;
  readonly scheduler: Scheduler;
  readonly onEndSignal: (listener: (signal: EndSignal) => void) => void;
}

/** Starts the server, which calls `onRemoved` when it is retired. */
export type StartServing = (onRemoved: () => void) => Promise<Running>;

/** Returns the exit status. Rejects if starting or closing fails. */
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
  // A process that has not served yet has acknowledged nothing, and its writes are crash-safe.
  if (running === undefined) return 0;
  launcher?.answerPositions?.(() => running.settledPosition?.() ?? null);
  launcher?.answerInspections?.(() => running.inspection?.() ?? null);
  await launcher?.tell({ kind: 'listening' });
  const why = await Promise.race([asked, removed]);
  await running.close();
  if (why === 'removed') await launcher?.tell({ kind: 'removed' });
  return 0;
}

/** Connects a process to its launcher. A process without a launcher reports its progress on stderr. */
export function launcherOptions({
  launcher,
}: Surroundings): Pick<
  FrontendOptions,
  'speaks' | 'control' | 'inspect' | 'followDisturbance' | 'branchEvents'
> {
  if (launcher === null) return { speaks: true };
  const { control, inspect, followDisturbance, branchEvents } = launcher;
  return { control, inspect, followDisturbance, branchEvents };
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

/** Whether this process has a controlling terminal, even if its streams are redirected. */
function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch {
    return false;
  }
}
