import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { ClientAccess } from '../../../src/server/frontend/client-access.js';
import { FrontendWorld } from './frontend-world.js';

/** What one request too many is told; null: it is taken. */
function answer(clients: ClientAccess, link: number, nowMs: number): string | null {
  try {
    clients.expectRate(link, nowMs);
    return null;
  } catch (error) {
    expect(error).to.be.instanceOf(HearsayError);
    expect(error).to.include({ code: 'OVERLOADED', definite: true });
    return (error as HearsayError).message;
  }
}

describe('requests a second of one connection', () => {
  it('are taken up to the bound, and one more is told when to come again', () => {
    const clients = new ClientAccess(10);
    for (const link of [1, 2])
      clients.meet(link, { visitor: null, crossOrigin: null, isProxied: false });
    for (let n = 1; n <= 10; n++) expect(answer(clients, 1, 5), `request ${n}`).to.equal(null);
    expect(answer(clients, 1, 5))
      .to.contain('more than 10 requests')
      .and.contain('in 100 ms');
    expect(answer(clients, 1, 104)).to.contain('in 1 ms');
    expect(answer(clients, 1, 105)).to.equal(null);
    expect(answer(clients, 2, 105), 'of another one').to.equal(null);
    for (let n = 1; n <= 10; n++) expect(answer(clients, 1, 90_000)).to.equal(null);
    expect(answer(clients, 1, 90_000), 'nobody saves up').not.to.equal(null);
  });

  it('are as many as it can send where nobody says otherwise', () => {
    const clients = new ClientAccess();
    for (let n = 1; n <= 10_000; n++) clients.expectRate(1, 0);
  });

  it('are held to it by a front end; the client goes on when it may', async () => {
    const world = new FrontendWorld();
    const [replica] = await world.members('rm-1');
    await world.frontend(['rm-1:7200'], 'fe-1', { clientRate: 2 });
    const client = await world.client();
    await world.wait(1000);
    const asked = () => replica?.received.filter(({ kind }) => kind === 'query').length;
    const requests = [1, 2, 3].map((key) =>
      client.query('get', { key: String(key) }, { consistency: 'causal', timeoutMs: 5000 }),
    );
    const settled = Promise.allSettled(requests);
    await world.wait(100);
    expect(asked()).to.equal(2);
    await world.wait(900);
    expect(asked()).to.equal(3);
    await world.passing(settled);
    await world.close();
  });
});
