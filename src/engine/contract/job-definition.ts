/** Jobs and schedules as a service's author declares them. */

import type { z } from 'zod';

/** What jobs and internal updates have in common. */
export interface TargetFields {
  /** How often the work is tried before it is listed as failed. The pauses begin at 1 s, and triple. @default 10 */
  readonly attempts?: number;
  /** How many run at once in the whole cluster. @default 8 for a job, 64 for an update */
  readonly concurrency?: number;
  /** The names under which earlier builds have scheduled this work. @default none */
  readonly formerNames?: readonly string[];
}

/** Work outside the cluster, such as a mail. Its function is in the file of `--jobs`. */
export interface JobDefinition<Args extends z.ZodObject = z.ZodObject> extends TargetFields {
  /** One line for readers. @default none */
  readonly about?: string;
  readonly args: Args;
  /** Accepts the former names of arguments, which waiting jobs still have. @default none */
  readonly renamedArgs?: Readonly<Record<string, string>>;
  /** After this time an attempt fails, and its `signal` fires. @default 60_000 */
  readonly timeoutMs?: number;
}

interface Recurring {
  /** Five fields, from the minute to the day of the week, such as `'0 3 * * MON'`. */
  readonly cron: string;
  /** The time zone of `cron`, such as `'Europe/Berlin'`. @default 'UTC' */
  readonly zone?: string;
}

export type ScheduleOptions = {
  /** Names the job for `unschedule`, and replaces an earlier job with that key. All users share the keys. @default none */
  readonly key?: string;
  /** Lets `hearsay export --where tenant=…` select a job whose arguments do not name its tenant. @default none */
  readonly tenant?: string | number;
} & (
  | { readonly afterMs?: number; readonly atMs?: never; readonly cron?: never }
  | { readonly atMs: number; readonly afterMs?: never; readonly cron?: never }
  | (Recurring & { readonly key: string; readonly atMs?: never; readonly afterMs?: never })
);

type ArgumentsOf<Schema, Rest extends unknown[] = []> =
  Record<string, never> extends z.input<Schema>
    ? [args?: z.input<Schema>, ...Rest]
    : [args: z.input<Schema>, ...Rest];

/** What the `db` of `apply` gains in a service with jobs or internal updates. Both calls take effect with the update's writes. */
export interface Scheduling<Targets> {
  /** Runs a job or an internal update later, as the present user. Without options, it is due at once. */
  schedule<Name extends keyof Targets>(
    name: Name,
    ...given: ArgumentsOf<Targets[Name], [options?: ScheduleOptions]>
  ): void;
  /** Cancels the job with that key, if there is one. */
  unschedule(key: string): void;
}

export type SchedulingOf<Targets> = [keyof Targets] extends [never] ? unknown : Scheduling<Targets>;

/** Work that recurs for as long as the service declares it. It runs as the empty user. */
export type ScheduleDefinition<Targets> = Recurring &
  {
    [Name in keyof Targets]: Record<string, never> extends z.input<Targets[Name]>
      ? { readonly run: Name; readonly args?: z.input<Targets[Name]> }
      : { readonly run: Name; readonly args: z.input<Targets[Name]> };
  }[keyof Targets];

/** Lets TypeScript infer the arguments of each job, and which operations are internal. */
export interface DeclaredWork<Jobs, OfQueries, OfUpdates> {
  readonly jobs?: {
    readonly [Name in keyof Jobs]: { readonly args: Jobs[Name] } & Omit<JobDefinition, 'args'>;
  };
  readonly queries: {
    readonly [Name in keyof OfQueries]?: {
      readonly args?: unknown;
      readonly internal?: OfQueries[Name];
    };
  };
  readonly updates: {
    readonly [Name in keyof OfUpdates]?: {
      readonly args?: unknown;
      readonly internal?: OfUpdates[Name];
    };
  };
}

export type InternalNames<Marks> = {
  [Name in keyof Marks]: Marks[Name] extends true ? Name : never;
}[keyof Marks];

/** The schemas of all that `db.schedule` may name. */
export type TargetsOf<Jobs, Updates, Marks> = Jobs &
  Pick<Updates, InternalNames<Marks> & keyof Updates>;
