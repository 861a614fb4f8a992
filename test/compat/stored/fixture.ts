/** The format of `releases/RELEASE/NAME.json`: files that a release wrote, and what they must answer. */

import type { PreparedUpdate } from '../../../src/client/api.js';
import type { ScopedFile } from '../../../src/files/api.js';
import type { ProviderOptions } from '../../../src/platform/access/provider/identity-provider.js';
import type { Boot } from '../../../src/wire/messages/membership.js';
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
  /** The cached and the unsent files. */
  readonly files?: readonly ScopedFile[];
}

export interface IndexedDbDump {
  readonly name: string;
  readonly version: number;
  readonly stores: readonly {
    readonly name: string;
    readonly autoIncrement: boolean;
    readonly entries: readonly (readonly [key: number | string, value: unknown])[];
  }[];
}

export interface Device {
  /** The packed folder of a store in Node, or the name of a store in `databases`. */
  readonly storage: string;
  readonly databases?: readonly IndexedDbDump[];
  /** The store holds rows, and runs the service's queries on them. */
  readonly hasRows?: boolean;
  readonly users: readonly StoredUser[];
}

/** Tokens that a branch judges by its stored keys alone. */
export interface Logins {
  readonly branch: string;
  readonly identityProvider: Pick<ProviderOptions, 'jwks' | 'issuer' | 'audience'>;
  /** The token of each user. */
  readonly users: Readonly<Record<string, string>>;
  readonly revoked: Readonly<Record<string, string>>;
}

/** Some fields of each branch's report, by the branch's name. */
export type Health = Readonly<Record<string, object>>;

/** The file in the data folder that a replica gets as its `--cluster-key`. */
export const keyFileOf = (name: string, isBranch: boolean): string =>
  `${isBranch ? name : 'cluster'}.key`;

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
  /** The members have a cluster key, and the branches have credentials. */
  readonly hasKeys?: boolean;
  /** The cluster was formed from `--members`. */
  readonly isStatic?: boolean;
  readonly userClaims?: object;
  /** The servers' clocks start here, so the date of a run does not count. */
  readonly openedAtMs: number;
  /** A backup, and the branches that its restore with `--refill` awaits. */
  readonly backup?: { readonly file: string; readonly branches: readonly string[] };
  /** The history and the misfit note in each branch's directory. */
  readonly inherited?: Readonly<Record<string, object>>;
  readonly logins?: Logins;
  /** What the office reports before the branches start. */
  readonly storedHealth?: Health;
  readonly identity?: Identity;
  /** A query that has this value once the branches have sent their updates. */
  readonly merged?: Call;
  /** What the office reports after that. */
  readonly health?: Health;
  readonly stored: readonly Call[];
  readonly files?: readonly ScopedFile[];
  /** Files that a row names, and that an operator has erased. */
  readonly erased?: readonly ScopedFile[];
  readonly credentials?: Readonly<Record<'enrolled' | 'revoked', readonly string[]>>;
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
  /** The starts of rm-1, which its directory still lists at the end. */
  readonly starts?: readonly Boot[];
}
