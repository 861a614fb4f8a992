import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { expect } from 'chai';
import {
  BranchNetwork,
  canMakeNetwork,
  REPLICA_PORT,
  SITES,
} from '../../lab/chaos/branches/network.js';

const LISTEN = `net.createServer((socket) => socket.on('error', () => {})).listen(${REPLICA_PORT}, () => console.log())`;

describe('the network of a run with branches', () => {
  const network = new BranchNetwork(process.pid);

  after(() => network.machines.close());

  it('lets a branch dial out but not be dialled, and cuts and repairs links', async function () {
    if (!canMakeNetwork()) return this.skip();
    await network.make();
    for (const site of ['office-1', 'shop-1']) {
      const command = [process.execPath, '-e', LISTEN];
      const { stdout } = network.machines.start(SITES.indexOf(site) + 1, command, 'pipe');
      await once(stdout as Readable, 'data');
    }
    expect(await network.droppedDials()).to.equal(0);
    const repair = await network.cut([['shop-2', 'office-1']]);
    const outcomes = await Promise.all([
      network.canDial('shop-1', 'office-1'),
      network.canDial('shop-1', 'shop-1'),
      network.canDial('office-1', 'shop-1'),
      network.canDial('shop-2', 'shop-1'),
      network.canDial('shop-2', 'office-1'),
    ]);
    expect(outcomes).to.deep.equal([true, true, false, false, false]);
    expect(await network.droppedDials()).to.be.at.least(2);
    await repair();
    expect(await network.canDial('shop-2', 'office-1')).to.equal(true);
  });
});
