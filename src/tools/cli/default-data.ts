/**
 * Finds the default data folder of `hearsay up`. In a checkout it is `data/SERVICE`. An installed
 * package uses the user's data folder, because an update replaces the package's folder. Data that an
 * earlier version stored in the package's folder is moved there.
 */

import { existsSync, readdirSync } from 'node:fs';
import { cp, rm } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { FatalError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { hasCode, makeDirectory, renameWithRetries } from '../../platform/files/atomic-file.js';
import { lockFolder } from '../../platform/journal/level-database.js';
import { reasonOf } from '../../platform/files/remedies.js';
import { PACKAGE } from './package.js';
import { userData } from './user-folder.js';

/** Package managers keep several versions in these folders, each with its own `node_modules`. */
const VERSIONS_BESIDE = ['.pnpm', '_npx'];

/** Lists the data folders inside the package at `root` and inside its other versions. */
export function earlierData(root: string): { readonly service: string; readonly folder: string }[] {
  const beside = dirname(resolve(root));
  const versions = dirname(dirname(beside));
  const roots = [
    resolve(root),
    // npm renames the old version like this during an update, and leaves it if deleting fails.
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

const namesIn = (folder: string): readonly string[] => orElse(() => readdirSync(folder), []);

/**
 * Moves the earlier data of one or all services to the user's data folder, under a new name if newer
 * data exists. npm runs this before it deletes the old version (keep-data.mjs), and rolls the update
 * back on a FatalError.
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
      // Fails if a cluster is using the folder.
      const unlock = await lockFolder(found.folder);
      await unlock();
      await makeDirectory(dirname(data));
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
    await renameWithRetries(from, to);
  } catch (error) {
    if (!hasCode(error, 'EXDEV')) throw error;
    const copy = `${to}.unfinished`;
    await rm(copy, { recursive: true, force: true });
    await cp(from, copy, { recursive: true, preserveTimestamps: true });
    await renameWithRetries(copy, to);
    await rm(from, { recursive: true });
  }
}

/** Returns the default data folder of a service. Throws FatalError. */
export async function defaultData(service: string, say: (line: string) => void): Promise<string> {
  // Only a checkout has `src`.
  if (existsSync(join(PACKAGE, 'src'))) return join(PACKAGE, 'data', service);
  await keepEarlierData(say, service);
  const data = userData(service);
  if (existsSync(data)) return data;
  await makeDirectory(dirname(data)).catch((cause: unknown) => {
    const message = `cannot keep data in ${data}: ${reasonOf(cause)}; or give --data DIR`;
    throw new FatalError(message, { cause });
  });
  say(`data are kept in ${data}`);
  return data;
}
