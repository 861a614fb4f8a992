/**
 * The note that bytes must follow their row, and when they may (rule P3). A note is its target's id, a dot, and the
 * digest of its source's scope. The notes of **joint sources** end with a digest of those sources, and their number.
 */

import { digestOf } from '../../base/digest.js';
import { hashIn, isFileId, scopeDigestIn, sizeIn } from './file-ids.js';

/** Returns the notes of a target that gets its bytes once all these sources have them. */
export function movesOf(target: string, sources: readonly string[]): string[] {
  const joint = sources.length > 1 ? `.${digestOf(sources.join())}-${sources.length}` : '';
  return sources.map((source) => `${target}.${scopeDigestIn(source)}${joint}`);
}

export const targetIn = (move: string): string => move.slice(0, move.indexOf('.'));

export const sourceIn = (move: string): string =>
  `${hashIn(move)}-${move.split('.')[1]}-${sizeIn(targetIn(move))}`;

export const isMove = (text: string): boolean =>
  /^[^.]+\.[\da-f]{32}(\.[\da-f]{32}-\d{1,4})?$/.test(text) && isFileId(targetIn(text));

interface Claim {
  readonly target: string;
  readonly sources: string[];
  readonly count: number;
}

/** Omits joint sources while some of their notes are still on the way. */
function claimsIn(moves: Iterable<string>): Claim[] {
  const claims = new Map<string, Claim>();
  for (const move of moves) {
    const [target = '', scope, joint = `${scope}-1`] = move.split('.');
    const claim = claims.get(target + joint) ?? {
      target,
      sources: [],
      count: Number(joint.slice(33)),
    };
    claims.set(target + joint, claim);
    claim.sources.push(sourceIn(move));
  }
  return [...claims.values()].filter(({ sources, count }) => sources.length === count);
}

/** Returns, for each target whose bytes may follow now, the stored file that has them. */
export function originsOf(
  moves: Iterable<string>,
  isStored: (id: string) => boolean,
): Map<string, string> {
  const origins = new Map<string, string>();
  const originOf = (id: string): string | undefined => (isStored(id) ? id : origins.get(id));
  const hasBytes = (id: string): boolean => originOf(id) !== undefined;
  const claims = claimsIn(moves);
  for (;;) {
    const begun = claims.filter(
      ({ target, sources }) => !origins.has(target) && sources.some(hasBytes),
    );
    const met = metTogether(begun, hasBytes);
    if (met.length === 0) return origins;
    for (const { target, sources } of met)
      origins.set(target, sources.map(originOf).find(Boolean) as string);
  }
}

/** Two concurrent copies may each count the other's target as a source. */
function metTogether(
  claims: readonly Claim[],
  hasBytes: (id: string) => boolean,
): readonly Claim[] {
  const targets = new Set(claims.map(({ target }) => target));
  const met = claims.filter(({ sources }) =>
    sources.every((id) => hasBytes(id) || targets.has(id)),
  );
  return met.length === claims.length ? met : metTogether(met, hasBytes);
}
