/** A member that lags has no older copy of its disk, so it must keep its identity (rules E). */

import { expect } from 'chai';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { Message } from '../../../src/wire/messages.js';
import { startWorld, type World } from '../world.js';

/** Longer than a member waits for missing records. */
const LAG_MS = 12_000;

describe('a member that lacks records keeps its identity', function () {
  this.timeout(60_000);

  let world: World;

  /** Writes an update that rm-3 lacks. */
  async function start(init: Partial<WorldInit>): Promise<void> {
    world = await startWorld({ frontends: 1, ...init });
    world.network.cut('fe-1', 'rm-3', { breakAfterMs: null });
    const client = await world.client();
    await world.until(client.update('set', { key: 'k', value: 1 }));
  }

  afterEach(() => world.close());

  const expectKept = (): void =>
    void expect(world.said.filter((line) => line.includes('rejoins'))).to.deep.equal([]);

  it('while gossip is off, and fetches nothing unasked', async () => {
    await start({ tuning: { gossip: 'off' } });
    await world.run(LAG_MS);
    expectKept();
    expect(world.replica('rm-3').driver?.figures.updatesExecuted).to.equal(0);
  });

  it('if gossip does not reach it, and fetches the records', async () => {
    const onReceive = (messages: readonly Message[]): boolean =>
      !messages.some((message) => message.kind === 'gossip' && message.records.length > 0);
    await start({
      wrapTransport: (host, transport) =>
        host === 'rm-3' ? new TappedTransport(transport, { onReceive }) : transport,
    });
    await world.run(LAG_MS);
    expectKept();
    expect(world.replica('rm-3').driver?.figures.updatesExecuted).to.equal(1);
  });
});
