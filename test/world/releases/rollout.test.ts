/** A new version of a service rolls out, one machine with its replica and front end at a time (rules I). */

import { expect } from 'chai';
import { HEARSAY_VERSION } from '../../../src/compat/release.js';
import type { FrontendHost } from '../../../lab/sim/hosts/frontend-host.js';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { HearsayError } from '../../../src/base/errors.js';
import type { Client } from '../../../src/client/api.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import { Api } from '../../../src/server/http/api.js';
import { type Service } from '../../../src/engine/service/define.js';
import type { Message } from '../../../src/wire/messages.js';
import { ask } from '../../server/api/support.js';
import { between, cut, expectRest, mend } from '../crowd.js';
import { extendedTill, firstTill, NEW_UPDATES, OLD_UPDATES, secondTill } from './till-versions.js';
import { World } from '../world.js';

const SEEDS = Number(process.env.ROLLOUT_SEEDS ?? 2);

describe('the roll-out of a service', function () {
  this.timeout(60_000 + 5000 * SEEDS);
  let world: World;
  let made = 0;

  async function begin(seed = 1, more: Partial<WorldInit> = {}): Promise<void> {
    const init = { seed, service: firstTill, replicas: 3, frontends: 3, trace: false };
    world = new World({ ...init, ...more });
    await world.start();
  }

  afterEach(() => world.close());

  /** Restarts the replica and the front end of one machine. */
  async function run(machine: number, service: Service): Promise<void> {
    const [replica, frontend] = [world.replica(`rm-${machine}`), world.frontend(`fe-${machine}`)];
    await world.until(replica.shutDown());
    await world.until(frontend.shutDown());
    replica.service = service;
    frontend.service = service;
    await world.until(replica.start());
    await world.until(frontend.start());
    await world.run(3000);
  }

  const update = (client: Client, operation: string, args: object = {}): Promise<unknown> =>
    world.until(client.update(operation, { id: `id-${++made}`, ...args }));

  async function failureOf(request: Promise<unknown>): Promise<HearsayError> {
    const startMs = world.scheduler.monotonicMs();
    const error = await request.then(
      () => null,
      (thrown: unknown) => thrown,
    );
    if (!(error instanceof HearsayError)) throw new Error('the request did not fail');
    expect(world.scheduler.monotonicMs() - startMs, error.message).to.be.below(500);
    return error;
  }

  async function expectPaused(client: Client, members: string): Promise<void> {
    for (const [operation, args, what] of NEW_UPDATES) {
      expect(await failureOf(update(client, operation, args))).to.include({
        ...{ code: 'VERSION', definite: true, retriable: true },
        message: `not every member can execute ${what} yet; upgrade or retire ${members}, then retry`,
      });
    }
  }

  async function expectAccepted(client: Client): Promise<void> {
    for (const [operation, args] of NEW_UPDATES) await update(client, operation, args);
  }

  const apiAt = (name: string): Api => {
    const { driver, service } = world.frontend(name);
    if (driver === null) throw new Error(`${name} does not run`);
    return new Api({
      service,
      scheduler: world.scheduler,
      random: world.random,
      frontend: driver.here,
    });
  };

  for (const [how, next] of [
    ['with a new version number', secondTill],
    ['under the same version number', extendedTill],
  ] as const) {
    it(`accepts a new update only when every member can execute it, ${how}`, async () => {
      await begin();
      for (const [machine, older] of ['rm-2, rm-3', 'rm-3'].entries()) {
        await run(machine + 1, next);
        const client = await world.client(['fe-1'], { user: 'ann' });
        await expectPaused(client, older);
        for (const [operation, args] of OLD_UPDATES) await update(client, operation, args);
        const invalid = await failureOf(update(client, 'sell', { pence: 5000 }));
        expect(invalid.code).to.equal('INVALID');
      }
      await run(3, next);
      await expectAccepted(await world.client(['fe-1'], { user: 'ann' }));
      await expectRest(world, 20_000);
      expect(world.said.filter((line) => !/^(info|detail)/.test(line))).to.deep.equal([]);
    });

    it(`remembers an older member that is down, also in a restart and a join, ${how}`, async () => {
      await begin();
      await world.crash('rm-3');
      for (const machine of [1, 2, 1, 2]) await run(machine, next);
      await expectPaused(await world.client(['fe-1'], { user: 'ann' }), 'rm-3');
      const joiner = world.addReplica();
      joiner.service = next;
      await world.until(joiner.start());
      await world.run(5000);
      expect(joiner.isMember).to.equal(true);
      for (const name of ['rm-1', 'rm-2']) await world.crash(name);
      await world.run(3000);
      await expectPaused(await world.client(['fe-1'], { user: 'ann' }), 'rm-3');
      for (const name of ['rm-1', 'rm-2']) await world.until(world.startReplica(name));
      await world.run(5000);
      const client = await world.client(['fe-1'], { user: 'ann' });
      await world.until(client.retire('rm-3'));
      await expectAccepted(client);
    });
  }

  it('goes on with old updates at a site that is cut off, and refuses new ones at once', async () => {
    await begin();
    await run(1, secondTill);
    const links = between(['rm-1', 'fe-1'], ['rm-2', 'rm-3']);
    cut(world, links, null);
    for (const restarts of [false, true]) {
      if (restarts) await run(1, secondTill);
      else await world.run(2500);
      const client = await world.client(['fe-1'], { user: 'ann' });
      await expectPaused(client, 'rm-2, rm-3');
      await update(client, 'sell');
    }
    mend(world, links);
    await expectRest(world, 30_000);
  });

  it('lets the replicas refuse if the front end knows nothing of the older member', async () => {
    await begin();
    for (const machine of [1, 2, 3]) await run(machine, extendedTill);
    cut(world, between(['fe-1'], ['rm-3']), 0);
    await run(3, firstTill);
    await expectPaused(await world.client(['fe-1'], { user: 'ann' }), 'rm-3');
  });

  it('answers the retry of an accepted update, although a member was rolled back', async () => {
    await begin();
    for (const machine of [1, 2, 3]) await run(machine, extendedTill);
    const send = (operation: string, key: string) => {
      const asked = { body: { id: operation }, headers: { 'idempotency-key': key } };
      return world.until(ask(apiAt('fe-1'), `/v1/update/${operation}?user=ann`, asked));
    };
    const newKey = async (): Promise<string> => (await ask(apiAt('fe-1'), '/v1/key')).body.trim();
    const sent: [string, string][] = [];
    for (const operation of ['refund', 'reissue']) {
      sent.push([operation, await newKey()]);
      await world.run(10);
    }
    for (const each of sent) expect((await send(...each)).status).to.equal(200);
    await world.run(1000);
    await run(3, firstTill);
    for (const each of sent) expect((await send(...each)).status).to.equal(200);
    const refused = await send('refund', await newKey());
    expect(refused.status).to.equal(503);
    expect(refused.headers).to.include({ 'Retry-After': '1' });
    expect(JSON.parse(refused.body)).to.nested.include({
      'error.code': 'VERSION',
      'error.definite': true,
    });
  });

  it('answers a new query from the one replica that has it, at every level', async () => {
    await begin();
    await run(3, secondTill);
    for (let session = 0; session < 6; session++) {
      const client = await world.client(['fe-3'], { user: 'ann' });
      await update(client, 'sell', { id: `z${session}` });
      for (const consistency of ['causal', 'auto', 'fresh'] as const) {
        const count = await world.until(client.query('count', {}, { consistency }));
        const guarantee = consistency === 'causal' ? 'causal' : 'fresh';
        expect(count).to.include({ value: session + 1, guarantee });
        const args = { filter: { from: `z${session}` } };
        const { value } = await world.until(client.query('ids', args, { consistency }));
        expect(value).to.deep.equal([`z${session}`]);
      }
    }
    const client = await world.client(['fe-3'], { user: 'ann' });
    await world.crash('rm-3');
    await world.run(3000);
    const error = await failureOf(world.until(client.query('count')));
    expect(error).to.include({ code: 'VERSION', retriable: true });
    expect(error.message).to.match(/has count yet; upgrade rm-[12]/);
  });

  it('names an older front end, which still passes new arguments on', async () => {
    await begin();
    await run(1, secondTill);
    const client = await world.client(['fe-3'], { user: 'ann' });
    const nested = await failureOf(update(client, 'sell', { items: [{ size: 'L' }] }));
    expect(nested.message).to.include('items[0].size yet; upgrade or retire rm-2, rm-3');
    expect(await failureOf(update(client, 'refund'))).to.include({
      ...{ code: 'VERSION', definite: true, retriable: true },
      message: 'the front end fe-3 does not have refund yet; upgrade fe-3, then retry',
    });
    const asked = { body: { id: 'a' } };
    const answer = await world.until(ask(apiAt('fe-3'), '/v1/update/refund?user=ann', asked));
    expect(answer.status).to.equal(503);
    expect((await failureOf(update(client, 'refuund'))).code).to.equal('INVALID');
  });

  it('lists the versions of every process, and the last ones of a member that is down', async () => {
    await begin();
    const before = statusTable('till', await world.until((await world.client()).status()));
    expect(before).to.include(`\n\nhearsay ${HEARSAY_VERSION}: everywhere\n`);
    expect(before).to.match(/\nservice version 1 \(\w{8}\), protocol \d+: all processes$/);
    await run(1, secondTill);
    await world.crash('rm-3');
    await world.run(1000);
    const status = await world.until((await world.client(['fe-2'])).status());
    const versions = [...status.members, ...status.frontends].map((each) => each.serviceVersion);
    expect(versions).to.deep.equal([2, 1, 1, 2, 1, 1]);
    const table = statusTable('till', status);
    expect(table).to.match(/^service version 2 \(\w{8}\), protocol \d+: rm-1, fe-1$/m);
    expect(table).to.match(/^service version 1 \(\w{8}\), protocol \d+: rm-2, rm-3, fe-2, fe-3$/m);
  });

  it('lists the version of hearsay that each process runs', async () => {
    const change = (message: Message): Message => {
      if (message.kind !== 'hello' || (message.role !== 'replica' && message.role !== 'frontend'))
        return message;
      if (message.name.endsWith('-2')) return { ...message, hearsayVersion: '7.0.0' };
      return message.name.endsWith('-3') ? { ...message, hearsayVersion: '7.1.0' } : message;
    };
    await begin(1, {
      wrapTransport: (_, inner) => new TappedTransport(inner, { change }),
    });
    const status = await world.until((await world.client(['fe-1'])).status());
    const versions = [HEARSAY_VERSION, '7.0.0', '7.1.0'];
    for (const processes of [status.members, status.frontends])
      expect(processes.map(({ hearsayVersion }) => hearsayVersion)).to.deep.equal(versions);
    expect(statusTable('till', status).match(/^hearsay .*/gm)).to.deep.equal(
      versions.map((version, index) => `hearsay ${version}: rm-${index + 1}, fe-${index + 1}`),
    );
  });

  describe('once a new update is in use', () => {
    beforeEach(async () => {
      await begin();
      for (const machine of [1, 2, 3]) await run(machine, extendedTill);
    });

    it('keeps an older replica from joining', async () => {
      const joiner = world.addReplica();
      await world.until(joiner.start());
      await world.run(5000);
      expect(joiner.readiness?.waitsFor).to.match(/rm-\d has count as a query, .*: upgrade it/);
      await expectAccepted(await world.client(['fe-1'], { user: 'ann' }));
    });

    it('keeps an older replica that returns unready, and the other replicas ready', async () => {
      await world.until(world.replica('rm-3').shutDown());
      await update(await world.client(['fe-1'], { user: 'ann' }), 'sell', { discount: 1 });
      await run(3, firstTill);
      for (let look = 0; look < 20; look++) {
        await world.run(700);
        const ready = world.replicas.map(({ readiness }) => readiness?.isOfUse);
        expect(ready).to.deep.equal([true, true, false]);
      }
      expect(world.replica('rm-3').readiness?.waitsFor).to.include(
        'the cluster uses sell with the argument discount, which rm-3 cannot execute',
      );
      await run(3, extendedTill);
      expect(world.replica('rm-3').readiness).to.include({ isOfUse: true, waitsFor: null });
      await expectRest(world, 20_000);
    });

    it('does not replay its own log with older code', async () => {
      await update(await world.client(['fe-1'], { user: 'ann' }), 'refund');
      await world.run(1000);
      const host = world.replica('rm-3');
      await host.crash();
      host.service = firstTill;
      const error = await world.until(host.start().catch(String));
      expect(error).to.include('VERSION: the log of rm-3 holds refund');
    });
  });

  for (let seed = 1; seed <= SEEDS; seed++) {
    it(`keeps its promises under load, crashes and cuts: seed ${seed}`, async () => {
      await begin(seed);
      const next = seed % 2 === 0 ? secondTill : extendedTill;
      const random = world.random.child('roll-out');
      const [accepted, refused, faults] = [[], [], []] as [string[], string[], string[]];
      const load = { isOver: false };
      const isAtOlder = ({ frontend }: Client): boolean =>
        !world.frontends.some(
          ({ address, service }) => service === next && frontend?.includes(address),
        );
      const work = async (frontend: FrontendHost): Promise<void> => {
        const { client } = world.newClient([frontend.name], { user: 'ann' });
        while (!load.isOver) {
          const [operation, args, what] = random.pick([...NEW_UPDATES, ...OLD_UPDATES]);
          const id = `id-${++made}`;
          // An older service drops an unknown nested argument, unless it has heard of a newer one.
          const wasOlder = isAtOlder(client);
          try {
            await client.update(operation, { id, ...args }, { timeoutMs: 3000 });
            accepted.push(id);
            const mayBeDropped = 'items' in args && (wasOlder || isAtOlder(client));
            const isEarly = world.replicas.some(({ service }) => service !== next);
            if (what !== undefined && isEarly && !mayBeDropped)
              faults.push(`${what} was accepted too early`);
          } catch (error) {
            const { code, definite, message } = error as HearsayError;
            if (definite) refused.push(id);
            if (what === undefined && (code === 'VERSION' || code === 'INVALID'))
              faults.push(message);
          }
          await world.pause(random.below(100));
        }
      };
      const working = Promise.all(world.frontends.map(work));
      for (const machine of [1, 2, 3]) {
        const other = random.pick(world.replicas);
        const links = between([other.name], ['rm-1', 'rm-2', 'rm-3', `fe-${machine}`]);
        if (random.below(2) === 0) cut(world, links, random.below(2000));
        else other.crashAfter(1 + random.below(50));
        await world.run(random.below(1000));
        const replica = world.replica(`rm-${machine}`);
        await replica.crash();
        replica.service = next;
        // Some crashes hit the first start with the new service.
        replica.crashAfter(1 + random.below(20));
        await world.until(replica.start());
        await world.run(random.below(500));
        await run(machine, next);
        mend(world, links);
        for (const host of world.replicas) if (!host.isUp) await world.until(host.start());
      }
      await world.run(3000);
      load.isOver = true;
      await world.until(working);
      for (const host of world.replicas) if (!host.isUp) await world.until(host.start());
      await world.run(10_000);
      const client = await world.client(['fe-1'], { user: 'ann' });
      await expectAccepted(client);
      await expectRest(world, 30_000);
      const { value } = await world.until(client.query('ids', {}, { consistency: 'fresh' }));
      expect(faults).to.deep.equal([]);
      expect(value).to.include.members(accepted);
      expect(refused.filter((id) => (value as string[]).includes(id))).to.deep.equal([]);
      expect(refused).not.to.have.length(0);
      expect(world.said.filter((line) => line.includes('cannot'))).to.deep.equal([]);
      expect([...world.halted, ...world.brokenRules()]).to.deep.equal([]);
    });
  }
});
