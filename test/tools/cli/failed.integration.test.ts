/** `hearsay failed` on real processes, from the first failure through a backup to the retry. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { FailedListing } from '../../../src/client/admin/failed-updates.js';
import { optionsOf, refusalOf } from './command-line.js';
import { hearsay, HearsayProcess } from './hearsay-process.js';
import { runCommand } from './run-command.js';

const boardWith = (onConflict: string): string => `
  import { defineService } from 'hearsay';
  import { z } from '${import.meta.resolve('zod')}';
  const LIST = 'SELECT title, votes FROM tasks ORDER BY title';
  export default defineService({
    name: 'board',
    version: 1,
    schema: { causal: 'CREATE TABLE tasks (title TEXT PRIMARY KEY, votes INTEGER) WITHOUT ROWID' },
    visibleState: [LIST],
    queries: { tasks: { about: 'All tasks', anonymous: true, args: z.object({}), run: (db) => db.all(LIST) } },
    updates: {
      vote: {
        about: 'Vote for a task', ordering: 'causal', logs: 'call', args: z.object({ title: z.string() }),
        apply: (db, { title }) => db.run('INSERT INTO tasks VALUES (?, 1) ${onConflict}', [title]),
      },
    },
  });`;

describe('hearsay failed', () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-failed-'));
  });
  after(async () => {
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true, force: true });
  });

  async function startBoard(data: string, onConflict: string): Promise<HearsayProcess> {
    const file = join(folder, 'board.mjs');
    writeFileSync(file, boardWith(onConflict));
    const up = new HearsayProcess(
      'up',
      '1',
      '2',
      '--service',
      file,
      '--data',
      join(folder, data),
      '--no-client',
    );
    await up.untilSaid(/^ready$/m);
    return up;
  }

  it('retries and discards nothing unless an id or --all is given', async () => {
    for (const line of ['failed discard', 'failed retry some:1 --all']) {
      expect(await refusalOf(optionsOf(line))).to.contain('either the id of an update or --all');
    }
  });

  it('lists failed updates, and resolves them in a cluster restored from a backup', async () => {
    const broken = await startBoard('first', '');
    const vote = () => runCommand('update', 'vote', 'title=tea', '--user', 'ann');
    expect(await vote()).to.include({ status: 0 });
    for (const { status, stderr } of [await vote(), await vote()]) {
      expect(status).to.equal(1);
      expect(stderr).to.contain('UNIQUE constraint failed: tasks.title');
    }
    expect((await runCommand('status')).stdout).to.contain('failed updates: 2 at rm-1, 2 at rm-2');
    const metrics = await fetch(`${broken.urls('rm')[0]?.replace('ws:', 'http:')}/metrics`);
    expect(await metrics.text()).to.match(/^hearsay_failed_updates\S* 2$/m);
    const tooEarly = await runCommand('failed', 'retry', '--all');
    expect(tooEarly.status).to.equal(1);
    expect(tooEarly.stdout)
      .to.contain('vote {"title":"tea"}')
      .and.contain('0 retried, 2 still failed');
    await runCommand('backup', join(folder, 'backup'));
    broken.kill('SIGTERM');
    await broken.ended;

    await hearsay('restore', join(folder, 'backup'), '--data', join(folder, 'second'));
    await startBoard('second', 'ON CONFLICT DO UPDATE SET votes = votes + 1');
    const { updates } = JSON.parse((await runCommand('failed', '--json')).stdout) as FailedListing;
    const retry = () => runCommand('failed', 'retry', '--', updates[0]?.id ?? '');
    expect(await retry()).to.include({ status: 0, stdout: '1 retried, 0 still failed\n' });
    expect(await retry()).to.include({ status: 2 });
    expect((await runCommand('failed', 'discard', '--all')).stdout).to.equal(
      '1 discarded, 0 still failed\n',
    );
    expect((await runCommand('failed')).stdout).to.equal('no failed updates\n');
    expect((await runCommand('query', 'tasks')).stdout).to.equal('[{"title":"tea","votes":2}]\n');
  });
});
