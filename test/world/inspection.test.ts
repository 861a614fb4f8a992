/** Who can look inside which replica, in a cluster with branches (rule A34). */

import { expect } from 'chai';
import type { Name } from '../../src/base/ids.js';
import type { InspectingClient } from '../../src/client/api.js';
import { inspectableIn } from '../../src/client/inspection-notes.js';
import { BranchScene } from './branch-scene.js';

describe('looking inside a replica', () => {
  let scene: BranchScene;

  before(async () => {
    scene = new BranchScene({ branches: 1 });
    await scene.world.start();
  });

  after(() => scene.world.close());

  const clientAt = async (site: string) => (await scene.clientAt(site)) as InspectingClient;

  it('shows a member to the office, with the branch that lacks a record', async () => {
    const client = await clientAt('rm-1');
    await scene.cutOff('br-1');
    await scene.visit(client);
    await scene.world.run(3000);
    const { name, log } = await scene.world.until(client.inspect('rm-2'));
    scene.reconnect('br-1');
    expect(name).to.equal('rm-2');
    expect(log.items[0]).to.deep.include({
      call: { text: 'add key="visits" amount=1', user: 'till', more: 0 },
      obstacle: { kind: 'peers', names: ['br-1'] },
    });
  });

  it('shows a branch only itself, also without a link', async () => {
    const client = await clientAt('br-1');
    await scene.cutOff('br-1');
    expect(inspectableIn(await scene.world.until(client.status()))).to.deep.equal(['br-1']);
    expect(await scene.world.until(client.inspect('br-1'))).to.include({ name: 'br-1' });
    const { code, message } = await scene.failureOf(client.inspect('rm-1'));
    scene.reconnect('br-1');
    expect(`${code} ${message}`).to.match(
      /^REFUSED .*for rm-1, connect to a front end at its site/,
    );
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
