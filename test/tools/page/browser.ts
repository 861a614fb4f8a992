/** The browser of this machine, for tests of the page. */

import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Browser } from 'playwright-core';

const findProgram = (...names: readonly string[]): string | undefined =>
  (process.env.PATH ?? '')
    .split(delimiter)
    .flatMap((folder) => names.map((name) => join(folder, name)))
    .find(existsSync);

/** Chromium as Debian and others name it; undefined = it is not installed. */
export const executablePath = findProgram('chromium', 'chromium-browser', 'google-chrome');

/** The same engine without windows, which opens a page in less than half the CPU time. */
export const headlessPath = findProgram('chromium-headless-shell') ?? executablePath;

export const firefoxPath = findProgram('firefox', 'firefox-esr');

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
  const browser = await chromium.launch({ executablePath: headlessPath ?? '', args: ARGUMENTS });
  // scripts/isolate-tests.mjs emits this event.
  process.once('testsEnded', () => void browser.close());
  return browser;
}

/** Closes all pages of the shared browser, and discards their storage. */
export async function closePages(): Promise<void> {
  for (const context of (await launched)?.contexts() ?? []) await context.close();
}
