/** Who can look inside which replica, in a cluster with branches (rule A34). */

import { expect } from 'chai';
import type { Name } from '../../../src/base/ids.js';
import type { InspectingClient } from '../../../src/client/api.js';
import { inspectableIn } from '../../../src/client/status/inspection-notes.js';
import { BranchScene } from './branch-scene.js';

describe('looking inside a replica', () => {
  let scene: BranchScene;

  before(async () => {
    scene = new BranchScene({ branches: 2 });
    await scene.world.start();
  });

  after(() => scene.world.close());

  const clientAt = async (site: string) => (await scene.clientAt(site)) as InspectingClient;

  it('shows at a member and at a branch that an absent branch keeps a record in the log', async () => {
    const client = await clientAt('rm-1');
    await scene.cutOff('br-1');
    await scene.visit(client);
    await scene.world.run(30_000);
    const { name, log } = await scene.world.until(client.inspect('rm-2'));
    const atBranch = await scene.world.until((await clientAt('br-2')).inspect('br-2'));
    scene.reconnect('br-1');
    expect(name).to.equal('rm-2');
    expect(log.items[0]).to.deep.include({
      call: { text: 'add key="visits" amount=1', user: 'till', more: 0 },
      obstacle: { kind: 'peers', names: ['br-1'] },
    });
    expect(atBranch.log.items[0]?.obstacle).to.deep.equal({ kind: 'branches' });
  });

  it('keeps the counts of an origin that has left the timestamps, except for a branch that lacks it', async () => {
    await scene.cutOff('br-1');
    await scene.visit(await clientAt('rm-3'));
    const earlier = String(scene.report('rm-3')['origin']);
    await scene.restart('rm-3');
    await scene.await('the drop', 300_000, () => !scene.originsAt('rm-1').includes(earlier));
    await scene.world.run(3000);
    const shown = await scene.world.until((await clientAt('rm-1')).inspect('rm-1'));
    scene.reconnect('br-1');
    const column = shown.origins.indexOf(earlier);
    const final = shown.log.items.find(({ origin }) => origin === earlier)?.seq ?? -1;
    const countAt = (peer: string) =>
      shown.table.find(({ name }) => name === peer)?.timestamp[column];
    expect([shown.valueTimestamp[column], countAt('rm-2')]).to.deep.equal([final, final]);
    expect(countAt('br-1')).to.be.below(final);
  });

  it('shows a branch only itself, also without a link', async () => {
    const client = await clientAt('br-1');
    await scene.cutOff('br-1');
    expect(inspectableIn(await scene.world.until(client.status()))).to.deep.equal(['br-1']);
    expect(await scene.world.until(client.inspect('br-1'))).to.include({ name: 'br-1' });
    const { code, message } = await scene.failureOf(client.inspect('rm-1'));
    scene.reconnect('br-1');
    expect(`${code} ${message}`).to.match(/^REFUSED .*operates only that branch/);
  });

  it("is declined by a member itself if a branch's front end asks", async () => {
    for (const isAtBranch of [true, false]) {
      const frontend = await scene.world.rawFrontend('rm-1', { isAtBranch });
      frontend.send({ kind: 'inspect', requestId: 9, name: 'rm-1' as Name });
      const answer = () => frontend.received.find((each) => 'requestId' in each);
      await scene.await('the answer', 1000, () => answer() !== undefined);
      expect(answer()?.kind).to.equal(isAtBranch ? 'declined' : 'status-report');
      frontend.vanish();
    }
  });
});
