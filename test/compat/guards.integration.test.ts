/** The guards of this release, in a cluster that half runs the build in PREVIOUS_RELEASE. */

import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect } from 'chai';
import { reservePorts } from '../../lab/processes/ports.js';
import { connect, type HearsayError } from '../../src/index.js';
import { Installation, type Server } from './installation.js';

const BUILD = process.env['PREVIOUS_RELEASE'];

const SOURCE = `import { defineService } from 'hearsay';
import { z } from 'zod';
const team = z.string();
export default defineService({
  name: 'shop',
  tables: { orders: { key: { team, id: z.string() }, columns: { cents: z.int() } } },
  scopes: { ofTeam: { by: ['team'], tables: ['orders'], queries: ['prices'], allow: (db, { team }, { user }) => user === team } },
  queries: { prices: { args: z.object({ team }), run: (db, { team }) => db.all('SELECT cents FROM orders WHERE team = ?', [team]).map((row) => row.cents) } },
  updates: { order: { ordering: 'causal', args: z.object({ team }), lookup: { found: z.object({ cents: z.int() }), look: async () => ({ cents: 49 }) },
    apply: (db, order, { id }) => db.put('orders', { ...order, id }) } },
});`;

describe('a cluster of which half runs the previous release', function () {
  this.bail(true);
  let builds: Installation[] = [];
  let ports: number[];
  let old: Server;
  let now: Server;

  async function serve(build: Installation, index: number): Promise<Server> {
    writeFileSync(build.path('shop.mjs'), SOURCE);
    return build.serve(`rm-${index + 1}`, ports.slice(2 * index), [
      ...(index === 0 ? ['--init'] : ['--join', `127.0.0.1:${ports[0]}`]),
      ...['--service', build.path('shop.mjs'), '--data', build.path('data')],
    ]);
  }

  before(async function () {
    if (BUILD === undefined) return this.skip();
    const [previous, present] = [new Installation(resolve(BUILD)), new Installation()];
    builds = [previous, present];
    ports = await reservePorts(4);
    old = await serve(previous, 0);
    now = await serve(present, 1);
  });

  after(async () => {
    for (const build of builds) await build.close();
  });

  const at = ({ url }: Server, path: string): string => `${url.replace('ws', 'http')}/v1/${path}`;
  const keyOf = async (server: Server) => ({
    'Idempotency-Key': (await (await fetch(at(server, 'key'))).text()).trim(),
  });

  async function post(server: Server, path: string, body: unknown, headers = {}) {
    const init = { method: 'POST', body: JSON.stringify(body), headers };
    const answer = await fetch(at(server, path), init);
    return { status: answer.status, body: (await answer.json()) as Record<string, unknown> };
  }

  it('takes the key and the lookup of each front end at the other, once', async () => {
    for (const [first, second] of [
      [old, now],
      [now, old],
    ] as const) {
      const { body } = await post(first, 'lookup/order?user=ann', { team: 'ann' });
      const key = await keyOf(first);
      for (const server of [second, first])
        expect(await post(server, 'update/order?user=ann', body, key)).to.include({ status: 200 });
    }
    const { body } = await post(now, 'query/prices?user=ann&consistency=fresh', { team: 'ann' });
    expect(body['value']).to.deep.equal([49, 49]);
  });

  it('refuses a chosen value at each front end', async () => {
    const chosen = { team: 'bob', cents: 1 };
    for (const server of [old, now])
      expect(await post(server, 'update/order?user=bob', chosen)).to.include({ status: 409 });
  });

  it("gives a scope's rows to no other caller of the new front end", async () => {
    const bob = await connect(now.url, { user: 'bob' });
    for (let round = 0; round < 20; round++)
      for (const consistency of ['causal', 'auto', 'fresh'] as const) {
        const asking = bob.query('prices', { team: 'ann' }, { consistency });
        expect(await asking.catch(({ code }: HearsayError) => code)).to.equal('UNAUTHORIZED');
        expect((await bob.query('prices', { team: 'bob' }, { consistency })).value).to.be.an(
          'array',
        );
      }
    await bob.close();
  });

  it('proves lookups at each front end', async () => {
    for (const server of [old, now]) {
      const { body } = await post(server, 'lookup/order?user=ann', { team: 'ann' });
      expect(body).to.have.property('!found');
    }
  });
});
