/** A device and a watched query compare datetimes by their instant, and decide ties as the cluster does (rule A43). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../src/engine/service/define.js';
import { RowScene } from './scene.js';

const [ws, at] = [z.string(), z.iso.datetime({ offset: true })];
const visit = z.object({ ws, id: z.int(), at, rank: z.int().default(0) });

const idsBy = (clauses: string) => ({
  args: z.object({ ws, at: z.string() }),
  run: (
    db: { all(sql: string, params: string[]): { id?: unknown }[] },
    args: { ws: string; at: string },
  ) =>
    db
      .all(`SELECT * FROM visits WHERE ws = ? AND ${clauses}`, [args.ws, args.at])
      .map(({ id }) => id)
      .join(),
});

const service = defineService({
  name: 'visits',
  tables: {
    visits: {
      key: { ws, id: z.int() },
      columns: { at, rank: z.int() },
      indexes: [['at'], ['rank', 'at']],
    },
  },
  scopes: {
    own: { by: ['ws'], tables: ['visits'], queries: ['since', 'equal', 'top'], allow: () => true },
  },
  queries: {
    since: idsBy('at >= ? ORDER BY 3'),
    equal: idsBy('at = ?'),
    top: idsBy('at > ? ORDER BY rank LIMIT 1'),
    remote: {
      args: z.object({ ws, at }),
      run: (db, args) => db.all('SELECT id FROM visits WHERE at = ?', [args.at]).length,
    },
  },
  updates: { add: { ordering: 'causal', args: visit, apply: (db, row) => db.put('visits', row) } },
});

const DAY = '2026-02-03T';

describe('datetimes in local and watched queries', function () {
  this.timeout(30_000);

  it('are compared by their instant, also offline and in a pending update', () =>
    RowScene.playIn({ service }, async (rows) => {
      await rows.update('add', { id: 1, at: `${DAY}05:00:00-05:00` });
      await rows.update('add', { id: 2, at: `${DAY}17:00:00+09:00` });
      const { tab, store, watch } = await rows.open();
      const nine = { at: `${DAY}09:00:00Z` };
      const [since, equal, remote] = [
        watch('since', nine),
        watch('equal', nine),
        watch('remote', nine),
      ];
      for (const shown of [since, remote]) await rows.answered(shown);
      tab.goOffline();
      await store.update('add', { ws: 'w', id: 3, at: `${DAY}10:00:00.0+01:00` });
      const top = watch('top', { at: `${DAY}00:00:00Z` });
      expect([since, equal, top].map((shown) => shown.at(-1)?.value)).to.deep.equal([
        '3,1',
        '3',
        '1',
      ]);
      tab.goOnline();
      await rows.drained(store);
      await rows.agrees(since, 'since', nine);
      await rows.agrees(top, 'top', { at: `${DAY}00:00:00Z` });
      await rows.update('add', { id: 4, at: `${DAY}07:00:00-02:00` });
      await rows.becomes(remote, 'both visits', ({ value }) => value === 2);
    }));

  it('have the same bounds on a device and at the cluster', () =>
    RowScene.playIn({ service }, async (rows) => {
      await rows.update('add', { id: 1, at: `${DAY}01:00:00+01:00` });
      const { tab, watch } = await rows.open();
      const day = { at: '2026-02-03' };
      const midnight = watch('equal', day);
      await rows.answered(midnight);
      await rows.agrees(midnight, 'equal', day);
      tab.goOffline();
      const zoned = watch('equal', { at: `${DAY}09:00:00+09:00[Asia/Tokyo]` });
      expect([midnight, zoned].map((shown) => shown.at(-1)?.value)).to.deep.equal(['1', '1']);
      expect(watch('since', { at: 'today' }).at(-1)?.error?.message).to.include('which is no time');
    }));
});
