/** What a row holds of a file, and the built-in query that decides who may move its bytes. */

import type { OperationDescription } from './operation-description.js';

export type FileReference = {
  /** SHA-256 of the content, in hex. */
  readonly hash: string;
  readonly bytes: number;
  /** The media type, such as `image/jpeg`. */
  readonly type: string;
  readonly name?: string | undefined;
};

/** The values of a scope's `by` columns, such as `{ team: 'north' }`. */
export type ScopeKey = Readonly<Record<string, string | number>>;

/** `id` names the stored bytes. It includes their scope or row, so a reference alone opens nothing elsewhere. */
export type FileGrant = FileReference & { readonly id: string };

/** `others` has the grants of further rows in the scope, which may have the bytes that the first row lacks. */
export type FoundFile = FileGrant & { readonly others?: readonly FileGrant[] };

/** Marks the schema of a file's hash in JSON Schema. */
export const FILE_MARK = 'x-hearsay-file';
/** Marks that schema if copies bring their bytes (rule P3). */
export const COPIES_MARK = 'x-hearsay-accepts-copies';
export const FILE_HASH = /^[\da-f]{64}$/;

const INERT_TYPES = [
  '(?:image|audio|video)/[\\w.-]+',
  'text/(?:plain|csv|tab-separated-values|markdown)',
  'application/(?:pdf|json|zip|msword|vnd\\.ms-(?:excel|powerpoint))',
  'application/vnd\\.(?:openxmlformats-officedocument|oasis\\.opendocument)\\.[a-z.]+',
];
const INERT_TYPE = new RegExp(`^(?:${INERT_TYPES.join('|')})$`);

/** Returns a type under which a browser runs no upload as a page, script or style. No type with `+xml` passes. */
export const inertType = (type: string): string =>
  INERT_TYPE.test(type) ? type : 'application/octet-stream';

/** How long the URL of a file counts by default. */
export const FILE_URL_MS = 3_600_000;

/**
 * Takes `scope`, `key`, `hash` and optionally `bytes`, and returns a FoundFile, or null if no row of the scope names the
 * file. A replica below `latestVersion` declines if only a later build could know (rule P1). With `movesOf`, an update's id, it returns lists of a target's and its sources' ids (rule P3). With `unnamedOf`, a list of
 * hashes, it returns those that the caller's scopes do not name (rule P8).
 */
export const FILE: OperationDescription = {
  name: '!file',
  kind: 'query',
  about: 'Finds a file in the rows of a scope',
  arguments: [],
  anonymous: true,
  hasCheck: false,
  ordering: null,
  hasLookup: false,
  administrator: false,
};

/** A scope whose row names a file. */
export interface NamingScope {
  readonly scope: string;
  readonly key: ScopeKey;
}
