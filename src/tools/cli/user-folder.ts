/** The folder in which a user's programs keep their data, on each system. */

import { statSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';
import { FatalError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';

/** The facts about the system that determine the data folder. */
export interface Account {
  readonly platform: NodeJS.Platform;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The home folder in the user database, regardless of the environment, or null. */
  readonly home: () => string | null;
  /** The owner's user id for the path, or for its nearest existing parent. */
  readonly ownerOf: (path: string) => number;
}

const account: Account = {
  platform: process.platform,
  environment: process.env,
  home: () => orElse(() => userInfo().homedir, null),
  ownerOf: (path) =>
    statSync(path, { throwIfNoEntry: false })?.uid ?? account.ownerOf(dirname(path)),
};

/** Returns this user's data folder for a service. Throws FatalError if the user has no home folder. */
export function userData(service: string, from: Account = account): string {
  const { platform, environment, home, ownerOf } = from;
  // sudo may pass on its caller's folders. Files that root writes there would lock the caller out.
  const caller = environment.SUDO_UID;
  const given = (name: string): string | undefined => {
    const path = environment[name];
    if (path === undefined || !isAbsolute(path)) return undefined;
    return caller !== undefined && caller !== '0' && String(ownerOf(path)) === caller
      ? undefined
      : path;
  };
  const inHome = (...path: readonly string[]): string => {
    const folder = given(platform === 'win32' ? 'USERPROFILE' : 'HOME') ?? home();
    if (folder !== null && isAbsolute(folder)) return join(folder, ...path);
    throw new FatalError(
      'this user has no home folder to keep data in: give --data DIR, or --ephemeral to keep nothing',
    );
  };
  switch (platform) {
    case 'win32':
      return join(given('LOCALAPPDATA') ?? inHome('AppData', 'Local'), 'hearsay', 'data', service);
    case 'darwin':
      return join(inHome('Library', 'Application Support'), 'hearsay', service);
    default:
      // A relative path is to be ignored (XDG Base Directory Specification).
      return join(given('XDG_DATA_HOME') ?? inHome('.local', 'share'), 'hearsay', service);
  }
}
