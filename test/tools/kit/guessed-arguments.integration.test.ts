import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect } from 'chai';

const urlOf = (path: string): string => new URL(`../../../src/${path}`, import.meta.url).href;

const PROGRAM = `
  import { z } from 'zod';
  import { defineService } from '${urlOf('engine/service/define.js')}';
  import { checkConvergence } from '${urlOf('tools/kit/check-convergence.js')}';
  const query = (fields, run) => ({ about: 'Reads', args: z.object(fields), run });
  const service = defineService({
    name: 'own', version: 1, limits: { applyMs: 600_000 },
    tables: { sales: { key: { id: z.string() } } },
    updates: { sell: { about: 'Sells', ordering: 'causal', args: z.object({}), apply: (db) => db.put('sales', { id: 'a' }) } },
    queries: {
      days: query({ lastDay: z.string() }, (db, { lastDay }) => {
        for (const days = []; String(days.length) !== lastDay; ) days.push(new Array(1440).fill(0));
      }),
      endless: query({}, (db) => db.get('WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n')),
      chart: query({ sinceMs: z.number() }, (db, { sinceMs }) => {
        const seconds = new Array(Math.ceil((Date.now() - sinceMs) / 1000)).fill(0);
        return [seconds, db.get('SELECT id FROM sales') && db.all('SELECT id FROM sales WHERE "atMs" > 0')];
      }),
    },
  });
  const makeUpdate = () => ({ operation: 'sell', args: {}, user: 'ann' });
  console.log((await checkConvergence(service, { makeUpdate, histories: 1, updates: 2 })).warnings);`;

describe('the arguments that checkConvergence guesses', () => {
  it('exhaust no heap, and hide no mistake of a later query', async () => {
    const words = ['--max-old-space-size=2048', '--input-type=module', '-e', PROGRAM];
    const { stdout } = await promisify(execFile)(process.execPath, words);
    expect(stdout).to.contain('own.chart, "atMs" is no column');
  });
});
