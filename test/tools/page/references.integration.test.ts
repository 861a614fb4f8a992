/** The console leads from a row to its parent, and reports orphans. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { HearsayProcess } from '../cli/hearsay-process.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

const BOARD = `<img> o'`;

const sourceOf = (references: string): string => `import { defineService } from 'hearsay';
import { z } from 'zod';
const [board, list] = [z.string(), z.int()];
export default defineService({
  name: 'boards', queries: {}, updates: {},
  tables: {
    cards: { key: { id: z.int() }, columns: { board, list: list.optional() }, references: [${references}] },
    lists: { key: { board, n: list }, columns: { title: z.string() } },
  },
  seed(db) {
    const board = ${JSON.stringify(BOARD)};
    for (const n of [1, 2]) db.put('lists', { board, n, title: 'List ' + n });
    db.put('lists', { board: 'other', n: 2, title: 'Other' });
    for (const [id, list] of [2, undefined, 7].entries()) db.put('cards', { id, board, list });
  },
});`;

describe('a reference in the console', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-references-'));
  let up: HearsayProcess | undefined;

  async function restart(references: string): Promise<HearsayProcess> {
    const file = join(folder, 'boards.js');
    await stop();
    writeFileSync(file, sourceOf(references));
    up = new HearsayProcess('up', '1', '1', '--service', file, '--data', join(folder, 'data'));
    await up.untilSaid(/^ready$/m);
    return up;
  }

  async function stop(): Promise<void> {
    up?.kill('SIGTERM');
    await up?.ended;
  }

  after(async () => {
    await closePages();
    await stop();
    rmSync(folder, { recursive: true });
  });

  it('leads to its row, and an older row without a parent is reported', async function () {
    if (executablePath === undefined) return this.skip();
    await restart('');
    const cluster = await restart(
      "{ columns: ['board', 'list'], table: 'lists', onRemove: 'refuse' }",
    );
    const page = await (await sharedBrowser()).newPage();
    await page.goto(`${cluster.urls('fe')[0]?.replace('ws:', 'http:')}/`);
    await page.getByText('ORPHANS: 1 row of cards without a row of lists').first().waitFor();
    const links = page.getByTitle('Show this row of lists');
    await links.first().waitFor();
    expect(await links.allTextContents()).to.deep.equal(['2', '7']);
    await links.first().click();
    await page.locator('.tables tbody tr', { hasText: 'List' }).first().waitFor();
    expect(await page.locator('.tables tbody tr').allTextContents()).to.deep.equal([
      `${BOARD}2List 2`,
    ]);
  });
});
