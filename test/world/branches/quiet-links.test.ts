/** Rare pings on idle links, and the usual ones while something waits (rule K2). */

import { expect } from 'chai';
import { between } from '../../../lab/faults/partitions.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { LIMITS } from '../../../src/base/limits.js';
import { withPings } from '../../../src/client/pinged-connection.js';
import { startWorld, type World } from '../world.js';

const { deadPeerMs, quietMs, pingedClients } = LIMITS;
const MEMBERS = ['rm-1', 'rm-2', 'rm-3'];
/** The simulated network looks at a silent connection twice a second. */
const PROBED_MS = deadPeerMs + 1000;

describe('quiet links', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  async function begin(init: Partial<WorldInit>): Promise<void> {
    world = await startWorld({ frontends: 1, ...init });
    await world.run(15_000);
  }

  function silence(host: string, others: readonly string[]): void {
    for (const [from, to] of between([host], others))
      world.network.cut(from, to, { breakAfterMs: deadPeerMs });
  }

  async function branchAtOffice() {
    const { branches = [] } = await world.until((await world.client(['fe-1'])).status());
    return branches[0];
  }

  it('of an idle branch end only after the quiet time', async () => {
    await begin({ branches: 1 });
    silence('br-1', MEMBERS);
    await world.run(quietMs);
    expect((await branchAtOffice())?.absentSinceMs).to.equal(null);
    await world.run(PROBED_MS);
    expect((await branchAtOffice())?.absentSinceMs).to.be.a('number');
  });

  for (const [writer, reader] of [
    ['br-1', 'fe-1'],
    ['fe-1', 'br-1'],
  ] as const) {
    it(`change a silent relay in the usual time after an update at ${writer}`, async () => {
      await begin({ branches: 1 });
      const relay = (await branchAtOffice())?.relay ?? '';
      const [writing, reading] = [await world.client([writer]), await world.client([reader])];
      silence('br-1', [relay]);
      await world.until(writing.update('add', { key: 'sold', amount: 1 }));
      await world.run(PROBED_MS + 5000);
      expect((await branchAtOffice())?.relay).to.be.oneOf(MEMBERS.filter((name) => name !== relay));
      const { value } = await world.until(reading.query('count', { key: 'sold' }));
      expect(value).to.equal(1);
    });
  }

  it('of clients begin in a crowd, are probed for a request, and end with the crowd', async () => {
    await begin({
      replicas: 1,
      wrapTransport: (host, inner) =>
        host === 'client-1' ? withPings(inner, world.scheduler) : inner,
    });
    const page = await world.client(['fe-1']);
    let losses = 0;
    page.on('disconnected', () => void losses++);
    const crowd = [];
    while (crowd.length < 1.2 * pingedClients) crowd.push(await world.client(['fe-1']));
    await world.run(1000);
    /** Returns whether the page notices a dead link within the usual time. */
    async function notices(meanwhile = (): void => {}): Promise<boolean> {
      const before = losses;
      world.network.cut('fe-1', 'client-1', { breakAfterMs: null });
      meanwhile();
      await world.run(deadPeerMs + 2000);
      const hasNoticed = losses > before;
      await world.run(quietMs);
      expect(losses).to.equal(before + 1);
      world.network.mendAll();
      await world.run(deadPeerMs);
      return hasNoticed;
    }
    expect(await notices()).to.equal(false);
    const ask = (): void =>
      void page.query('get', { key: 'k' }, { timeoutMs: 20_000 }).catch(() => {});
    expect(await notices(ask)).to.equal(true);
    for (const client of crowd.splice(pingedClients - 1)) await world.until(client.close());
    await world.run(1000);
    expect(await notices()).to.equal(true);
  });
});
