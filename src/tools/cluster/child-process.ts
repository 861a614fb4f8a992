/** Spawns a replica or front end as a child process, and defines the messages between child and launcher. */

import { type ChildProcess, spawn } from 'node:child_process';
import { get } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { Inspection } from '../../base/inspection.js';
import type { Disturbed } from '../../client/api.js';
import { writeWords } from '../../platform/flags/options.js';
import type { Disturbance } from '../../platform/ports/disturbance.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS, SERVE_FLAGS } from '../../server/flags.js';
import { settingFlag } from '../../server/service-flags.js';
import type { ControlAction, TraceEvent } from '../../wire/messages.js';
import { PROGRAM } from '../cli/package.js';
import { yieldingTo } from '../cli/setting-conflicts.js';
import type { Obstacle, ProcessSpec } from './runner.js';

/** How a process ended: by itself with a status, or by a signal. */
export interface Ending {
  readonly exitStatus: number | null;
  readonly signal: string | null;
}

/** A message from a child to its launcher. */
export type ChildMessage =
  /** The child has bound its address, so an answer from that address is the child's. */
  | { readonly kind: 'listening' }
  /** The child exits without printing the obstacle, because the launcher may retry. */
  | { readonly kind: 'cannot-start'; readonly obstacle: Obstacle }
  /** The replica was retired and exits for good. */
  | { readonly kind: 'removed' }
  /** Answers `ask-position` with a digest of the executed updates, or null if the replica has more to execute. */
  | { readonly kind: 'position'; readonly position: string | null }
  | BranchEvents
  | Inspect
  | Inspected
  /** A user asks to inject or undo a fault. The reply repeats `id`. */
  | {
      readonly kind: 'control';
      readonly id: number;
      readonly name: string;
      readonly action: ControlAction;
    };

/** A message from the launcher to a child. */
export type LauncherMessage =
  | ControlReply
  | DisturbanceMessage
  | BranchEvents
  | Inspect
  | Inspected
  | { readonly kind: 'ask-position' }
  /** Gives a standby its command line. */
  | { readonly kind: 'begin'; readonly words: readonly string[] };

/** A front end asks the launcher for the inside of a replica, and the launcher asks that replica. */
interface Inspect {
  readonly kind: 'inspect';
  readonly id: number;
  readonly name: string;
}

export interface Inspected {
  readonly kind: 'inspected';
  readonly id: number;
  readonly inspection: Inspection | null;
}

/** Events of a branch. The launcher passes them to the front ends, so the page shows both sides of a cut link. */
export interface BranchEvents {
  readonly kind: 'events';
  readonly events: readonly TraceEvent[];
}

/** The faults in effect. `problem` is the reason if the request was refused. */
export interface ControlReply {
  readonly kind: 'controlled';
  readonly id: number;
  readonly disturbed: Disturbed;
  readonly problem: string | null;
}

/** The network faults of one child. The launcher sends them at each start and after each change. */
export interface DisturbanceMessage extends Disturbance {
  readonly kind: 'disturbance';
}

/** Receives the events of a child. `onEnd` comes once, and last. */
export interface ChildObserver {
  onMessage(message: ChildMessage): void;
  /** A line of the child's output. */
  onLine(line: string): void;
  onEnd(ending: Ending): void;
}

export interface Child {
  readonly pid: number;
  /** Asks the child to exit. */
  terminate(): void;
  kill(): void;
  /** Freezes the child until `resume`. */
  pause(): void;
  resume(): void;
  tell(message: LauncherMessage): void;
}

export type SpawnChild = (spec: ProcessSpec, observer: ChildObserver) => Child;

/** Resolves with null if the process is ready, otherwise with what it waits for. */
export type CheckReadiness = (spec: ProcessSpec) => Promise<string | null>;

export function describeEnding({ exitStatus, signal }: Ending): string {
  return signal === null ? `ended with exit status ${exitStatus}` : `was ended by ${signal}`;
}

