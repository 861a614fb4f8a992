/** The format of `releases/RELEASE/NAME.json`: files that a release wrote, and what they must answer. */

import type { PreparedUpdate } from '../../../src/client/api.js';
import type { Identity } from '../answers.js';
import type { ServiceChoice } from '../installation.js';

type Args = Readonly<Record<string, unknown>>;

/** A query or an update, with its value, its result, or `{ code }` for an error. */
export type Call = readonly [user: string, operation: string, args: Args, answer: unknown];

/** One user's part of an offline store. */
export interface StoredUser {
  readonly options: { readonly user: string };
  readonly query: readonly [operation: string, args: Args];
  /** The store's status and the query's state, before the store connects. */
  readonly offline: { readonly status: object; readonly answer?: object };
  /** The failed updates to retry once the store is connected. */
  readonly retried: readonly string[];
  /** The outcome of each queued or retried update, by id. */
  readonly outcomes: Readonly<Record<string, string>>;
}

export interface IndexedDbDump {
  readonly name: string;
  readonly version: number;
  readonly stores: readonly {
    readonly name: string;
    readonly autoIncrement: boolean;
    readonly entries: readonly (readonly [key: number, value: unknown])[];
  }[];
}

export interface Device {
  /** The packed folder of a store in Node, or the name of a store in `databases`. */
  readonly storage: string;
  readonly databases?: readonly IndexedDbDump[];
  /** The store in the folder holds rows, and runs the service's queries on them. */
  readonly hasRows?: boolean;
  readonly users: readonly StoredUser[];
}

/** The test follows the order of these fields. */
export interface Fixture {
  /** A packed data folder. With `isRestored`, a backup or a packed archive. */
  readonly file: string;
  readonly isRestored?: boolean;
  /** The time to which an archive is restored. */
  readonly until?: string;
  /** A compressed SQL script that fills PostgreSQL with the pages. */
  readonly postgres?: string;
  readonly service: ServiceChoice;
  /** The `--state` of each replica. */
  readonly states: Readonly<Record<string, string>>;
  /** The replicas that run as branches. */
  readonly branches?: readonly string[];
  /** The cluster was formed from `--members`. */
  readonly isStatic?: boolean;
  readonly userClaims?: object;
  /** The servers' clocks start here, so the date of a run does not count. */
  readonly openedAtMs: number;
  readonly identity?: Identity;
  /** A query that has this value once the branches have sent their updates. */
  readonly merged?: Call;
  readonly stored: readonly Call[];
  /** A `Hearsay-Timestamp` that the release has issued. */
  readonly seen?: string;
  readonly failed?: readonly object[];
  readonly feed?: readonly { readonly id: string; readonly cursor: string }[];
  /** Updates that the release has prepared. Each is sent twice. */
  readonly prepared?: readonly PreparedUpdate[];
  readonly device?: Device;
  /** Further calls, after which the cluster restarts. */
  readonly next?: readonly Call[];
  readonly last: readonly Call[];
}
