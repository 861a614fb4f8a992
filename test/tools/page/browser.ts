/** The browser of this machine, for tests of the page. */

import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Chromium as Debian and others name it; undefined = it is not installed. */
export const executablePath = (process.env.PATH ?? '')
  .split(delimiter)
  .flatMap((folder) =>
    ['chromium', 'chromium-browser', 'google-chrome'].map((name) => join(folder, name)),
  )
  .find(existsSync);

/** What a browser asks the world by itself is left out: nothing but the page is wanted. */
export const ARGUMENTS = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];
