/** A guest's query while a release makes the query public, or private again (rule A51). */

import { expect } from 'chai';
import { z } from 'zod';
import { RequestEnd } from '../../../src/base/request-signal.js';
import { defineService, type Service } from '../../../src/index.js';
import type { ClientAnswer } from '../../../src/server/frontend/admission.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import type { ClientQuery } from '../../../src/wire/messages.js';
import { World } from '../world.js';

const GUEST = { user: '', isAdministrator: false, claims: {}, guestAddress: '192.0.2.1' };

describe('a guest during a release', () => {
  let world: World;
  let privateRuns = 0;

  const cafeOf = (version: number, isPublic: boolean): Service =>
    defineService({
      name: 'cafe',
      version,
      migrations: version === 1 ? {} : { 2: '' },
      tables: { dishes: { key: { name: z.string() } } },
      queries: {
        menu: {
          anonymous: true,
          public: isPublic,
          args: z.looseObject({}),
          run: () => (isPublic ? 'prices' : `prices and margins ${++privateRuns}`),
        },
      },
      updates: {},
    });

  async function restart(name: string, service: Service): Promise<void> {
    const host = name.startsWith('rm') ? world.replica(name) : world.frontend(name);
    await world.until(host.shutDown());
    host.service = service;
    await world.until(host.start());
    await world.run(3000);
  }

  /** Asks at each read level, so that queries travel alone and in groups. Returns each value or code once. */
  async function outcomes(): Promise<unknown[]> {
    const { here } = world.frontend('fe-1').driver ?? expect.fail();
    const ask = (consistency: ClientQuery['consistency']): Promise<ClientAnswer> =>
      here.ask(
        {
          kind: 'client-query',
          requestId: 1,
          session: 'x'.repeat(21) as ClientQuery['session'],
          prev: VectorTimestamp.zero,
          consistency,
          operation: 'menu',
          args: {},
          user: '',
          timeoutMs: 5000,
        },
        new RequestEnd(),
        { visitor: GUEST },
      );
    const answers = await world.until(
      Promise.all((['causal', 'auto', 'auto', 'fresh'] as const).map(ask)),
    );
    return [
      ...new Set(
        answers.map((each) => ('code' in each ? each.code : 'value' in each && each.value)),
      ),
    ];
  }

  async function begin(service: Service): Promise<void> {
    world = new World({ seed: 1, service, replicas: 3, frontends: 1, trace: false });
    await world.start();
  }

  afterEach(() => world.close());

  it('never runs a build in which the query is not public', async () => {
    for (const version of [1, 2]) {
      await begin(cafeOf(1, false));
      expect(await outcomes()).to.deep.equal(['UNAUTHORIZED']);
      await restart('fe-1', cafeOf(version, true));
      expect(await outcomes()).to.deep.equal(['VERSION']);
      await restart('rm-2', cafeOf(version, true));
      expect(await outcomes()).to.deep.equal(['prices']);
      if (version === 1) await world.close();
    }
    expect(privateRuns).to.equal(0);
  });

  it('is refused by replicas that have made the query private, also through an earlier front end', async () => {
    await begin(cafeOf(1, true));
    for (const name of ['rm-1', 'rm-2', 'rm-3']) await restart(name, cafeOf(2, false));
    expect(await outcomes()).to.deep.equal(['UNAUTHORIZED']);
    expect(privateRuns).to.equal(0);
  });
});
