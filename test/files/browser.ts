/** Devices and pages for the tests of files in Chromium. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { type BrowserContext, chromium } from 'playwright-core';
import { ARGUMENTS, headlessPath } from '../tools/page/browser.js';
import { closedLater, newFolder } from './support.js';

/** A profile on disk, because a private one keeps IndexedDB in memory. */
export const newDevice = async (): Promise<BrowserContext> =>
  closedLater(
    await chromium.launchPersistentContext(newFolder(), {
      executablePath: headlessPath ?? '',
      args: ARGUMENTS,
    }),
  );

export async function servePage(script: string): Promise<string> {
  const stdin = { contents: script, resolveDir: fileURLToPath(new URL('.', import.meta.url)) };
  const { outputFiles } = await build({ stdin, bundle: true, write: false, minify: true });
  const server = createServer(({ url }, response) =>
    response
      .setHeader('Connection', 'close')
      .end(
        url === '/' ? '<!doctype html><body><script src="page.js"></script>' : outputFiles[0]?.text,
      ),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(closedLater(server).address() as AddressInfo).port}`;
}
