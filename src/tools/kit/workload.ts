/** What the author of a service says of it, so that tests can use it as clients would. */

import type { Claims } from '../../base/claims.js';
import type { Random } from '../../base/random.js';
import type { Source } from '../../platform/ports/source.js';
import type { FirstRows } from './first-rows.js';
import type { DoneUpdate, DoneUpdates, FirstUpdate, RandomUpdate } from './earlier-updates.js';
import type { Service, TypedService } from '../../engine/service/define.js';

/** What an operation takes and gives, by its name. */
type Queries = Readonly<Record<string, { readonly args: unknown; readonly value: unknown }>>;
type Updates = Readonly<Record<string, { readonly args: unknown; readonly result?: unknown }>>;

/** One update with its arguments, and who makes it where that matters: `UpdateOf<typeof kv>`. */
export type UpdateOf<Known extends Service> =
  Known extends TypedService<infer Calls>
    ? Calls extends { readonly updates: infer Done extends Updates }
      ? {
          readonly [Name in keyof Done]: {
            readonly operation: Name;
            readonly args: Done[Name]['args'];
            readonly user?: string;
            readonly claims?: Claims;
          };
        }[keyof Done]
      : RandomUpdate
    : RandomUpdate;

/** Returns the calls of an operation that have succeeded so far, oldest first. */
export type DoneOf<Known extends Service> =
  Known extends TypedService<infer Calls>
    ? Calls extends { readonly updates: infer Done extends Updates }
      ? <Name extends keyof Done & string>(
          operation: Name,
        ) => readonly DoneUpdate<Done[Name]['args'], Done[Name]['result']>[]
      : DoneUpdates
    : DoneUpdates;

/** Arguments may be left out where a query needs none; the user and the claims follow. */
type Given<Args> =
  Record<string, never> extends Args
    ? [args?: Args, user?: string, claims?: Claims]
    : [args: Args, user?: string, claims?: Claims];

/** Answers a query from the state of one replica, at once. */
export type AskOf<Known extends Service> =
  Known extends TypedService<infer Calls>
    ? Calls extends { readonly queries: infer Asked extends Queries }
      ? <Name extends keyof Asked & string>(
          operation: Name,
          ...given: Given<Asked[Name]['args']>
        ) => Asked[Name]['value']
      : AskAnything
    : AskAnything;

type AskAnything = (
  operation: string,
  args?: Readonly<Record<string, unknown>>,
  user?: string,
  claims?: Claims,
) => unknown;

/** What holds in every state, whatever came before it: in words, and as a question to one replica. */
export type PromisesOf<Known extends Service> = Readonly<
  Record<string, (ask: AskOf<Known>) => boolean>
>;

/** How a service is used, for `simulate` and `checkConvergence`. */
export interface Workload<Known extends Service = Service> {
  /**
   * Draws one update. Let it choose among few names, so that updates meet. Arguments that a lookup finds are
   * given too: tests look nothing up. The second argument gives the ids and results of earlier updates.
   */
  readonly makeUpdate: (random: Random, done: DoneOf<Known>) => UpdateOf<Known>;
  /** Updates that precede all others, in this order. Each must succeed. @default none */
  readonly begin?: readonly FirstUpdate<UpdateOf<Known>, DoneOf<Known>>[];
  /** Accepts rows that lose their parent to a concurrent removal. @default a warning */
  readonly allowOrphans?: boolean;
  /** @default nothing is promised */
  readonly promises?: PromisesOf<Known>;
  /** The rows with which each test begins, by table. With `earlier`, they are rows of that version. @default none */
  readonly rows?: FirstRows;
  /** Initial data for the service's `seed`. @default none: the tables are empty at first */
  readonly source?: Source;
  /** Accepts promises, timers and sockets that service code leaves behind, unless they fail. @default false */
  readonly allowLeftovers?: boolean;
}
