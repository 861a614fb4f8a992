/** What links send to older peers, and what they answer in those peers' place. */

import { expect } from 'chai';
import type { Name, SessionId } from '../../src/base/ids.js';
import type { InspectingClient } from '../../src/client/api.js';
import { RELEASES } from '../../src/compat/capabilities.js';
import { mayFollowAt, translateFor } from '../../src/compat/older-peers.js';
import { ZERO_STAMP } from '../../src/timestamp/stamp.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { FrontendHello, Message, OperationDescription } from '../../src/wire/messages.js';
import { FrontendWorld } from '../server/frontend/frontend-world.js';

type Release = keyof typeof RELEASES;

const name = 'old' as Name;
const requestId = 7;
const call = { requestId, operation: 'set', args: {}, user: '', timeoutMs: 1000 };
const identity = { session: 's' as SessionId, n: 2, answered: 0, stamp: ZERO_STAMP };
const update = { ...call, ...identity, prev: VectorTimestamp.zero };
const clientUpdate = { ...update, kind: 'client-update', attempt: 1, minCopies: 1 } as const;
const getChanges = { kind: 'get-changes', requestId, after: null, until: null } as const;

function translated(role: 'frontend' | 'replica', release: Release, message: Message) {
  const peer = { role, name, version: RELEASES[release].protocol };
  const replies: [typeof peer, Message][] = [];
  const sent = translateFor(peer, [message], replies);
  return { sent, replies: replies.map(([, reply]) => reply) };
}

describe('a request that an older front end would ignore', () => {
  const cases: [string, Message, lacking: Release, having: Release][] = [
    ['send stored updates', { ...clientUpdate, isStored: true }, '14286d9', '3ff2e899'],
    ['send stored updates', { kind: 'get-time', requestId, user: '' }, '14286d9', '3ff2e899'],
    ['read changes', getChanges, '14286d9', '3ff2e899'],
    ['use minZones', { ...clientUpdate, durability: 'two-zones' }, '4342f3c', '14286d9'],
    [
      'list failed updates',
      { kind: 'get-failed-updates', requestId, name, after: '' },
      '4342f3c',
      '14286d9',
    ],
    ['look inside a replica', { kind: 'inspect', requestId, name }, '0.3.0', '0.4.0'],
    ['rebuild a replica', { kind: 'rebuild', requestId, name, from: name }, '4342f3c', '14286d9'],
  ];
  for (const [purpose, request, lacking, having] of cases) {
    it(`fails definitely with the remedy: ${request.kind}, to ${purpose}`, () => {
      const { sent, replies } = translated('frontend', lacking, request);
      const code = request.kind === 'rebuild' ? 'REFUSED' : 'VERSION';
      expect(sent).to.deep.equal([]);
      expect(replies[0]).to.include({ kind: 'failed', requestId, code, definite: true });
      expect(replies[0])
        .property('message')
        .to.match(RegExp(`^upgrade the front end .*${purpose}$`));
      expect(translated('frontend', having, request)).to.deep.equal({
        sent: [request],
        replies: [],
      });
    });
  }
});

describe('an older front end', () => {
  it('gets an update that asks only for speed', () => {
    const fast = { ...clientUpdate, durability: 'one-copy' } as const;
    expect(translated('frontend', '12d5f3d1', fast).sent).to.deep.equal([fast]);
  });

  it('gets no follower with a check, which it would return', () => {
    const mayFollow = (release: Release, hasCheck: boolean): boolean =>
      mayFollowAt(
        { protocol: [3, RELEASES[release].protocol] } as unknown as FrontendHello,
        { ordering: 'causal', hasCheck } as OperationDescription,
      );
    expect([
      mayFollow('3ff2e899', false),
      mayFollow('3ff2e899', true),
      mayFollow('0.2.0', true),
    ]).to.deep.equal([true, false, true]);
  });

  it('never takes a failed update for a success', () => {
    const copy = { requestId, timestamp: VectorTimestamp.zero, latest: ZERO_STAMP, epoch: 1 };
    const failure = { ...copy, kind: 'acknowledged', failure: 'set failed' } as const;
    expect(translated('frontend', '4342f3c', failure).sent).to.deep.equal([
      { kind: 'declined', requestId, code: 'EXPIRED', message: 'set failed' },
    ]);
    expect(translated('frontend', '14286d9', failure).sent).to.deep.equal([failure]);
  });
});