/** The body of /readyz while a process is not ready. */
const WAITS = /^not ready: waits for (.*)/;

/** A local process that takes longer to answer counts as not ready. */
const READY_LIMIT_MS = 2000;

const NO_ANSWER = 'an answer to /readyz';

export function commandLineOf(spec: ProcessSpec): string[] {
  const flags = spec.flags();
  const { data = null, settings = {} } = flags;
  if (spec.role === 'replica') {
    // The launcher owns all data folders, so a missing folder cannot turn up elsewhere.
    const ownsAll = flags.members === undefined;
    return ['replica', ...writeWords(REPLICA_FLAGS, { ...flags, ownsAll })];
  }
  const settingWords = Object.entries(settings).map(
    ([name, value]) => `${settingFlag(name)}=${value}`,
  );
  if (spec.role === 'branch') {
    const table = yieldingTo(settings, { ...SERVE_FLAGS, ...REPLICA_FLAGS, ...FRONTEND_FLAGS });
    const { listen: _, ...shared } = flags;
    const values = { ...shared, branch: true, clientListen: spec.address };
    return ['serve', ...writeWords(table, values), ...settingWords];
  }
  const logDirectory = data === null ? null : join(data, 'log');
  return [
    'frontend',
    ...writeWords(yieldingTo(settings, FRONTEND_FLAGS), { logDirectory, ...flags }),
    ...settingWords,
  ];
}

/**
 * Spawns the child with an IPC channel. The child exits when the channel closes, so it never outlives
 * the launcher.
 */
export const spawnProgram = (words: readonly string[]): ChildProcess =>
  spawn(process.execPath, [PROGRAM, ...words], { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });

export const spawnChild: SpawnChild = (spec, observer) =>
  observeChild(spawnProgram(commandLineOf(spec)), observer);

export function observeChild(child: ChildProcess, observer: ChildObserver): Child {
  child.on('message', (message) => observer.onMessage(message as ChildMessage));
  child.on('error', (error) => observer.onLine(error.message));
  // At `exit` the child's last output may still be in the pipe.
  child.once('close', (exitStatus, signal) => observer.onEnd({ exitStatus, signal }));
  for (const stream of [child.stdout, child.stderr]) forwardLines(stream, observer);
  return {
    pid: child.pid ?? 0,
    terminate: () => terminate(child),
    kill: () => void child.kill('SIGKILL'),
    pause: () => void child.kill('SIGSTOP'),
    resume: () => void child.kill('SIGCONT'),
    tell: (message) => void (child.connected && child.send(message)),
  };
}

/** Requests /readyz. It avoids `fetch`, which takes longer to load than the whole launcher. */
export function checkReadiness({ address }: ProcessSpec): Promise<string | null> {
  return new Promise((resolve) => {
    const limit = AbortSignal.timeout(READY_LIMIT_MS);
    const asked = get(`http://${address}/readyz`, { signal: limit, agent: false }, (answer) => {
      let text = '';
      answer.setEncoding('utf8').on('data', (chunk: string) => {
        text += chunk;
      });
      answer.once('end', () => {
        const why = WAITS.exec(text)?.[1] ?? `status ${answer.statusCode}`;
        resolve(answer.statusCode === 200 ? null : why);
      });
      answer.once('error', () => resolve(NO_ANSWER));
    });
    asked.once('error', () => resolve(NO_ANSWER));
  });
}

/** On Windows every signal kills, so closing the channel is the request to exit. */
function terminate(child: ChildProcess): void {
  if (process.platform !== 'win32') child.kill('SIGTERM');
  else if (child.connected) child.disconnect();
}

function forwardLines(stream: Readable | null, observer: ChildObserver): void {
  if (stream === null) return;
  createInterface({ input: stream, crlfDelay: Number.POSITIVE_INFINITY }).on('line', (line) =>
    observer.onLine(line),
  );
}
