/** What a fault can do to any cluster, simulated or real. Processes are identified by name. */

import type { Random } from '../../src/base/random.js';

/** One direction between two processes. */
export type Link = readonly [from: string, to: string];

export interface Scene {
  readonly random: Random;
  readonly replicaNames: readonly string[];
  readonly frontendNames: readonly string[];
  /** Multiplies the longest duration of each fault. */
  readonly timeScale: number;
  pause(ms: number): Promise<void>;
  /** Adds a line to the story of the run. */
  note(what: string): void;
  /** Runs before each fault. Returns false if no fault may start. */
  prepare(): Promise<boolean>;

  isUp(name: string): boolean;
  isFrozen(name: string): boolean;
  /** Picks a replica that runs and is not frozen. */
  pickReplica(): string | undefined;
  findPrimary(): Promise<string | undefined>;

  /**
   * Runs a `strike` that stops or freezes the named processes and needs `starts` starts. Returns false
   * instead if the cluster cannot allow that now.
   */
  withProcesses(
    names: readonly string[],
    starts: number,
    strike: () => Promise<boolean>,
  ): Promise<boolean>;
  /** Kills the processes at once, like SIGKILL. */
  kill(...names: readonly string[]): Promise<void>;
  /** Stops the process in order, like SIGTERM. */
  shutDown(name: string): Promise<void>;
  start(name: string): Promise<void>;
  freeze(name: string): void;
  thaw(name: string): void;
  /** Kills a replica and deletes its data. Returns false instead if the cluster need not survive the loss. */
  loseDisk(name: string): Promise<boolean>;
  /** Blocks the links for `forMs`, then repairs them. */
  cut(links: readonly Link[], forMs: number): Promise<void>;
  /** Breaks the connection of a random client. Returns false if that had no effect. */
  disconnectClient(): boolean;
  /** Kills a random client. A new session replaces it. */
  killClient(): void;
}

export interface Fault<Target extends Scene = Scene> {
  readonly name: string;
  /** A smaller cluster does not survive the fault, or offers no target. */
  readonly replicasAtLeast: number;
  /** No other fault runs at the same time. @default false */
  readonly isAlone?: boolean;
  /** Strikes once and repairs the damage. Returns false if it found no target. */
  readonly strike: (scene: Target) => Promise<boolean>;
}

export const processNames = (scene: Scene): string[] => [
  ...scene.replicaNames,
  ...scene.frontendNames,
];

export const without = (names: readonly string[], excluded: string): string[] =>
  names.filter((name) => name !== excluded);

/** Draws a whole number from `least` to `most`. */
export const drawMs = (random: Random, least: number, most: number): number =>
  least + random.below(most - least + 1);

export const drawScaledMs = ({ random, timeScale }: Scene, least: number, most: number): number =>
  drawMs(random, least, Math.round(most * timeScale));
