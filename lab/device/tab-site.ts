/** Serves one bundled script to the tabs of a Chromium profile. The script sets the global `tab`. */

import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import type { BrowserContext, Page } from 'playwright-core';
import { PACKAGE } from '../../src/tools/cli/package.js';
import type { TrackerTab } from './tracker-tab.js';

export const TRACKER_SCRIPT = `
  import { defineService, refuse } from 'hearsay';
  import { onDevice } from 'hearsay/device';
  import { openStore } from 'hearsay/offline';
  import { newTab } from './dist/lab/device/tracker-tab.js';
  globalThis.tab = newTab({ defineService, refuse, onDevice, openStore });`;

export class TabSite {
  readonly origin: string;
  readonly gzippedBytes: number;
  readonly #server: Server;

  /** The script's imports are resolved from `folder`. */
  static async start(contents: string, folder = PACKAGE): Promise<TabSite> {
    const { outputFiles } = await build({
      stdin: { contents, resolveDir: folder },
      bundle: true,
      minify: true,
      write: false,
    });
    const script = outputFiles[0]?.text ?? '';
    const server = createServer(({ url }, response) => {
      const isScript = url === '/tab.js';
      response.setHeader('Content-Type', `text/${isScript ? 'javascript' : 'html'}; charset=utf-8`);
      response.end(isScript ? script : '<script src="tab.js"></script>');
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return new TabSite(server, gzipSync(script).length);
  }

  private constructor(server: Server, gzippedBytes: number) {
    this.#server = server;
    this.gzippedBytes = gzippedBytes;
    this.origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  async newTab(browser: BrowserContext): Promise<Page> {
    const page = await browser.newPage();
    await page.goto(this.origin);
    return page;
  }

  close(): void {
    this.#server.close();
  }
}

/** Calls a method of the page's `tab`. */
export const call = <Name extends keyof TrackerTab>(
  page: Page,
  name: Name,
  ...given: Parameters<TrackerTab[Name]>
): Promise<Awaited<ReturnType<TrackerTab[Name]>>> =>
  page.evaluate(`tab.${name}(...${JSON.stringify(given)})`);
