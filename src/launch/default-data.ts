/**
 * Where `hearsay up` keeps data that were given no place. In a checkout that is `data/SERVICE`. An installed
 * package is replaced as a whole by its next version, so there it is the user's data folder; what an earlier
 * version kept beside the program is moved there, as far as it is still to be found.
 */

import { existsSync, readdirSync } from 'node:fs';
import { cp, rename, rm } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { FatalError } from '../base/errors.js';
import { hasCode, makeDirectory } from '../storage/atomic-file.js';
import { lockFolder, reasonOf } from '../storage/level-database.js';
import { PACKAGE } from './package.js';
import { PRIVATE, userData } from './user-folder.js';

/** Where package managers keep several versions, each in a folder of its own with `node_modules` in it. */
const VERSIONS_BESIDE = ['.pnpm', '_npx'];

/** Folders in which versions of the package in `root` kept data beside the program, by service. */
export function earlierData(root: string): { readonly service: string; readonly folder: string }[] {
  const beside = dirname(resolve(root));
  const versions = dirname(dirname(beside));
  const roots = [
    resolve(root),
    // npm gives the old version such a name until the new one is there, and where it cannot delete it.
    ...namesIn(beside).flatMap((name) =>
      name.startsWith('.hearsay-') ? [join(beside, name)] : [],
    ),
    ...(VERSIONS_BESIDE.includes(basename(versions))
      ? namesIn(versions).map((name) => join(versions, name, 'node_modules', 'hearsay'))
      : []),
  ];
  const folders = [...new Set(roots)].map((each) => join(each, 'data'));
  return folders.flatMap((data) =>
    namesIn(data).map((service) => ({ service, folder: join(data, service) })),
  );
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

/**
 * Moves what earlier versions kept of `service`, or of all, to the user's data folder, and says so; to a name
 * of its own where there are newer data. npm runs this before it deletes the old version (keep-data.mjs).
 * Throws FatalError: npm then goes back to the old version.
 */
export async function keepEarlierData(
  say: (line: string) => void,
  service: string | null = null,
  root: string = PACKAGE,
  placeOf: (service: string) => string = userData,
): Promise<void> {
  for (const found of earlierData(root)) {
    if (service !== null && service !== found.service) continue;
    const data = freeName(placeOf(found.service));
    const what = `data that an earlier version kept in ${found.folder}`;
    try {
      // Nobody may be writing there.
      const unlock = await lockFolder(found.folder);
      await unlock();
      await makeDirectory(dirname(data), PRIVATE);
      await move(found.folder, data);
    } catch (cause) {
      const why = cause instanceof FatalError ? cause.message : reasonOf(cause);
      throw new FatalError(`${what} cannot be moved to ${data}: ${why}`, { cause });
    }
    say(`${what} are in ${data} now`);
  }
}

function freeName(wanted: string): string {
  let free = wanted;
  for (let count = 1; existsSync(free); count++) free = `${wanted}.earlier-${count}`;
  return free;
}

async function move(from: string, to: string): Promise<void> {
  try {
    await rename(from, to);
  } catch (error) {
    if (!hasCode(error, 'EXDEV')) throw error;
    const copy = `${to}.unfinished`;
    await rm(copy, { recursive: true, force: true });
    await cp(from, copy, { recursive: true, preserveTimestamps: true });
    await rename(copy, to);
    await rm(from, { recursive: true });
  }
}

/** The folder for data that were given no place. Throws FatalError. */
export async function defaultData(service: string, say: (line: string) => void): Promise<string> {
  // A package has the compiled program alone.
  if (existsSync(join(PACKAGE, 'src'))) return join(PACKAGE, 'data', service);
  await keepEarlierData(say, service);
  const data = userData(service);
  if (existsSync(data)) return data;
  await makeDirectory(dirname(data), PRIVATE).catch((cause: unknown) => {
    const message = `cannot keep data in ${data}: ${reasonOf(cause)}; or give --data DIR`;
    throw new FatalError(message, { cause });
  });
  say(`data are kept in ${data}`);
  return data;
}
