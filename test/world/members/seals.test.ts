/** Closing origins while some member is always away (rule D11). */

import { expect } from 'chai';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import { LIMITS } from '../../../src/base/limits.js';
import { between, cut, expectRest, mend } from '../crowd.js';
import { startWorld, type World } from '../world.js';

let world: World;
let acknowledged: number;
/** The replica that receives no records. */
let starved: string | null;

const originsAt = (name: string): string[] =>
  Object.keys(world.replica(name).driver?.report(false)['valueTS'] ?? {});

/** Makes a record at this replica alone. */
async function addAt(name: string): Promise<void> {
  const others = world.replicas.map((each) => each.name).filter((each) => each !== name);
  mend(world, between(['fe-1'], [name]));
  cut(world, between(['fe-1'], others), 0);
  const client = await world.client(['fe-1'], { timeoutMs: 10_000 });
  await world.until(client.update('add', { key: 'visits', amount: 1 }));
  await world.until(client.close());
  acknowledged++;
  await world.run(500);
}

async function restart(...names: readonly string[]): Promise<void> {
  for (const name of names) await world.until(world.crash(name));
  for (const name of names) await world.until(world.startReplica(name));
  await world.run(5000);
}

async function addOrigins(name: string, count: number): Promise<void> {
  for (let left = count; left > 0; left--) {
    await addAt(name);
    await restart(name);
  }
}

async function expectAllCounted(): Promise<void> {
  world.network.mendAll();
  for (const host of world.replicas) if (!host.isUp) await world.until(host.start());
  await world.run(5000);
  await expectRest(world, 20_000);
  const client = await world.client();
  const { value } = await world.until(client.query('count', { key: 'visits' }));
  expect(value).to.equal(acknowledged);
}

describe('the origins of earlier starts', function () {
  this.timeout(60_000);
  const { openOrigins } = LIMITS;
  beforeEach(async () => {
    starved = null;
    world = await startWorld({
      frontends: 1,
      wrapTransport: (host, transport) =>
        new TappedTransport(transport, () => ({
          onSend: () => true,
          onReceive: (messages) => host !== starved || !messages.some((each) => 'records' in each),
        })),
    });
    acknowledged = 0;
  });
  afterEach(async () => {
    Object.assign(LIMITS, { openOrigins });
    await world.close();
  });

  it('are dropped while a member that has confirmed them is cut off, and that member accuses no peer', async () => {
    await world.until(world.crash('rm-3'));
    await addOrigins('rm-1', 4);
    expect(originsAt('rm-1')).to.have.length(4);
    cut(world, between(['rm-2'], ['rm-1', 'rm-3']), 0);
    await restart('rm-1', 'rm-3');
    await world.run(5000);
    expect(originsAt('rm-1')).to.deep.equal([]);
    expect(originsAt('rm-2')).to.have.length(4);
    await expectAllCounted();
    expect(world.membershipCounts.replaced).to.equal(0);
  });

  it('keep a record that only an absent member holds, after its creator was rolled back', async () => {
    await addAt('rm-1');
    await world.run(3000);
    const copy = world.replica('rm-1').copyDisk();
    await world.until(world.crash('rm-2'));
    await addAt('rm-1');
    for (const name of ['rm-1', 'rm-3']) await world.until(world.crash(name));
    if (copy !== null) world.replica('rm-1').putBack(copy);
    world.network.mendAll();
    await restart('rm-1', 'rm-2');
    await addOrigins('rm-2', 3);
    expect(world.book.membership?.seals.all.map(({ final }) => final)).to.deep.equal([1, 1, 1, 1]);
    await world.until(world.crash('rm-1'));
    const id = world.replica('rm-3').memberId;
    starved = 'rm-2';
    await restart('rm-3');
    await world.run(5000);
    expect(world.membershipCounts.settled).to.equal(0);
    starved = null;
    await restart('rm-3');
    await world.run(5000);
    expect(world.book.membership?.seals.all.map(({ final }) => final)).to.deep.equal([2]);
    await expectAllCounted();
    expect(world.replica('rm-3').memberId).to.equal(id);
  });

  it('stop the updates of a new start at their limit, until the absent member is retired', async () => {
    Object.assign(LIMITS, { openOrigins: 4 });
    await world.until(world.crash('rm-3'));
    await addAt('rm-2');
    await addOrigins('rm-1', 3);
    expect(await addAt('rm-1').catch(String)).to.contain('reconnect or retire rm-3');
    await addAt('rm-2');
    world.network.mendAll();
    await world.until((await world.client()).retire('rm-3'));
    await addAt('rm-1');
    await expectAllCounted();
  });
});
