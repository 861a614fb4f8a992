/** A replica lists the writes that arrive after a drop, and none that it only replays (rule N4). */

import { expect } from 'chai';
import { z } from 'zod';
import { build, Members } from './two-members.js';

const key = { id: z.int() };
const WITH_PHONE = build(1, { people: { key, columns: { phone: z.string() } }, notes: { key } });

describe('a release that drops names', function () {
  this.timeout(60_000);
  let members: Members;
  afterEach(() => members.world.close());

  const listedAt = (name: string): string[] => {
    const { database } = members.world.replica(name);
    const table = 'hearsay_failed_updates';
    if (!database?.get('SELECT 1 FROM sqlite_schema WHERE name = ?', [table])) return [];
    const rows = database.all<{ error: string }>(`SELECT error FROM ${table}`);
    return rows.map(({ error }) => /"phone":"(\w+)"/.exec(error)?.[1] ?? error);
  };

  for (const [what, dropping] of [
    ['column', build(2, { people: { key }, notes: { key } }, 'ALTER TABLE people DROP phone')],
    ['table', build(2, { notes: { key } }, 'DROP TABLE people')],
  ] as const) {
    for (const operation of ['put', 'force']) {
      it(`lists only a late ${operation} to the ${what}, also after two kills`, async () => {
        members = await Members.start(WITH_PHONE, 3);
        await members.put('rm-1', 'people', { id: 1, phone: 'early' }, operation);
        await members.release('rm-3', dropping, 'crash');
        expect(listedAt('rm-3')).to.deep.equal([]);
        await members.put('rm-1', 'people', { id: 2, phone: 'late' }, operation);
        expect(listedAt('rm-3')).to.deep.equal(['late']);
        await members.release('rm-3', dropping, 'crash');
        expect(listedAt('rm-3')).to.deep.equal(['late']);
      });
    }
  }
});
