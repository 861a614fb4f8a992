/** Forced updates that write merged tables, against the horizon (rules A32, B4). */

import { expect } from 'chai';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { Client } from '../../../src/client/api.js';
import type { Message } from '../../../src/wire/messages.js';
import { tillService } from '../../engine/merged/till.js';
import { expectRest } from '../crowd.js';
import { answersTo } from './forced-scene.js';
import { sessionNumber } from '../raw-frontend.js';
import { startWorld, type World } from '../world.js';

const DAY_MS = 24 * 3_600_000;
const TILL = tillService();
const [PRIMARY, BACKUP] = ['rm-1', 'rm-3'];

describe('a forced update that writes merged tables, in a cluster', function () {
  this.timeout(60_000);

  let world: World;
  let client: Client;
  /** Whether a replica loses an arriving message. */
  let isLost: (host: string, message: Message) => boolean;

  beforeEach(async () => {
    isLost = () => false;
    world = await startWorld({
      service: TILL,
      frontends: 1,
      wrapTransport: (host, transport) =>
        host.startsWith('rm-')
          ? new TappedTransport(transport, {
              // Another primary could discard an entry that only the first primary holds.
              onSend: (messages) =>
                host === PRIMARY || !messages.some(({ kind }) => kind === 'pre-vote'),
              onReceive: (messages) => !messages.some((message) => isLost(host, message)),
            })
          : transport,
    });
    client = await world.client();
  });
  afterEach(() => world.close());

  const hasEntries = (message: Message): boolean =>
    'entries' in message && message.entries.length > 0;

  const count = (name: string, table: string): unknown =>
    world.replica(name).database?.all(`SELECT * FROM ${table}`).length;

  /** Skips the heartbeats of two days, and then lets floors and horizons follow. */
  async function passDays(): Promise<void> {
    const hosts = [...world.replicas, ...world.frontends, ...world.clients];
    for (const host of hosts) host.freeze();
    await world.run(2 * DAY_MS);
    for (const host of hosts) host.thaw();
    await world.run(15_000);
  }

  /** Sends a payment of 30 for the sale `a` to the primary, without waiting for the result. */
  async function sendPayment(physicalMs = world.scheduler.wallMs()) {
    const frontend = await world.rawFrontend(PRIMARY);
    const fields = { session: sessionNumber(1), stamp: { physicalMs, logical: 0 } };
    void frontend.update('pay', { id: 'a', total: 30 }, fields);
    await world.run(200);
    return answersTo(frontend).map(({ outcome }) => outcome);
  }

  const cancel = () => world.until(client.update('cancel', { id: 'a' }));

  async function expectEverywhere(balances: number[], sales: string[]): Promise<void> {
    isLost = () => false;
    await world.run(10_000);
    await expectRest(world, 20_000);
    for (const { name, database } of world.replicas) {
      const column = (sql: string) => database?.all(sql).flatMap(Object.values);
      expect(column('SELECT balance FROM cards'), name).to.deep.equal(balances);
      expect(column('SELECT balance FROM receipts'), name).to.deep.equal(balances);
      expect(column('SELECT id FROM sales'), name).to.deep.equal(sales);
    }
    expect(world.halted).to.deep.equal([]);
  }

  it('expires if its stamp is below the floor, although no forced update is newer', async () => {
    const stampMs = world.scheduler.wallMs();
    await cancel();
    await passDays();
    expect(count(PRIMARY, 'hearsay_writes'), 'remembered writes').to.equal(0);
    expect(await sendPayment(stampMs)).to.deep.equal([{ kind: 'expired' }]);
    await expectEverywhere([], []);
  });

  it('returns its result to a retry below the floor', async () => {
    const stampMs = world.scheduler.wallMs();
    await sendPayment(stampMs);
    await passDays();
    expect(await sendPayment(stampMs)).to.deep.equal([{ kind: 'value', value: 70 }]);
    await expectEverywhere([70], ['a']);
  });

  it('loses to a later remove if it is committed days after it was ordered', async () => {
    isLost = (_, message) => hasEntries(message);
    expect(await sendPayment()).to.deep.equal([]);
    await cancel();
    await passDays();
    await expectEverywhere([70], []);
    await passDays();
    expect(world.replicas.map(({ name }) => count(name, 'hearsay_writes'))).to.deep.equal([
      0, 0, 0,
    ]);
  });

  it('loses to a later remove at a replica that executes it days after its peers', async () => {
    isLost = (host, message) => host === BACKUP && hasEntries(message);
    await sendPayment();
    await cancel();
    await passDays();
    expect(count(BACKUP, 'cards'), 'payments at the backup').to.equal(0);
    await expectEverywhere([70], []);
  });

  it('has the same effect in a replay, and at a replica that joins', async () => {
    const beganMs = world.scheduler.wallMs();
    await world.until(client.update('cancel', { id: 'b' }));
    await world.until(client.update('pay', { id: 'b', total: 5 }));
    await world.until(world.crash(BACKUP));
    await world.until(world.startReplica(BACKUP));
    const joiner = world.addReplica();
    await world.until(joiner.start());
    await world.until(world.becomes('the join', 20_000, () => joiner.isMember, 50));
    // Each replica must know the write time of the first payment, or the receipt keeps that balance.
    expect(await sendPayment(beganMs - 1000)).to.deep.equal([{ kind: 'value', value: 65 }]);
    await expectEverywhere([65], ['a', 'b']);
    await passDays();
    await world.until(world.crash(BACKUP));
    await world.until(world.startReplica(BACKUP));
    await expectEverywhere([65], ['a', 'b']);
  });

  it('wakes a watch that reads only a merged table', async () => {
    const watcher = await world.client();
    const answers = watcher.watchQuery('sales', {})[Symbol.asyncIterator]();
    expect((await world.until(answers.next())).value).to.deep.include({ value: [] });
    const next = answers.next();
    await world.run(100);
    const beganMs = world.scheduler.monotonicMs();
    await world.until(client.update('pay', { id: 'a', total: 30 }));
    expect((await world.until(next)).value).to.deep.include({ value: ['a'] });
    expect(world.scheduler.monotonicMs() - beganMs, 'ms until the answer').to.be.below(500);
  });

  it('changes nothing if it overruns', async () => {
    const args = { id: 'a', total: 30, ending: 'overrun' };
    const failure = client.update('pay', args, { timeoutMs: 60_000 }).catch(String);
    expect(await world.until(failure)).to.include('exceeded the limit');
    await expectEverywhere([], []);
  });
});
