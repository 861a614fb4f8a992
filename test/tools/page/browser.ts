/** The browser of this machine, for tests of the page. */

import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Browser } from 'playwright-core';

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

let launched: Promise<Browser> | undefined;

/** Returns the browser that all tests of this process share. Each `newPage` has its own storage. */
export const sharedBrowser = (): Promise<Browser> => (launched ??= launch());

async function launch(): Promise<Browser> {
  const { chromium } = await import('playwright-core');
  const browser = await chromium.launch({ executablePath: executablePath ?? '', args: ARGUMENTS });
  // scripts/isolate-tests.mjs emits this event.
  process.once('testsEnded', () => void browser.close());
  return browser;
}

/** Closes all pages of the shared browser, and discards their storage. */
export async function closePages(): Promise<void> {
  for (const context of (await launched)?.contexts() ?? []) await context.close();
}
