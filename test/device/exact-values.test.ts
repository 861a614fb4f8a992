/** A page converts no value that its own column has changed (rule A44). */

import { expect } from 'chai';
import { z } from 'zod';
import { digestOf } from '../../src/base/digest.js';
import { ID_DIGITS } from '../../src/base/rows/row-set.js';
import { Copy } from '../../src/device/copy.js';
import { UNKNOWN_VALUES } from '../../src/device/group-schema.js';
import type { Group } from '../../src/device/group.js';
import { LocalService } from '../../src/device/local-service.js';
import { defineService } from '../../src/engine/service/define.js';
import { sqlite } from './scene.js';

function groupOf(code: z.ZodType, migration?: string): Group {
  const service = defineService({
    name: 'codes',
    version: migration ? 2 : 1,
    migrations: migration ? { 2: migration } : {},
    tables: { items: { key: { id: z.string() }, columns: { code } } },
    scopes: { all: { by: [], tables: ['items'], queries: [], allow: () => true } },
    queries: {},
    updates: {},
  });
  return new LocalService(service).groupNamed('["all"]') as Group;
}

describe('a text in a column that the page has converted to numbers', () => {
  function converted(isKeptAside: boolean): unknown {
    const migration =
      'ALTER TABLE items CONVERT code FROM TEXT TO INTEGER USING length(code) ELSE 0';
    const group = groupOf(z.int(), migration);
    const copy = new Copy(sqlite, group, null);
    const id = digestOf('["items","code"]["a","007"]').slice(0, ID_DIGITS);
    try {
      copy.write([{ at: 0, rows: [[id, 'items', ['a'], { code: '007' }]], removedKeys: [] }]);
      if (!isKeptAside) copy.db.exec(`DELETE FROM ${UNKNOWN_VALUES}`);
      const { renames } = group.readingOf(groupOf(z.string()).layouts);
      return copy.under(renames).db.get('SELECT code FROM items')?.['code'];
    } finally {
      copy.close();
    }
  }

  it('keeps its zeros', () => {
    expect(converted(true)).to.equal(3);
  });

  it('is rejected if release 0.9.0 has stored it without them', () => {
    expect(() => converted(false)).to.throw('another build has changed a row of items');
  });
});
