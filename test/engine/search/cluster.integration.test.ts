/** Running replicas build their word indexes, and no export has a trace of them (rule A52). */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect, startCluster } from '../../../src/index.js';
import { runCommand } from '../../tools/cli/run-command.js';
import { RowScene } from '../../device/scene.js';
import { notesOf } from './notes.js';

const service = notesOf({ version: 1, search: ['title', 'body'] });
const note = (id: number, body: string) => ({ ws: 'w', id, method: 'put', title: '', body });

describe('a cluster with a search', function () {
  this.timeout(60_000);

  it('indexes new rows between requests', () => {
    let steps = 0;
    const indexWords: typeof service.indexWords = (db) => service.indexWords(db) && ++steps > 0;
    return RowScene.playIn({ service: { ...service, indexWords }, replicas: 1 }, async (rows) => {
      for (let id = 0; id < 20; id++) await rows.update('write', note(id, 'Café'));
      await rows.scene.becomes('an index of 20 rows', () => steps >= 3);
      expect(await rows.query('find', { words: 'cafe' })).to.have.length(20);
    });
  });

  it('exports no table or seal of the index', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-search-'));
    try {
      await using cluster = await startCluster({ service, replicas: 1 });
      await using client = await connect(cluster.frontends, { user: 'ann' });
      await client.update('write', note(1, 'Straße'));
      const file = join(folder, 'notes.sqlite');
      const ended = await runCommand('export', file, '--frontend', cluster.frontends.join());
      expect(ended.stderr).to.equal('');
      expect(readFileSync(file, 'utf8'))
        .to.include('Straße')
        .and.not.match(/hearsay_sea|strasse/);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
