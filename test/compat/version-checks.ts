/** Finds comparisons with a protocol, cluster or format version in formatted source text. */

const COMMENTS_AND_DEFAULTS = /\/\*[^]*?\*\/|(?<= )\/\/ .*| \?\? \w+/g;
const COMPARISON = /(\S+)(?=\s(?:[<>]=?|[!=]==)\s+(\S+))/g;
const VERSION =
  /protocol|format\b|_VERSION|configuration\.version|\bversions\[|versionOf|\.since\b/i;
const NO_NUMBER = /^(?:'|null|undefined)/;

/** In the cores, `version` is the cluster's. Elsewhere it may be a service's, which is never compared with a constant. */
const isBareVersion = (path: string, one: string, other: string): boolean =>
  /^[(!]*version\b/.test(one) &&
  (/^src\/(?:log|replica|frontend)\//.test(path) ||
    (!path.startsWith('src/engine/') && /^(?:\d|[A-Z_]{2})/.test(other)));

export function versionChecksIn(path: string, text: string): string[] {
  return [...text.replace(COMMENTS_AND_DEFAULTS, '').matchAll(COMPARISON)]
    .filter(([, left = '', right = '']) => {
      if (NO_NUMBER.test(right)) return false;
      if (VERSION.test(left) || VERSION.test(right)) return true;
      return isBareVersion(path, left, right) || isBareVersion(path, right, left);
    })
    .map(([, left, right]) => `${path}: ${left} with ${right}`);
}
