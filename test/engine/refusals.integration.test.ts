/** Each place at which a service can refuse, with a refusal that is returned, thrown or dropped. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ConsoleClient } from '../../src/client/api.js';
import { connect, type HearsayError } from '../../src/index.js';
import { HearsayProcess } from '../tools/cli/hearsay-process.js';

const SOURCE = `import { defineService, refuse } from 'hearsay';
import { z } from 'zod';
const args = z.object({ how: z.string() });
const CLOSED = refuse('closed');
function judge(how: string, otherwise?: unknown) {
  if (how === 'pass') return [CLOSED, otherwise][1];
  const refusal = refuse('staff only');
  if (how === 'throw') throw refusal;
  return how === 'return' ? refusal : otherwise;
}
const causal = { ordering: 'causal', args, apply() {} };
export default defineService({
  name: 'guarded',
  tables: { rows: { key: args.shape } },
  authorize: (db, { operation, args }) => operation === 'ruled' ? judge(args.how) : undefined,
  queries: {
    rows: { args: z.object({}), run: (db) => db.all('SELECT how FROM rows') },
    asked: { args, run: (db, { how }) => judge(how, 1) },
    ruled: { args, run: () => 1 },
  },
  updates: {
    checked: { ...causal, check: (db, { how }) => judge(how) },
    merged: { ...causal, apply: (db, { how }) => judge(how, db.put('rows', { how })) },
    ordered: { ordering: 'forced', args, apply: (db, { how }) => judge(how, db.put('rows', { how }) ?? null) },
    logged: { ...causal, logs: 'call', apply: (db, { how }) => judge(how, db.put('rows', { how })) },
    looked: { ...causal, lookup: { found: z.object({}), look: async ({ how }) => judge(await how, {}) } },
  },
});`;

const OPERATIONS = ['ruled', 'asked', 'checked', 'merged', 'ordered', 'looked'];

describe('a refusal of a service file', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-refusals-'));
  let up: HearsayProcess;
  let client: ConsoleClient;

  const outcomeOf = (name: string, how: string): Promise<string> =>
    client[name === 'ruled' || name === 'asked' ? 'query' : 'update'](name, { how }).then(
      () => 'passed',
      (error: unknown) => `${(error as HearsayError).code}: ${(error as HearsayError).message}`,
    );
  const faults = async () => [
    ...(await client.faultsAt('rm-1')),
    ...(await client.faultsAt('fe-1')),
  ];

  before(async () => {
    const file = join(folder, 'guarded.ts');
    writeFileSync(file, SOURCE);
    up = new HearsayProcess(
      'up',
      '1',
      '1',
      '--no-client',
      '--service',
      file,
      '--data',
      join(folder, 'data'),
    );
    await up.untilSaid(/^ready$/m);
    client = (await connect(up.urls('fe'), { user: 'ann' })) as ConsoleClient;
  });

  after(async () => {
    await client?.close();
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true, maxRetries: 5 });
  });

  it('refuses if it is returned, thrown or dropped, writes nothing, and is no fault', async () => {
    for (const name of OPERATIONS) {
      const code = name === 'ruled' ? 'UNAUTHORIZED' : 'REFUSED';
      for (const how of ['return', 'throw', 'drop'])
        expect(await outcomeOf(name, how), `${name} ${how}`).to.equal(`${code}: staff only`);
    }
    expect(await outcomeOf('logged', 'drop')).to.equal('REFUSED: staff only');
    expect((await client.query('rows')).value).to.deep.equal([]);
    expect(await faults()).to.deep.equal([]);
  });

  it('refuses no other call, and nothing if it was made outside a call', async () => {
    for (const name of [...OPERATIONS, 'logged']) {
      const outcomes = await Promise.all([outcomeOf(name, 'drop'), outcomeOf(name, 'pass')]);
      expect(outcomes.at(-1), name).to.equal('passed');
    }
  });
});
