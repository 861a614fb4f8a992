/**
 * On-demand fetch with real processes and gossip switched off: a replica that lacks an update fetches
 * it when it is asked for something that depends on it, and does not answer before (SCENARIO 18).
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import type { RawFrontend } from '../world/raw-frontend.js';
import { sessionNumber, timestampOf, valueOf } from '../world/raw-frontend.js';
import { until } from '../../lab/processes/until.js';
import { rawFrontend, travellingClient } from './support/raw-clients.js';

const HOLDER = 'rm-1';
const LACKING = 'rm-2';

describe('a replica that lacks an update, gossip off', () => {
  let cluster: ProcessCluster;
  let holder: RawFrontend;
  let lacking: RawFrontend;
  /** A test has a key and a session of its own. */
  let tests = 0;
  let args: { readonly key: string };

  before(async () => {
    const replicaWords = ['--gossip', 'off'];
    cluster = await ProcessCluster.start({
      ...{ replicas: 3, frontends: 2, replicaWords },
      // What a replica does is told to those who watch it only where it keeps a gossip log.
      gossipLog: 'on',
    });
  });

  beforeEach(async () => {
    args = { key: `key-${++tests}` };
    holder = await rawFrontend(cluster, HOLDER);
    lacking = await rawFrontend(cluster, LACKING);
    lacking.subscribeToEvents();
  });

  after(() => cluster?.close());

  const write = async (value: string) =>
    timestampOf(await holder.update('set', { ...args, value }, { session: sessionNumber(tests) }));

  /** What the lacking replica did about the update and the query, in order. */
  const happened = (): string[] =>
    lacking.events
      .map(({ event }) => event)
      .filter((event) => /^(query|fetch|executed)/.test(event));

  const hasHappened = (event: string): Promise<void> =>
    until(event, async () => happened().includes(event));

  it('fetches it at once, and answers then', async () => {
    const prev = await write('new');
    expect(valueOf(await lacking.query('get', args))).to.equal(null);
    expect(valueOf(await lacking.query('get', args, { prev }))).to.equal('new');
    await hasHappened('fetch received');
    // On a busy machine, the replica also asks a second peer.
    const events = happened().filter(
      (event, index, all) => !event.startsWith('fetch') || all.indexOf(event) === index,
    );
    expect(events).to.deep.equal([
      'query get',
      'query waits',
      'fetch sent',
      'fetch received',
      'executed set',
      'query get',
    ]);
  });

  it('scenario 18: does not answer while the holder is stopped, and does when it goes on', async () => {
    const prev = await write('new');
    cluster.part(HOLDER).freeze();
    let isAnswered = false;
    const answering = lacking.query('get', args, { prev, timeoutMs: 60_000 }).finally(() => {
      isAnswered = true;
    });
    await hasHappened('fetch sent');
    await sleep(1000);
    expect(isAnswered).to.equal(false);
    cluster.part(HOLDER).thaw();
    expect(valueOf(await answering)).to.equal('new');
  });

  it('scenario 18: says which entry is missing when its time is up, and never answers older data', async () => {
    const prev = await write('new');
    cluster.part(HOLDER).freeze();
    const declined = await lacking.query('get', args, { prev, timeoutMs: 700 });
    expect(declined).to.include({ kind: 'declined', code: 'TIMEOUT' });
    const [[, missing] = []] = [...prev.entries()];
    expect(declined)
      .to.have.property('message')
      .that.includes(`${LACKING} still lacks rm-1:${missing}`);
    cluster.part(HOLDER).thaw();
    expect(valueOf(await lacking.query('get', args, { prev }))).to.equal('new');
  });

  it('scenario 18: a client hears of it in time, through any front end', async () => {
    await cluster.kill('rm-2', 'rm-3');
    const traveller = await travellingClient(cluster);
    const { client } = traveller;
    const { copies } = await client.update('set', { ...args, value: 'one copy' });
    expect(copies).to.equal(1);
    cluster.part(HOLDER).freeze();
    await cluster.start('rm-2', 'rm-3');
    for (const consistency of ['causal', 'auto', 'fresh'] as const) {
      await traveller.move();
      const outcome = await client.query('get', args, { consistency, timeoutMs: 1000 }).then(
        ({ value }) => `answered ${String(value)}`,
        ({ code }: { code: string }) => code,
      );
      expect(outcome, consistency).to.be.oneOf(['TIMEOUT', 'UNAVAILABLE']);
    }
    cluster.part(HOLDER).thaw();
    expect((await client.query('get', args)).value).to.equal('one copy');
  });
});
