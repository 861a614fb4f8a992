/**
 * Everything that a command uses from outside: streams, signals, time and connections. src/main.ts
 * supplies the real ones, and tests supply fakes.
 */

import type { Readable, Writable } from 'node:stream';
import type { Random } from '../../base/random.js';
import type { BackupClient, ClientOptions, ExperimentClient } from '../../client/api.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { LauncherChannel } from '../cluster/launcher-channel.js';
import type { RunningCluster } from './running-clusters.js';

/** Signals by which a person, a system or a closed terminal ends a process. */
export const END_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
export type EndSignal = (typeof END_SIGNALS)[number];

/**
 * Whether this process was started with nohup. Node resets an ignored SIGHUP before our code runs, so
 * launch.sh records the state in HEARSAY_HANGUP. Without launch.sh, bash and zsh name the started
 * program in `$_`.
 */
export function outlivesTerminal(
  environment: Readonly<Record<string, string | undefined>>,
): boolean {
  const { HEARSAY_HANGUP: hangup, _: started = '' } = environment;
  return hangup === undefined ? /(^|\/)nohup$/.test(started) : hangup === 'ignored';
}

export type MaybeTerminal = { readonly isTTY?: boolean; readonly columns?: number };

export type Connect = (
  urls: readonly string[],
  options?: ClientOptions,
  credentials?: Credentials,
) => Promise<BackupClient>;

/** The full-screen client, while it has the terminal. */
export interface Terminal {
  /** Shows a line of the launcher in the log. */
  notice(text: string): void;
  /** Restores the terminal without calling `onQuit`. A second call does nothing. */
  close(): void;
}

export interface TerminalInit {
  /**
   * Called once, after the terminal is restored, if the user quits, the terminal closes or a signal arrives. With
   * `nextUser`, the user wants a new client with that user code.
   */
  readonly onQuit: (nextUser?: string) => void;
  /** False if a token names the user. @default true */
  readonly maySwitchUser?: boolean;
  /** If present, the client first asks for a user code, and offers this one. */
  readonly offeredUser?: string | undefined;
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
  /** Returns why a front end's URL is unreachable, or null if a server may be there. */
  readonly problemAt: (url: string) => Promise<string | null>;
  /** Opens the full-screen client, or returns null without a terminal. */
  readonly openTerminal: (client: ExperimentClient, init: TerminalInit) => Promise<Terminal | null>;
  /** Handles the end signals. Without a listener they end the process. */
  readonly onEndSignal: (listener: (signal: EndSignal) => void) => void;
  /** Calls the listener when the reader of standard output has gone. */
  readonly onOutputClosed: (listener: () => void) => void;
}

export interface Credentials {
  /** A file of CA certificates. */
  readonly ca?: string;
  /** A token, or a file that contains one. */
  readonly token?: string;
}
