/** Replicas and restores report a machine that rounds differently, and keep working (rule A35). */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from '../../../src/index.js';
import { readIndex } from '../../../src/tools/archive/archive-folder.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import { hearsay, HearsayProcess, until } from '../../tools/cli/hearsay-process.js';
import { runCommand } from '../../tools/cli/run-command.js';

const SERVICE = `import { defineService } from 'hearsay';
  import { z } from 'zod';
  export default defineService({
    name: 'decay', version: 1, queries: {},
    tables: { scores: { key: { id: z.string() }, columns: { score: z.number() } } },
    updates: { add: { about: 'Adds', anonymous: true, ordering: 'causal', args: z.object({}),
      apply: (db, _, { id }) => db.put('scores', { id, score: Math.exp(0) }) } },
  });`;

const ON_OTHER_MACHINE = `export { default } from './here.mjs';
  const { exp } = Math;
  Math.exp = (x) => (x > 3.99 ? exp(x) * (1 + Number.EPSILON) : exp(x));`;

describe('a service with Math.exp on machines that round differently', () => {
  let folder: string;
  const at = (name: string): string => join(folder, name);

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-math-'));
    writeFileSync(at('here.mjs'), SERVICE);
    writeFileSync(at('there.mjs'), ON_OTHER_MACHINE);
  });
  after(async () => {
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true, force: true });
  });

  async function serve(name: string, file: string, ...words: string[]) {
    const server = new HearsayProcess(
      ...[
        'serve',
        '--name',
        name,
        '--data',
        at(name),
        '--service',
        at(file),
        '--keep-history',
        '1h',
      ],
      ...['--listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0', ...words],
    );
    const [, address = ''] = await server.untilSaid(/\d: is ready at ws:..(\S+)/);
    const [, url = ''] = await server.untilSaid(/-fe: is ready at (\S+)/);
    return { server, address, url };
  }

  it('is reported by a restore, a replay and both peers', async () => {
    const first = await serve('rm-1', 'here.mjs', '--init');
    const archiver = new HearsayProcess('archive', at('archive'), '--frontend', first.url);
    await archiver.untilSaid(/begins at/);
    await runCommand('update', 'add', '--frontend', first.url);
    await until('the archived update', () => readIndex(at('archive')).segments[0] ?? null);
    await HearsayProcess.endAll();
    expect(first.server.stderr).not.to.contain('MATH');

    const restored = await hearsay(
      'restore',
      at('archive'),
      '--data',
      at('restored'),
      '--service',
      at('there.mjs'),
    );
    expect(restored.stdout + restored.stderr).to.match(
      /warning: .* from the archived cluster .* uses Math.exp/,
    );
    expect(restored.status).to.equal(0);

    const moved = await serve('rm-1', 'there.mjs');
    expect(moved.server.stderr).to.match(/MATH DIFFERS: .* wrote the replayed log/);

    const peer = await serve('rm-2', 'here.mjs', '--join', moved.address);
    await moved.server.untilSaid(/MATH DIFFERS: .* from rm-2/);
    await peer.server.untilSaid(/MATH DIFFERS: .* from rm-1 .* uses Math.exp in \S*here.mjs/);
    const client = await connect([peer.url], { timeoutMs: 60_000 });
    try {
      await until('the status', async () =>
        /^MATH DIFFERS at rm-2/m.exec(statusTable('decay', await client.status())),
      );
      expect((await client.update('add', {}, { minCopies: 2 })).copies).to.equal(2);
    } finally {
      await client.close();
    }
  });
});
