/**
 * Lets a service import the hearsay of the running command, in place of an earlier release in its folder. `defineService` builds
 * much of the engine, so an upgrade of the command would otherwise keep the earlier release's faults.
 */

import { readFileSync } from 'node:fs';
import nodeModule, { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { orElse } from '../../base/or-else.js';
import { manifest, PACKAGE } from '../cli/package.js';

export const HEARSAY = /^hearsay(?:$|\/(?!package\.json$))/;

const compare = (one: string, other: string): number =>
  one.localeCompare(other, 'en', { numeric: true });

/** Its imports name the other files of the library by their contents. */
const entryOf = (folder: string): string =>
  readFileSync(join(folder, 'dist/src/library/index.js'), 'utf8');

/** Whether a file in this folder would import an earlier build. A later release stays, because the service may use its features. */
export const hasEarlierHearsay = (folder: string): boolean =>
  orElse(() => {
    const path = createRequire(join(folder, 'service.js')).resolve('hearsay/package.json');
    const { version } = JSON.parse(readFileSync(path, 'utf8')) as { version: string };
    const isReplaced = compare(version, manifest().version) <= 0;
    return isReplaced && entryOf(dirname(path)) !== entryOf(PACKAGE);
  }, false);

let isRedirected = false;

/** Redirects this thread's further imports of hearsay, also those of packages, if the file would get an earlier build. */
export function provideOwnEngine(file: string): void {
  if (isRedirected || !hasEarlierHearsay(dirname(file))) return;
  isRedirected = true;
  const own = `${pathToFileURL(PACKAGE).href}/`;
  nodeModule.registerHooks({
    resolve(specifier, context, next) {
      let { parentURL } = context;
      if (HEARSAY.test(specifier)) parentURL = `${own}package.json`;
      // Kysely is the service's dependency, and not the command's.
      else if (specifier === 'kysely' && parentURL?.startsWith(own) === true)
        parentURL = pathToFileURL(file).href;
      return next(specifier, { ...context, parentURL });
    },
  });
}
