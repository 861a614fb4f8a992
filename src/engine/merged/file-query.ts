/** Answers the query `!file`, which decides every right to a file (rule P1). */

import type { Claims } from '../../base/claims.js';
import { HearsayError } from '../../base/errors.js';
import { FILE_HASH, type FileGrant, type NamingScope } from '../../base/file-reference.js';
import { LIMITS } from '../../base/limits.js';
import type { ScopePrefix } from '../../base/rows/rows-query.js';
import { alternatives, show } from '../../base/text/phrases.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import {
  fileColumnsOf,
  fileIdOf,
  grantIn,
  NAMING_ROWS,
  type Place,
  placesNaming,
} from './file-columns.js';
import { type FileMoves, sourcesFor } from './file-moves.js';
import type { Scope } from './scope.js';

interface Scopes {
  readonly byName: ReadonlyMap<string, Scope>;
  admit(
    db: Database,
    scope: Scope,
    prefix: readonly SqlValue[],
    user: string,
    claims?: Claims,
  ): void;
}

interface Reader {
  readonly scopes: Scopes | undefined;
  readonly db: Database;
  readonly moves: FileMoves | undefined;
  readonly version: number;
  readonly hasSpareFileUnder: (prefix: readonly SqlValue[]) => boolean;
}

type Args = Readonly<Record<string, unknown>>;

/** Throws HearsayError UNAUTHORIZED if the caller may not hold the scope. */
type Admit = (place: Place) => void;

/** Throws HearsayError UNAUTHORIZED if the arguments name a scope that the caller may not hold. */
export function answerFile(
  reader: Reader,
  { args, user }: { readonly args: Args; readonly user: string },
  claims: Claims | undefined,
): FileGrant | null | string[] | string[][] | NamingScope[] {
  const admit: Admit = ({ scope, prefix }) =>
    reader.scopes?.admit(reader.db, scope, prefix, user, claims);
  if ('movesOf' in args) {
    const mayRead = judgeOf(admit);
    return (reader.moves?.of(args['movesOf'], user) ?? []).flatMap((move) => {
      const places = [move.target, ...sourcesFor(move, mayRead)];
      return places.length === 1 ? [] : [places.map((place) => fileIdOf(move.file, place))];
    });
  }
  if ('scopesOf' in args) return scopesOf(reader, args['scopesOf'], judgeOf(admit));
  return 'unnamedOf' in args
    ? unnamedOf(reader, args['unnamedOf'], judgeOf(admit))
    : grantOf(reader, args, admit);
}

/** Runs `allow` once for each place. */
function judgeOf(admit: Admit): (place: Place) => boolean {
  const verdicts = new Map<string, boolean>();
  const judge = (place: Place): boolean => {
    try {
      admit(place);
      return true;
    } catch (error) {
      if (error instanceof HearsayError && ['UNAUTHORIZED', 'REFUSED'].includes(error.code))
        return false;
      throw error;
    }
  };
  return (place) => {
    const name = JSON.stringify([place.scope.name, place.prefix]);
    if (!verdicts.has(name)) verdicts.set(name, judge(place));
    return verdicts.get(name) === true;
  };
}

function hashIn(given: unknown): string {
  if (typeof given === 'string' && FILE_HASH.test(given)) return given;
  throw new HearsayError(
    'INVALID',
    `a file's hash is its SHA-256 in lower-case hex, not ${show(given)}`,
  );
}

/** Returns the hashes that no row names which the caller may read. A file of very many rows counts as named. */
function unnamedOf(
  { db, scopes }: Reader,
  hashes: unknown,
  mayRead: (place: Place) => boolean,
): string[] {
  if (!Array.isArray(hashes) || hashes.length > LIMITS.reviewedFiles)
    throw new HearsayError('INVALID', `unnamedOf takes up to ${LIMITS.reviewedFiles} hashes`);
  const columns = fileColumnsOf(scopes);
  return hashes.map(hashIn).filter((hash) => {
    const places = placesNaming(db, columns, hash);
    return places.length < NAMING_ROWS && !places.some(mayRead);
  });
}

/** Returns the scopes that name a hash, as far as the caller may read them. */
function scopesOf(
  { db, scopes }: Reader,
  hash: unknown,
  mayRead: (place: Place) => boolean,
): NamingScope[] {
  return placesNaming(db, fileColumnsOf(scopes), hashIn(hash))
    .filter(mayRead)
    .map(({ scope, prefix }) => ({
      scope: scope.name,
      key: scope.fieldsOf(prefix as ScopePrefix),
    }));
}

/** Makes the front end ask the next replica. */
const forLaterBuild = ({ version }: Reader): HearsayError =>
  new HearsayError(
    'UNAVAILABLE',
    `version ${version} of the service cannot find the files of a later version: finish the release, then retry`,
  );

function grantOf(reader: Reader, args: Args, admit: Admit): FileGrant | null {
  const { db, scopes } = reader;
  const { scope: name, key, bytes } = args;
  const isBehind = Number(args['latestVersion']) > reader.version;
  const all = fileColumnsOf(scopes);
  const columns = all.filter(({ scope }) => scope.name === name);
  const scope = columns[0]?.scope;
  if (scope === undefined) {
    if (isBehind) throw forLaterBuild(reader);
    const choice = alternatives(String(name), [...new Set(all.map((each) => each.scope.name))]);
    throw new HearsayError('INVALID', `no scope ${show(name)} has a file column; ${choice}`);
  }
  const hash = hashIn(args['hash']);
  const place = placeIn(scope, key);
  admit(place);
  for (const column of columns) {
    const grant = grantIn(db, column, { hash, bytes }, place.prefix);
    if (grant !== undefined) return grant;
  }
  if (isBehind && reader.hasSpareFileUnder(place.prefix)) throw forLaterBuild(reader);
  return null;
}

/** Throws HearsayError INVALID for a wrong key. */
export const placeIn = (scope: Scope, key: unknown): Place => ({
  scope,
  prefix: scope.prefixOf(scope.by.map((each): unknown => Reflect.get(Object(key) as object, each))),
});
