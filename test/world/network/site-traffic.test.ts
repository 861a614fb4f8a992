/** Quiet members are quiet (rules A37, H). */

import { expect } from 'chai';
import { measureSiteTraffic } from '../../../bench/site-traffic.js';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import { startWorld } from '../world.js';

describe('twelve distant sites', () => {
  it('each use under 100 MB in an idle day, and together under 12 kB for an update', async () => {
    const sites = 12;
    const { idleSecond, update } = await measureSiteTraffic({
      sites,
      roundTripMs: 40,
      seconds: 12,
    });
    expect(((2 * idleSecond.bytes) / sites) * 86_400).to.be.within(10e6, 100e6);
    expect(update.bytes).to.be.within(80 * (sites - 1), 12_000);
    expect(update.frames).to.be.below(100);
  });
});

describe('branches', () => {
  it('each use under 2 MB in an idle day and under 1 kB for an update, however many there are', async () => {
    const perBranch = async (branches: number): Promise<number> => {
      const init = { sites: branches + 1, isStar: true, roundTripMs: 40, seconds: 40 };
      const { idleSecond, update, read } = await measureSiteTraffic(init);
      expect((idleSecond.bytes / branches) * 86_400).to.be.within(3e4, 2e6);
      expect(read.bytes).to.be.below(update.bytes / 10);
      return update.bytes / branches;
    };
    const [few, many] = [await perBranch(3), await perBranch(12)];
    expect(few).to.be.within(80, 1000);
    expect(many / few).to.be.below(1.3);
  }).timeout(60_000);
});

describe('a steady stream of gossip', () => {
  it("replaces a backup's frequent heartbeats, but not the primary's", async () => {
    const counts = new Map<string, number>();
    const world = await startWorld({
      replicas: 2,
      wrapTransport: (host, inner) =>
        new TappedTransport(inner, {
          onReceive: (messages) => {
            const { length } = messages.filter(({ kind }) => kind === 'heartbeat');
            counts.set(host, (counts.get(host) ?? 0) + length);
            return true;
          },
        }),
    });
    const client = await world.client();
    await world.run(3000);
    counts.clear();
    for (let value = 0; value < 120; value++)
      await world.until(Promise.all([client.update('set', { key: 'a', value }), world.pause(50)]));
    expect(counts.get('rm-1'), 'from the backup in 6 s').to.be.within(6, 8);
    expect(counts.get('rm-2'), 'from the primary').to.be.within(19, 21);
    await world.close();
  });
});

describe('a member that is switched off', () => {
  it('causes ever fewer handshakes among the other members', async () => {
    let hellos = 0;
    const world = await startWorld({
      wrapTransport: (_, inner) =>
        new TappedTransport(inner, {
          onSend: ([first]) => {
            if (first?.kind === 'hello' && first.role === 'replica') hellos++;
            return true;
          },
        }),
    });
    await world.until(world.crash('rm-3'));
    await world.run(30_000);
    hellos = 0;
    await world.run(60_000);
    expect(hellos).to.be.within(1, 4);
    await world.close();
  });
});
