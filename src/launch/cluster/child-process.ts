/** A part of a local cluster, one replica or front end, and the child process that runs it. */

import { type ChildProcess, spawn } from 'node:child_process';
import { get } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { Disturbed } from '../../client/api.js';
import { writeWords } from '../../flags/options.js';
import type { Disturbance } from '../../ports/disturbance.js';
import type { ControlAction } from '../../wire/messages.js';
import { PROGRAM } from '../package.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS, settingFlag } from '../process-flags.js';
import type { Obstacle, ProcessSpec } from './runner.js';

/** How a process ended: by itself with a status, or by a signal. */
export interface Ending {
  readonly exitStatus: number | null;
  readonly signal: string | null;
}

/** What a part tells its launcher, over the channel between the two processes. */
export type ChildMessage =
  /** It has bound its address: who answers there is this process. */
  | { readonly kind: 'listening' }
  /** It ends because of this, and prints nothing: the launcher may get round it. */
  | { readonly kind: 'cannot-start'; readonly obstacle: Obstacle }
  /** It is no part of the cluster any more, as somebody wished, and ends for good. */
  | { readonly kind: 'removed' }
  /** Somebody who looks at the cluster wants a part to be disturbed, or left alone again; `id` comes back. */
  | {
      readonly kind: 'control';
      readonly id: number;
      readonly name: string;
      readonly action: ControlAction;
    };

/** What a launcher tells its parts. */
export type LauncherMessage = ControlReply | DisturbanceMessage;

/** The answer to `control`: what is disturbed now, or why it was not done. */
export interface ControlReply {
  readonly kind: 'controlled';
  readonly id: number;
  readonly disturbed: Disturbed;
  readonly trouble: string | null;
}

/** What is done to this part: told when it changes, and to each start of its process. */
export interface DisturbanceMessage extends Disturbance {
  readonly kind: 'disturbance';
}

/** The launcher's side. `onEnd` comes last, and once. */
export interface ChildObserver {
  onMessage(message: ChildMessage): void;
  /** A line of what it printed: it prints only what somebody has to know. */
  onLine(line: string): void;
  onEnd(ending: Ending): void;
}

export interface Child {
  readonly pid: number;
  /** Asks it to end. */
  terminate(): void;
  /** Ends it at once. */
  kill(): void;
  /** Lets it stand still as it is, and go on. */
  pause(): void;
  resume(): void;
  tell(message: LauncherMessage): void;
}

export type SpawnChild = (spec: ProcessSpec, observer: ChildObserver) => Child;

/** Null when it is ready, else what it still waits for, in words. */
export type CheckReadiness = (spec: ProcessSpec) => Promise<string | null>;

export function describeEnding({ exitStatus, signal }: Ending): string {
  return signal === null ? `ended with exit status ${exitStatus}` : `was ended by ${signal}`;
}

/** What /readyz of a part says that is not ready. */
const WAITS = /^not ready: waits for (.*)/;

/** A part on this machine that takes longer to say whether it is ready is not. */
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
  const logDirectory = data === null ? null : join(data, 'log');
  return [
    'frontend',
    ...writeWords(FRONTEND_FLAGS, { logDirectory, ...flags }),
    ...Object.entries(settings).map(([name, value]) => `${settingFlag(name)}=${value}`),
  ];
}

/** Starts it with a channel to this process: when this process dies, however it does, so does the part. */
export function spawnChild(spec: ProcessSpec, observer: ChildObserver): Child {
  const child = spawn(process.execPath, [PROGRAM, ...commandLineOf(spec)], {
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  child.on('message', (message) => observer.onMessage(message as ChildMessage));
  child.on('error', (error) => observer.onLine(error.message));
  // Not `exit`: what it said last may still be on its way then.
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

/** Null when it is ready, else what it says instead. `fetch` would load more than the launcher itself. */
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

/** Where signals do nothing but kill, the end of the channel says the same. */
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
