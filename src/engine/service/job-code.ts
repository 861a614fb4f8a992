/** The functions of a service's jobs, as their author writes them. */

type Calls<Field extends string> = Readonly<
  Record<string, { readonly args: unknown } & Readonly<Record<Field, unknown>>>
>;

type Call<Known extends Calls<Field>, Field extends string> = <Name extends keyof Known & string>(
  name: Name,
  ...args: Record<string, never> extends Known[Name]['args']
    ? [args?: Known[Name]['args']]
    : [args: Known[Name]['args']]
) => Promise<Known[Name][Field]>;

type Untyped<Field extends string> = Readonly<
  Record<string, { readonly args: Readonly<Record<string, unknown>> } & Record<Field, unknown>>
>;

/** What one attempt of a job gets. Its three calls reject with REFUSED once the job is cancelled or replaced. */
export interface JobContext<
  Queries extends Calls<'value'> = Untyped<'value'>,
  Updates extends Calls<'result'> = Untyped<'result'>,
> {
  /** The same for every attempt. Each run of a `cron` has its own key. */
  readonly idempotencyKey: string;
  /** Counts from 1. */
  readonly attempt: number;
  /** The user whose update has scheduled the job. */
  readonly user: string;
  /** The time for which this run was planned, in ms since 1970. */
  readonly atMs: number;
  /** Fires after `timeoutMs`, after a cancellation, and when the front end stops. */
  readonly signal: AbortSignal;
  /** Runs an internal query. */
  readonly query: Call<Queries, 'value'>;
  /** Runs an internal update. A further attempt of the job runs it again. */
  readonly update: Call<Updates, 'result'>;
  /** Runs an internal update and ends the job, in one transaction. So that update takes effect once. */
  readonly finish: Call<Updates, 'result'>;
}

/** A job fails if its function throws. The method's form lets a function declare its own arguments. */
export type JobCode = Readonly<
  Record<string, { run(args: unknown, context: JobContext): unknown }['run']>
>;

/** The functions that a service with these types needs. */
export type JobsIn<Typed> = Typed extends {
  readonly jobs: infer Jobs;
  readonly internalQueries: infer Queries extends Calls<'value'>;
  readonly internalUpdates: infer Updates extends Calls<'result'>;
}
  ? {
      readonly [Name in keyof Jobs]: (
        args: Jobs[Name],
        context: JobContext<Queries, Updates>,
      ) => unknown;
    }
  : JobCode;
