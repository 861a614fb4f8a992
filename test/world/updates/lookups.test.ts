/** Updates with a lookup: the front end asks an outside service, and all replicas execute what it found. */

import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import type { Client, ClientOptions } from '../../../src/client/api.js';
import type { Outside } from '../../../src/engine/contract/contract.js';
import { PLACES } from './places.js';
import { startWorld, type World } from '../world.js';

let world: World;

/** The outside service, which is slow and may be down. */
class Atlas implements Outside {
  readonly settings = { atlas: 'http://atlas' };
  readonly asked: string[] = [];
  delayMs = 100;
  isAway = false;

  readonly get: Outside['get'] = async (url) => {
    this.asked.push(url);
    await world.pause(this.delayMs);
    if (this.isAway) throw new Error('the atlas is away');
    const code = url.slice('http://atlas/'.length);
    return code === 'x' ? { status: 404, body: '' } : { status: 200, body: `Town ${code}` };
  };
}

async function errorOf(asking: Promise<unknown>): Promise<HearsayError> {
  const error = await world.until(asking).catch((error: unknown) => error);
  expect(error).to.be.instanceOf(HearsayError);
  return error as HearsayError;
}

describe('an update with a lookup', () => {
  let atlas: Atlas;

  beforeEach(async () => {
    atlas = new Atlas();
    world = await startWorld({ service: PLACES, outside: atlas });
  });

  afterEach(() => world.close());

  const clientOf = (user: string, options: ClientOptions = {}): Promise<Client> =>
    world.client([], { user, ...options });

  const townOf = async (client: Client): Promise<unknown> =>
    (await world.until(client.query('place'))).value;

  it('is executed with what was found, and read by its session', async () => {
    const ann = await clientOf('ann');
    const { result, copies } = await world.until(ann.update('move', { code: 'a' }));
    expect({ result, copies }).to.deep.equal({ result: null, copies: 2 });
    expect(await townOf(ann)).to.equal('Town a');
    expect(atlas.asked).to.deep.equal(['http://atlas/a']);
  });

  it('keeps its order among the updates of its session', async () => {
    const ann = await clientOf('admin');
    atlas.delayMs = 800;
    await world.until(
      Promise.all([
        ann.update('move', { code: 'a' }),
        ann.update('rename', { town: 'Here' }),
        ann.update('move', { code: 'b' }),
      ]),
    );
    expect(await townOf(ann)).to.equal('Town b');
  });

  it('is looked up again by the next front end if the first one dies', async () => {
    const ann = await clientOf('ann');
    atlas.delayMs = 500;
    const moving = ann.update('move', { code: 'a' });
    await world.run(200);
    expect(atlas.asked).to.have.length(1);
    const used = world.frontends.find(({ address }) => address === ann.frontend);
    used?.crash();
    await world.until(moving);
    expect(atlas.asked).to.have.length(2);
    expect(await townOf(ann)).to.equal('Town a');
  });

  it('fails with a definite INVALID if the lookup finds nothing', async () => {
    const ann = await clientOf('ann');
    const error = await errorOf(ann.update('move', { code: 'x' }));
    expect(error).to.include({ code: 'INVALID', definite: true, message: 'there is no town x' });
    expect(await townOf(ann)).to.equal(null);
  });

  it('fails with INVALID before the lookup if its arguments are wrong', async () => {
    const ann = await clientOf('ann');
    expect(await errorOf(ann.update('move', { town: 'a' }))).to.include({ code: 'INVALID' });
    expect(atlas.asked).to.deep.equal([]);
  });

  it('fails definitely, with the cause, if the outside service stays down', async () => {
    atlas.isAway = true;
    const ann = await clientOf('ann', { timeoutMs: 2000 });
    const error = await errorOf(ann.update('move', { code: 'a' }));
    expect(error).to.include({ code: 'UNAVAILABLE', definite: true });
    expect(error.message).to.contain('the atlas is away');
    expect(atlas.asked.length).to.be.within(3, 12);
  });

  it('succeeds once the outside service is back', async () => {
    atlas.isAway = true;
    const ann = await clientOf('ann');
    const moving = ann.update('move', { code: 'a' });
    await world.run(3000);
    atlas.isAway = false;
    await world.until(moving);
    expect(await townOf(ann)).to.equal('Town a');
  });

  it('fails definitely at its deadline if the lookup takes too long', async () => {
    atlas.delayMs = 5000;
    const ann = await clientOf('ann', { timeoutMs: 1000 });
    const error = await errorOf(ann.update('move', { code: 'a' }));
    expect(error).to.include({ code: 'TIMEOUT', definite: true });
    await world.run(10_000);
    expect(await townOf(ann)).to.equal(null);
  });

  it('needs the administrator if the service requires that', async () => {
    const ann = await clientOf('ann');
    const requests = [ann.update('rename', { town: 'Here' }), ann.update('evict', { code: 'a' })];
    for (const request of requests) {
      const error = await errorOf(request);
      expect(error).to.include({ code: 'UNAUTHORIZED', definite: true });
    }
    expect(atlas.asked).to.deep.equal([]);
    const admin = await clientOf('admin');
    await world.until(admin.update('rename', { town: 'Here' }));
    await world.until(admin.update('evict', { code: 'a' }));
    expect(await townOf(admin)).to.equal('Here');
  });
});
