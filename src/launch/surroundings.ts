/**
 * What a command has around it: streams, signals, time, and the way to a front end. main.ts builds the
 * real ones; tests hand in their own.
 */

import { readFileSync } from 'node:fs';
import type { Readable, Writable } from 'node:stream';
import { HearsayError, thrownText } from '../base/errors.js';
import type { Random } from '../base/random.js';
import type { BackupClient, Client, ClientOptions } from '../client/api.js';
import type { Environment } from '../flags/options.js';
import type { Scheduler } from '../ports/scheduler.js';
import type { LauncherChannel } from './cluster/launcher-channel.js';
import type { RunningCluster } from './running-clusters.js';

/** Signals by which a person, a system or a closed terminal ends a process. */
export const END_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
export type EndSignal = (typeof END_SIGNALS)[number];

/**
 * Whether this process was started to go on without its terminal (nohup). SIGHUP is ignored then, and Node
 * sets it back to what it does elsewhere before any of our code runs. So launch.sh says what it found, and
 * bash and zsh name the program that they started, which is nohup.
 */
export function outlivesTerminal(
  environment: Readonly<Record<string, string | undefined>>,
): boolean {
  const { HEARSAY_HANGUP: hangup, _: started = '' } = environment;
  return hangup === undefined ? /(^|\/)nohup$/.test(started) : hangup === 'ignored';
}

export type MaybeTerminal = { readonly isTTY?: boolean };

export type Connect = (
  urls: readonly string[],
  options?: ClientOptions,
  credentials?: Credentials,
) => Promise<BackupClient>;

/** The full-screen client, while it has the terminal. */
export interface Terminal {
  notice(text: string): void;
  close(): void;
}

export interface Surroundings {
  readonly stdin: Readable & MaybeTerminal;
  readonly stdout: Writable & MaybeTerminal;
  readonly stderr: Writable & MaybeTerminal;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly scheduler: Scheduler;
  readonly random: Random;
  /** Null unless a launcher started this process. */
  readonly launcher: LauncherChannel | null;
  /** Prints the error and exits with its status. */
  readonly die: (error: unknown) => never;
  readonly connect: Connect;
  /** Clusters that `up` runs on this machine for this user. */
  readonly runningClusters: () => Promise<readonly RunningCluster[]>;
  /** Why nobody can be reached at a front end's URL, in words; null: somebody may be there. */
  readonly troubleAt: (url: string) => Promise<string | null>;
  /** Null where there is no terminal to draw on. `onQuit` is called once, when the user leaves. */
  readonly openTerminal: (client: Client, onQuit: () => void) => Promise<Terminal | null>;
  /** Takes these signals over from the system; without a listener they end the process. */
  readonly onEndSignal: (listener: (signal: EndSignal) => void) => void;
  /** The reader of standard output is gone: nothing more can be told it. */
  readonly onOutputClosed: (listener: () => void) => void;
}

export interface Credentials {
  /** A file of CA certificates. */
  readonly ca?: string;
  /** A token, or a file that contains one. */
  readonly token?: string;
}

/** What every token looks like, and hardly any file. */
const TOKEN = /^eyJ[\w-]+\.[\w-]+\.[\w-]+$/;

/** Throws HearsayError INVALID where a file is not there. */
export function credentialsFrom(
  flags: Credentials,
  environment: Environment,
): Pick<ClientOptions, 'ca' | 'token'> {
  const { ca = environment['HEARSAY_TLS_CA'], token = environment['HEARSAY_TOKEN'] } = flags;
  return {
    ...(ca ? { ca: textOf(ca) } : {}),
    ...(token ? { token: TOKEN.test(token) ? token : textOf(token).trim() } : {}),
  };
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (cause) {
    throw new HearsayError('INVALID', `cannot read ${file}: ${thrownText(cause)}`, { cause });
  }
}
