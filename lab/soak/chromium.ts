/** Drives Chromium through Playwright. */

import { execFileSync } from 'node:child_process';
import { chromium } from 'playwright-core';
import type { Browser, Launch } from './browser.js';

export async function launchChromium({ program, profile, onException }: Launch): Promise<Browser> {
  const context = await chromium.launchPersistentContext(profile, {
    executablePath: program,
    handleSIGINT: false,
    handleSIGTERM: false,
    handleSIGHUP: false,
  });
  context.setDefaultTimeout(60_000);
  context.on('weberror', (thrown) => onException(thrown.error().message));
  // Playwright hides the id of the process that it has started.
  const ownChild = ['-P', String(process.pid), '-f', profile];
  return {
    pid: Number(execFileSync('pgrep', ownChild, { encoding: 'utf8' })),
    ended: new Promise((resolve) => context.once('close', resolve)),
    newTab: () => context.newPage(),
    quit: () => context.close(),
  };
}
