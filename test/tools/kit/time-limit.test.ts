import { AsyncResource } from 'node:async_hooks';
import { expect } from 'chai';
import { playService } from '../../../lab/own-service/play.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { limitingCalls } from '../../../src/tools/kit/time-limit.js';
import { type Part, sampleService } from '../../engine/environment/sample-service.js';

const inScript = AsyncResource.bind((): never => {
  for (;;);
});
const inSql = (db: Database): unknown =>
  db.get('WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n');

describe('a simulation of endless code', () => {
  const workload = { makeUpdate: () => ({ operation: 'note', args: {} }) };
  const CASES: readonly (readonly [Part, (db: Database) => unknown, string])[] = [
    ['run', inSql, 'the query read'],
    ['apply', inScript, 'apply of note'],
    ['check', inScript, 'the check of note'],
    ['schema', inScript, 'a schema of'],
  ];
  for (const [part, code, title] of CASES) {
    it(`names ${title}`, async () => {
      let isDefined = false;
      const service = sampleService(part, (db) => isDefined && code(db));
      isDefined = true;
      const played = limitingCalls(service, (limited) => playService(limited, workload, 1), 700);
      expect(await played.catch(String)).to.match(
        new RegExp(`sample: ${title}.* does not end within 700 ms`),
      );
    });
  }
});
