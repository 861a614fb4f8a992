/** A secure kv cluster of real processes, and a Chromium profile whose tabs run one script of this folder. */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { type BrowserContext, chromium, type Page } from 'playwright-core';
import { ProcessCluster } from '../../../lab/processes/cluster.js';
import type { Client } from '../../../src/client/api.js';
import { ARGUMENTS, headlessPath } from './browser.js';

/** What a tab needs to open a store. */
export interface Access {
  readonly urls: readonly string[];
  readonly storage: string;
  readonly token: string;
}

export class TabRig {
  /** The uncaught exceptions of all tabs. */
  readonly exceptions: string[] = [];
  readonly #profile = mkdtempSync(join(tmpdir(), 'hearsay-profile-'));
  readonly #servers: Server[] = [];
  #script = '';
  #origin = '';
  #cluster: ProcessCluster | undefined;
  #client: Client | undefined;
  #browser: BrowserContext | undefined;

  /** The exports of `script` become the global `tab`. */
  async start(script: string): Promise<void> {
    const { outputFiles } = await build({
      entryPoints: [fileURLToPath(new URL(script, import.meta.url))],
      bundle: true,
      globalName: 'tab',
      write: false,
    });
    this.#script = outputFiles[0]?.text ?? '';
    this.#origin = await this.newOrigin();
    this.#cluster = await ProcessCluster.start({ replicas: 1, frontends: 1, isSecure: true });
    this.#client = await this.#cluster.client();
    // Unlike a private window, a profile keeps IndexedDB on disk. Chromium does not know the cluster's authority.
    const options = {
      executablePath: headlessPath ?? '',
      args: ARGUMENTS,
      ignoreHTTPSErrors: true,
    };
    this.#browser = await chromium.launchPersistentContext(this.#profile, options);
  }

  /** Serves the script on a new port, which has its own storage and quota. */
  async newOrigin(): Promise<string> {
    const server = createServer(({ url }, response) => {
      const isScript = url === '/tab.js';
      response.setHeader('Content-Type', `text/${isScript ? 'javascript' : 'html'}; charset=utf-8`);
      response.end(isScript ? this.#script : '<div id="app"></div><script src="tab.js"></script>');
    });
    this.#servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  async newTab(origin = this.#origin): Promise<Page> {
    const page = await (this.#browser as BrowserContext).newPage();
    page.on('pageerror', ({ message }) => this.exceptions.push(message));
    await page.goto(origin);
    return page;
  }

  async access(storage: string, user = 'ann'): Promise<Access> {
    const { urls, tokenOf } = (this.#cluster as ProcessCluster).entrance;
    return { urls, storage, token: (await tokenOf?.(user)) ?? '' };
  }

  /** Returns the cluster's value of a counter. */
  async count(key: string): Promise<unknown> {
    return (await (this.#client as Client).query('count', { key }, { consistency: 'fresh' })).value;
  }

  /** Runs `work` while the only front end is dead. */
  async offline<Result>(work: () => Promise<Result>): Promise<Result> {
    await this.#cluster?.kill('fe-1');
    try {
      return await work();
    } finally {
      await this.#cluster?.start('fe-1');
    }
  }

  /** Leaves the first, empty tab, without which Chromium would exit. */
  async closeTabs(): Promise<void> {
    await Promise.all((this.#browser?.pages() ?? []).slice(1).map((page) => page.close()));
  }

  async stop(): Promise<void> {
    await this.#browser?.close();
    await this.#cluster?.close();
    for (const server of this.#servers) server.close();
    rmSync(this.#profile, { recursive: true, force: true });
  }
}