describe('an older replica', () => {
  const lone = { ...update, kind: 'update', holders: [] } as const;

  it('declines followers, groups and requests for changes unseen', () => {
    for (const [request, code] of [
      [{ ...lone, follows: 1 }, 'UNAVAILABLE'],
      [{ ...lone, more: [update] }, 'UNAVAILABLE'],
      [getChanges, 'REFUSED'],
    ] as const) {
      const { sent, replies } = translated('replica', '14286d9', request);
      expect(sent).to.deep.equal([]);
      expect(replies[0]).to.include({ kind: 'declined', requestId, code });
    }
    expect(translated('replica', '14286d9', lone).sent).to.deep.equal([lone]);
  });

  it('grants the lock for snapshots, which it does not know', () => {
    const ask = { kind: 'snapshot-turn', step: 'ask', ticket: 3, name: 'new' as Name } as const;
    const grant = { ...ask, step: 'grant', name };
    expect(translated('replica', '4342f3c', ask)).to.deep.equal({ sent: [], replies: [grant] });
    expect(translated('replica', '14286d9', ask).sent).to.deep.equal([ask]);
  });
});

describe('a front end with an older replica', () => {
  let world: FrontendWorld;

  beforeEach(() => {
    world = new FrontendWorld();
  });

  afterEach(() => world.close());

  /** Starts two replicas, of which only the first is upgraded. */
  async function mixedCluster(clusterVersion: number) {
    const replicas = await world.members('rm-1', 'rm-2');
    for (const replica of replicas) {
      if (replica.configuration !== null)
        replica.configuration = { ...replica.configuration, version: clusterVersion };
      if (replica !== replicas[0]) replica.protocol = [3, RELEASES['14286d9'].protocol];
    }
    await world.frontend(['rm-1:7200']);
    await world.wait(1000);
    const updatesAt = (index: number) =>
      (replicas[index]?.received ?? []).filter((message) => message.kind === 'update');
    return { updatesAt };
  }

  it('names the replica that is too old to look inside, and keeps its connection', async () => {
    const [replica] = await world.members('rm-1');
    if (replica !== undefined) replica.protocol = [3, RELEASES['0.3.0'].protocol];
    await world.frontend(['rm-1:7200']);
    await world.wait(1000);
    const client = (await world.client()) as InspectingClient;
    expect(await world.passing(client.inspect('rm-1').catch((error: unknown) => error))).to.include(
      {
        code: 'VERSION',
        message: 'upgrade the replica rm-1 to look inside it',
      },
    );
    expect(replica?.received.map(({ kind }) => kind)).not.to.include('inspect');
  });

  it('forwards a burst one update at a time', async () => {
    const { updatesAt } = await mixedCluster(RELEASES['14286d9'].cluster);
    const client = await world.client();
    const burst = [1, 2, 3].map((value) => client.update('set', { key: 'k', value }));
    const results = await world.passing(Promise.all(burst));
    expect(results.map(({ copies }) => copies)).to.deep.equal([2, 2, 2]);
    const all = [0, 1].flatMap(updatesAt).map(({ n, follows }) => `${n} follows ${follows}`);
    expect(all.sort()).to.deep.equal([1, 1, 2, 2, 3, 3].map((n) => `${n} follows undefined`));
  });

  it('sends no group to a member that was rolled back, and does not wait for it', async () => {
    const { updatesAt } = await mixedCluster(RELEASES['3ff2e899'].cluster);
    const client = await world.client(['fe-1:7100'], { pipeline: true });
    const startMs = world.scheduler.monotonicMs();
    await world.passing(
      Promise.all([1, 2].map((value) => client.update('set', { key: 'k', value }))),
    );
    expect(updatesAt(0).map(({ more }) => more?.length)).to.deep.equal([1]);
    expect(updatesAt(1)).to.deep.equal([]);
    expect(world.scheduler.monotonicMs() - startMs).to.be.below(100);
  });
});
