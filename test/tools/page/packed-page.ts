/** Runs `hearsay up` from the packed package, and opens its page through a cable. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect } from 'chai';
import type { Page } from 'playwright-core';
import { until } from '../../../lab/processes/until.js';
import type { BackupClient } from '../../../src/client/api.js';
import { connect } from '../../../src/index.js';
import { installPacked } from '../../tooling/packed.js';
import { ProjectCopy } from '../../tooling/project-copy.js';
import { closePages, sharedBrowser } from './browser.js';
import { Cable } from './cable.js';

export const SCREENS = {
  desktop: { width: 1280, height: 720 },
  phone: { width: 390, height: 664 },
};

export class PackedPage {
  readonly project = new ProjectCopy([]);
  cable!: Cable;
  #launcher: ChildProcess | undefined;
  readonly #clients: BackupClient[] = [];
  readonly #exceptions: string[] = [];

  async start(...words: string[]): Promise<void> {
    const up = ['up', ...words, '--no-client', '--data', 'data'];
    this.cable = await Cable.open();
    this.#launcher = spawn(await installPacked(this.project), up, { cwd: this.project.folder });
    let said = '';
    this.#launcher.stderr?.on('data', (text) => (said += text));
    await until('the cluster', async () => {
      expect(this.#launcher?.exitCode, said).to.equal(null);
      return /^ready$/m.test(said);
    });
    this.cable.target = Number(/^page \S+:(\d+)\/$/m.exec(said)?.[1]);
  }

  /** Connects past the cable. */
  async connect(user: string): Promise<BackupClient> {
    const client = (await connect([`ws://127.0.0.1:${this.cable.target}`], {
      user,
    })) as BackupClient;
    this.#clients.push(client);
    return client;
  }

  async open(viewport: (typeof SCREENS)['phone'], path = ''): Promise<Page> {
    const page = await (await (await sharedBrowser()).newContext({ viewport })).newPage();
    page.on('pageerror', ({ message }) => this.#exceptions.push(message));
    await page.goto(`http://127.0.0.1:${this.cable.port}/${path}`);
    return page;
  }

  /** Fails if a page has thrown, or has grown wider than its screen. */
  async leave(page: Page): Promise<void> {
    const fits = await page.evaluate('document.documentElement.scrollWidth <= innerWidth');
    this.cable.mend();
    await closePages();
    expect(this.#exceptions.splice(0)).to.deep.equal([]);
    expect(fits, 'the page fits its screen').to.equal(true);
  }

  async stopCluster(): Promise<void> {
    await Promise.all(this.#clients.splice(0).map((client) => client.close()));
    if (this.#launcher?.kill() === true) await once(this.#launcher, 'close');
  }

  async close(): Promise<void> {
    await this.stopCluster();
    this.cable?.close();
    this.project.remove();
  }
}
