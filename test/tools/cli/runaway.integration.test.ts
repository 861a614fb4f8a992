/** `hearsay serve` with a service whose code runs away, under the real watchdog. The last test adds a second machine. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { HearsayError } from '../../../src/base/errors.js';
import { type Client, connect } from '../../../src/index.js';
import { HearsayProcess, until } from './hearsay-process.js';

const SERVICE = `
import { defineService } from 'hearsay';
import { z } from '${import.meta.resolve('zod')}';
const NUMBERS = 'WITH RECURSIVE c (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c)';
const query = (run) => ({ about: 'A query', args: z.object({}), run });
export default defineService({
  name: 'runaway', version: 1,
  schema: { causal: 'CREATE TABLE notes (id TEXT PRIMARY KEY) WITHOUT ROWID' },
  queries: {
    count: query((db) => db.get('SELECT count(*) AS n FROM notes').n),
    endlessSql: query((db) => db.get(NUMBERS + ' SELECT count(*) FROM c')),
    greedySql: query((db) => db.all(NUMBERS + ' SELECT hex(zeroblob(50000)) AS text FROM c')),
    greedyScript: query(() => { for (const all = []; ; ) all.push(new Array(10000).fill(all.length)); }),
    repetitive: query(() => Array(50000).fill('x'.repeat(100000))),
  },
  updates: {
    add: { about: 'Adds', ordering: 'causal', logs: 'call', args: z.object({ isGreedy: z.boolean().optional() }),
      apply(db, { isGreedy }, { id }) {
        db.run('INSERT INTO notes VALUES (?)', [id]);
        for (const all = []; isGreedy; ) all.push(new Array(10000).fill(all.length));
      } },
    label: { about: 'Also generates a value', ordering: 'causal', apply() {},
      args: z.object({ id: z.string().default(() => crypto.randomUUID()), tag: z.string().regex(/^(a+)+$/) }) },
    tag: { about: 'Has a costly schema', ordering: 'causal', args: z.object({ tag: z.string().regex(/^(a+)+$/) }), apply() {} },
  },
});`;

describe('runaway service code under hearsay serve', () => {
  const data = mkdtempSync(join(tmpdir(), 'hearsay-runaway-'));
  const service = join(data, 'runaway.mjs');
  const machines: { process: HearsayProcess; peers: string }[] = [];
  const { NODE_OPTIONS } = process.env;
  let ann: Client;
  let bob: Client;
  let notes = 0;

  async function start(name: string, ...flags: string[]) {
    const ports = ['--listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0'];
    const process = new HearsayProcess(
      'serve',
      '--name',
      name,
      '--service',
      service,
      '--data',
      data,
      ...ports,
      ...flags,
    );
    const [, peers = ''] = await process.untilSaid(/^\w+: is ready at ws:..(\S+)/m);
    const [, clients = ''] = await process.untilSaid(/-fe: is ready at ws:..(\S+)/);
    machines.push({ process, peers });
    return clients;
  }

  before(async () => {
    writeFileSync(service, SERVICE);
    process.env.NODE_OPTIONS = '--max-old-space-size=300';
    const doors = [await start('a', '--init')];
    ann = await connect(doors, { user: 'ann', timeoutMs: 40_000 });
    bob = await connect(doors, { user: 'bob', timeoutMs: 40_000 });
  });

  after(async () => {
    process.env.NODE_OPTIONS = NODE_OPTIONS ?? '';
    await Promise.all([ann.close(), bob.close()]);
    await HearsayProcess.endAll();
    rmSync(data, { recursive: true });
  });

  const errorOf = (request: Promise<unknown>) =>
    request.then(
      () => 'none',
      (error: HearsayError) => `${error.code}: ${error.message}`,
    );

  async function expectService() {
    await bob.update('add', {});
    expect((await bob.query('count', {}, { consistency: 'fresh' })).value).to.equal(++notes);
  }

  /** The ports are random, so a process that had ended would not answer. */
  const metrics = async () =>
    (
      await Promise.all(
        machines.map(async ({ peers }) => (await fetch(`http://${peers}/metrics`)).text()),
      )
    ).join('');

  it('serves other clients while one repeats an endless query', async () => {
    const errors: string[] = [];
    const isTriedAgain = () => errors.some((error) => error.includes('longer than 100 ms'));
    const repeating = (async () => {
      while (!isTriedAgain()) errors.push(await errorOf(ann.query('endlessSql')));
    })();
    while (!isTriedAgain()) await expectService();
    await repeating;
    for (const error of errors) expect(error).to.match(/^TOO_LARGE: endlessSql ran longer than/);
    expect(await metrics()).to.match(
      /^hearsay_stopped_operations_total\{.*"endlessSql".*\} [1-9]/m,
    );
  });

  for (const name of ['greedySql', 'greedyScript', 'repetitive']) {
    it(`fails ${name} alone`, async () => {
      expect(await errorOf(ann.query(name))).to.match(new RegExp(`^TOO_LARGE: .*${name}`));
      await expectService();
      await metrics();
    });
  }

  for (const [name, place] of Object.entries({ tag: 'replica', label: 'front end' })) {
    it(`refuses arguments on which a schema does not end at a ${place}`, async () => {
      const error = await errorOf(ann.update(name, { tag: `${'a'.repeat(60)}!` }));
      expect(error).to.contain(`TOO_LARGE: the schema of ${name} ran longer than`);
      await expectService();
    });
  }

  it('turns an apply that overruns into a failed update at every replica', async () => {
    await start('b', '--join', machines[0]?.peers ?? '', '--state', 'disk');
    await until('two members in sync', async () => {
      const { members } = await ann.status();
      return members.filter(({ counted }) => counted).length === 2 || null;
    });
    const error = await errorOf(ann.update('add', { isGreedy: true }));
    expect(error).to.match(/^REFUSED: add failed: it exceeded the limit/);
    await expectService();
    await until('equal states with one failed update', async () => {
      for (const { process } of machines) expect(process.stderr).not.to.contain('FATAL ERROR');
      const { members } = await bob.status({ hash: true });
      const states = new Set(members.map((each) => `${each.failedUpdates} ${each.stateHash}`));
      return (states.size === 1 && /^1 [0-9a-f]+$/.test([...states].join())) || null;
    });
  });
});
