/** A session and front ends of two clusters. */

import { expect } from 'chai';
import type { SessionId } from '../../src/base/ids.js';
import { SessionClient } from '../../src/client/client.js';
import { configurationOf } from '../server/frontend/fake-replica.js';
import { FrontendWorld } from '../server/frontend/frontend-world.js';

describe('a session and front ends of two clusters', () => {
  let world: FrontendWorld;

  beforeEach(async () => {
    world = new FrontendWorld();
    for (const number of [1, 2]) {
      const name = `rm-${number}`;
      const replica = world.replica(name, { clusterId: `cluster-${number}` });
      replica.configuration = configurationOf(1, [name]);
      await replica.start();
      world.running.push({ close: () => replica.stop() });
    }
  });

  afterEach(() => world.close());

  function client(addresses: readonly string[]): SessionClient {
    const { scheduler, random, network } = world;
    const components = { scheduler, random, transport: network.transport('client') };
    const made = new SessionClient(components, addresses, 'session-1' as SessionId, {});
    world.running.push(made);
    return made;
  }

  const get = (asking: SessionClient): Promise<unknown> =>
    world.passing(
      asking.query('get', { key: 'k' }).then(
        ({ value }) => value,
        (error: Error) => error.message,
      ),
    );

  /** The front end that it talks to goes away; there is one of the other cluster. */
  async function moved(hasWritten: boolean): Promise<SessionClient> {
    const first = await world.frontend(['rm-1:7200'], 'fe-1');
    await world.frontend(['rm-2:7200'], 'fe-2');
    await world.wait(1000);
    const asking = client(['fe-1:7100', 'fe-2:7100']);
    await world.passing(asking.ready());
    if (hasWritten) await world.passing(asking.update('set', { key: 'k', value: 1 }));
    expect(await get(asking)).to.equal('rm-1');
    await world.passing(first.close());
    return asking;
  }

  it('says which clusters they are, where the session has seen the other one', async () => {
    const said = await get(await moved(true));
    expect(said).to.include('fe-2:7100 serves cluster cluster-2').and.include('cluster-1');
  });

  it('goes on with its own cluster once that is there again', async () => {
    const asking = await moved(true);
    await world.wait(3000);
    await world.frontend(['rm-1:7200'], 'fe-1');
    await world.wait(3000);
    expect(await get(asking)).to.equal('rm-1');
  });

  it('goes to the other cluster where the session has seen nothing', async () => {
    expect(await get(await moved(false))).to.equal('rm-2');
  });

  it('hears of the other cluster also from a front end that did not know it at first', async () => {
    const first = await world.frontend(['rm-1:7200'], 'fe-1');
    await world.wait(1000);
    const asking = client(['fe-1:7100']);
    await world.passing(asking.ready());
    await world.passing(asking.update('set', { key: 'k', value: 1 }));
    await world.passing(first.close());
    const second = await world.frontend(['rm-3:7200'], 'fe-1');
    const asked = asking.query('get', { key: 'k' }).catch((error: Error) => error.message);
    // One that has seen nothing may wait there, and hears which cluster it is.
    const other = client(['fe-1:7100']);
    await world.wait(3000);
    expect([asking.frontend, other.frontend]).to.deep.equal([null, 'fe-1:7100']);
    const late = world.replica('rm-3', { clusterId: 'cluster-3' });
    late.configuration = configurationOf(1, ['rm-3']);
    await late.start();
    world.running.push({ close: () => late.stop() });
    expect(await world.passing(asked))
      .to.include('cluster-3')
      .and.include('cluster-1');
    await world.passing(other.update('set', { key: 'k', value: 1 }));
    await world.passing(second.close());
    await world.frontend(['rm-2:7200'], 'fe-1');
    expect(await get(other))
      .to.include('cluster-2')
      .and.include('cluster-3');
  });

  it('fails at once where its only front end has begun to serve another cluster', async () => {
    const first = await world.frontend(['rm-1:7200'], 'fe-1');
    await world.wait(1000);
    const asking = client(['fe-1:7100']);
    await world.passing(asking.ready());
    await world.passing(asking.update('set', { key: 'k', value: 1 }));
    await world.passing(first.close());
    await world.frontend(['rm-2:7200'], 'fe-1');
    const beganMs = world.scheduler.monotonicMs();
    expect(await get(asking))
      .to.include('cluster-2')
      .and.include('cluster-1');
    expect(world.scheduler.monotonicMs() - beganMs).to.be.lessThan(3000);
  });
});
