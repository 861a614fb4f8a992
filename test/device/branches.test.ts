/** A device fetches its rows from any site, and never shows an older state after a move (rules A41, A42, K4). */

import { expect } from 'chai';
import type { QueryState } from '../../src/offline/api.js';
import { changesOf } from '../offline/scene.js';
import { between, cut, mend } from '../world/crowd.js';
import { RowScene } from './scene.js';

const SITES = { replicas: 1, branches: 2, frontends: 0, serves: true };
const linkOf = (branch: string) => between([branch], ['rm-1']);

const votesIn = ({ value }: QueryState): number | undefined =>
  (value as { votes: number }[] | undefined)?.reduce((sum, { votes }) => sum + votes, 0);

describe('the rows of a scope at branches', function () {
  this.timeout(30_000);

  it('come from a branch without a link, and follow a device from site to site', () =>
    RowScene.playIn(SITES, async (rows) => {
      const { scene } = rows;
      const { world } = scene;
      const office = world.newClient(['rm-1'], { user: 'bob' }).client;
      const vote = { ws: 'w', id: 'i0' };
      await office.update('fill', { ws: 'w', from: 0, count: 20 });
      await scene.becomes('the rows at the branches', () =>
        world.branches.every(({ database }) => database?.get('SELECT 1 FROM issues')),
      );
      cut(world, [...linkOf('br-1'), ...linkOf('br-2')], 0);
      await office.update('vote', { ...vote, votes: 100 });

      const { store, watch, received, moveTo } = await rows.open({ site: 'br-1' });
      const shown = watch('counts');
      const untilLive = (votes: number) =>
        rows.becomes(
          shown,
          `${votes} votes`,
          (state) =>
            votesIn(state) === votes && state.guarantee !== 'cached' && !state.isOptimistic,
        );
      expect((await untilLive(0)).guarantee).to.equal('causal');
      await store.update('vote', vote);
      await untilLive(1);

      // The second branch lacks that vote, so the device keeps its own rows.
      moveTo('br-2');
      await rows.becomes(shown, 'a cached answer', ({ guarantee }) => guarantee === 'cached');
      await store.update('vote', { ...vote, votes: 10 });
      await world.pause(20_000);
      expect(shown.at(-1)).to.include({ guarantee: 'cached', isOptimistic: true });
      mend(world, [...linkOf('br-1'), ...linkOf('br-2')]);
      await untilLive(111);

      moveTo('rm-1');
      await office.update('vote', { ...vote, votes: 1000 });
      await untilLive(1111);
      expect(changesOf(shown.map(votesIn))).to.deep.equal([undefined, 0, 1, 11, 111, 1111]);
      expect(received.rows).to.be.within(100, 110);
    }));
});
