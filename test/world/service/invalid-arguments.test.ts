/** The issues of invalid arguments reach the client on every path. */

import { expect } from 'chai';
import { z } from 'zod';
import type { HearsayError } from '../../../src/base/errors.js';
import { defineService } from '../../../src/engine/service/define.js';
import { World } from '../world.js';

const args = z.object({ to: z.email() });
const causal = { about: 'Does nothing', ordering: 'causal', args, apply: () => {} } as const;
const service = defineService({
  name: 'mail',
  version: 1,
  tables: { sent: { key: { id: z.string() } } },
  queries: { find: { about: 'Finds nothing', args, run: () => null } },
  updates: {
    causal,
    checked: { ...causal, check: () => undefined },
    generating: {
      ...causal,
      args: args.extend({ id: z.string().default(() => crypto.randomUUID()) }),
    },
    forced: { ...causal, ordering: 'forced', apply: () => null },
  },
});

describe('a client behind a reactive proxy', () => {
  it('gets the issues of each kind of invalid call, alone and in a group', async () => {
    const world = new World({ seed: 1, service, replicas: 3, frontends: 1 });
    await world.start();
    const client = new Proxy(await world.client([], { user: 'ann' }), {});
    expect(client.service).to.equal('mail');
    const bad = new Proxy({ to: 'ann@' }, {});
    const calls: (() => Promise<unknown>)[] = [
      () => client.query('find', bad),
      () => new Proxy(client.watchQuery('find', bad), {}).next(),
      ...['causal', 'checked', 'generating', 'forced'].map(
        (name) => () => client.update(name, bad),
      ),
    ];
    const issues = [{ path: ['to'], message: 'must be an e-mail address' }];
    for (const [at, call] of calls.entries()) {
      for (const length of [1, 3]) {
        const failing = Array.from({ length }, () =>
          call().catch((error: HearsayError) => error.issues),
        );
        expect(await world.until(Promise.all(failing)), `call ${at}`).to.deep.equal(
          failing.map(() => issues),
        );
      }
    }
    await world.close();
  });
});
