/** What requests over HTTP become, and what is said of wrong ones. */

import { expect } from 'chai';
import { HearsayError, reasonOf } from '../../../src/base/errors.js';
import { formOf, type MadeUpdate } from '../../../src/frontend/state.js';
import { clusterIdAfter, markOfCluster, type Origin } from '../../../src/base/ids.js';
import { LIMITS } from '../../../src/base/limits.js';
import { SeededRandom } from '../../../src/base/random.js';
import { Api, type ApiInit } from '../../../src/server/http/api.js';
import type { ClientAnswer, ClientRequest } from '../../../src/server/frontend/admission.js';
import type { HttpAnswer } from '../../../src/platform/ports/transport.js';
import { serviceByName } from '../../../src/services/registry.js';
import { ZERO_STAMP } from '../../../src/timestamp/stamp.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { encodeBatch } from '../../../src/wire/history/batch.js';
import { cursorText } from '../../../src/wire/history/cursor.js';
import { UNKNOWN_CLUSTER } from '../../../src/wire/messages/hello.js';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import { passing } from '../../sim/passing.js';
import { after, ask, type Asked } from './support.js';

const DONE = VectorTimestamp.of([['rm-1.ab~cd' as Origin, 1]]);
const STAMP = { physicalMs: 1_700_000_000_000, logical: 0 };

const updated: ClientAnswer = {
  ...{ kind: 'updated', requestId: 1, copies: 2, timestamp: DONE, latest: STAMP, result: null },
};

/** A front end that keeps what it is asked, and says what a test wants. */
class FakeFrontend {
  batchFor: ApiInit['frontend']['batchFor'] = () =>
    Promise.reject(new Error('no changes were expected'));
  clusterId = 'cluster-1';
  readonly stamps = { latest: ZERO_STAMP, clockMs: STAMP.physicalMs };
  readonly asked: ClientRequest[] = [];
  readonly movers = new Set<() => void>();
  answers: (request: ClientRequest) => ClientAnswer = () => updated;

  readonly explain: ApiInit['frontend']['explain'] = (_, error) => error;

  readonly follow = (onMove: () => void): (() => void) => {
    this.movers.add(onMove);
    return () => void this.movers.delete(onMove);
  };

  ask(request: ClientRequest): Promise<ClientAnswer> {
    this.asked.push(request);
    const form = formOf(request as MadeUpdate);
    if (form.kind === 'rejected')
      return Promise.resolve({
        kind: 'failed',
        requestId: 1,
        definite: true,
        ...reasonOf(form.reason),
      });
    return Promise.resolve(this.answers(request));
  }
}

describe('the HTTP service of a front end', () => {
  let frontend: FakeFrontend;
  let scheduler: VirtualScheduler;

  beforeEach(() => {
    frontend = new FakeFrontend();
    scheduler = new VirtualScheduler();
  });

  const apiOf = (service: string, more: Pick<ApiInit, 'waves' | 'clientRate'> = {}): Api =>
    new Api({
      service: serviceByName(service),
      scheduler,
      random: new SeededRandom(1),
      frontend,
      ...more,
    });

  const errorOf = ({ status, body }: HttpAnswer): string => {
    const { error } = JSON.parse(body) as { error: { code: string; message: string } };
    return `${status} ${error.code}: ${error.message}`;
  };

  const keyFrom = async (api: Api): Promise<Readonly<Record<string, string>>> => {
    const { body } = await ask(api, '/v1/key');
    return { 'idempotency-key': body.trim() };
  };

  it('limits the rate of each connection, on every route', async () => {
    const api = apiOf('kv', { clientRate: 2 });
    const [connection, other] = [{}, {}];
    const update = { body: { key: 'a', value: 'b' }, connection };
    expect((await ask(api, '/v1/update/set', update)).status).to.equal(200);
    expect((await ask(api, '/v1/key', { connection })).status).to.equal(200);
    for (const answer of [
      await ask(api, '/v1/update/set', update),
      await ask(api, '/v1/openapi.json', { connection }),
    ]) {
      expect(errorOf(answer)).to.match(/^503 OVERLOADED: more than 2 requests a second/);
      expect(answer.headers).to.include({ 'Retry-After': '1' });
    }
    expect(frontend.asked).to.have.length(1);
    expect((await ask(api, '/v1/key', { connection: other })).status).to.equal(200);
  });

  it('issues a key that fits into a header, and accepts the key in quotes', async () => {
    const api = apiOf('kv');
    const { body: key } = await ask(api, '/v1/key', { headers: { accept: 'text/plain' } });
    expect(key).not.to.include('\n');
    for (const text of [key, `"${key}"`]) {
      await ask(api, '/v1/update/add', {
        body: { key: 'c', amount: 1 },
        headers: { 'idempotency-key': text },
      });
    }
    const [first] = frontend.asked;
    expect(frontend.asked).to.deep.equal([first, first]);
  });

  it('sends an update again as it was, whichever front end gets it', async () => {
    const here = apiOf('kv');
    const asked = { body: { key: 'c', amount: 1 }, headers: await keyFrom(here) };
    await ask(here, '/v1/update/add', asked);
    const [first] = frontend.asked;
    frontend = new FakeFrontend();
    await ask(apiOf('kv'), '/v1/update/add', asked);
    expect(frontend.asked).to.deep.equal([first]);
  });

  it('gives each other update an id of its own, and takes its past from the header', async () => {
    const api = apiOf('kv');
    const body = { key: 'c', amount: 1 };
    const answer = await ask(api, '/v1/update/add', { body });
    await ask(api, '/v1/update/add', { body, headers: after(answer) });
    const [first, second] = frontend.asked;
    if (first?.kind !== 'client-update' || second?.kind !== 'client-update') throw new Error();
    expect([first.n, second.n]).to.deep.equal([1, 2]);
    expect(second.session).to.equal(first.session);
    expect(first.prev.size).to.equal(0);
    expect(second.prev.toJSON()).to.deep.equal(DONE.toJSON());
  });

  it('takes no key that is older than what its session has read', async () => {
    const api = apiOf('kv');
    const headers = {
      ...(await keyFrom(api)),
      'hearsay-timestamp': `cluster-1/${STAMP.physicalMs}.9/0/`,
    };
    const answer = await ask(api, '/v1/update/add', { body: { key: 'c', amount: 1 }, headers });
    expect(errorOf(answer)).to.match(/^400 INVALID: the key is older than/);
    expect(frontend.asked).to.deep.equal([]);
  });

  describe('with a key of another cluster', () => {
    async function outcomeAt(clusterId: string, key?: Readonly<Record<string, string>>) {
      const headers = key ?? (await keyFrom(apiOf('kv')));
      frontend = Object.assign(new FakeFrontend(), { clusterId });
      const answer = await ask(apiOf('kv'), '/v1/update/add', {
        body: { key: 'c', amount: 1 },
        headers,
      });
      expect(frontend.asked).to.have.length(answer.status === 200 ? 1 : 0);
      return answer.status === 200 ? 'runs' : `${errorOf(answer)} ${answer.body}`;
    }

    it("runs no update that the tenant's former cluster may have run", async () => {
      expect(await outcomeAt('south')).to.match(/^410 EXPIRED: another cluster.*"definite":false/);
    });

    it('runs no update of a cluster that has kept running beside its restored copy', async () => {
      const copy = clusterIdAfter('cluster-1', 'copy', STAMP.physicalMs - 1000);
      expect(await outcomeAt(copy)).to.match(/^410 EXPIRED/);
      expect(await outcomeAt('cluster-1')).to.match(/^410 EXPIRED/);
    });

    it('runs a key from before a restore, and a key of a branch that refills it', async () => {
      const key = await keyFrom(apiOf('kv'));
      const restored = clusterIdAfter('cluster-1', 'x', STAMP.physicalMs + 1000);
      expect(await outcomeAt(restored, key)).to.equal('runs');
      const marks = [markOfCluster('cluster-1')];
      const refilled = clusterIdAfter('cluster-1', 'y', STAMP.physicalMs - 1000, marks);
      expect(await outcomeAt(refilled, key)).to.equal('runs');
    });

    it('runs a key that names no cluster', async () => {
      const key = { 'idempotency-key': `abcdefghijk.7.${STAMP.physicalMs}.0` };
      expect(await outcomeAt('cluster-1', key)).to.equal('runs');
    });

    it('neither runs nor issues a key before it knows its cluster', async () => {
      expect(await outcomeAt(UNKNOWN_CLUSTER)).to.match(/^503 UNAVAILABLE/);
      expect(errorOf(await ask(apiOf('kv'), '/v1/key'))).to.match(/^503 UNAVAILABLE/);
    });
  });

  it('passes on the choice of copies, and lets the stricter option win', async () => {
    const asked = { body: { key: 'k', value: 1 } };
    await ask(apiOf('kv'), '/v1/update/set?copies=1', asked);
    await ask(apiOf('kv'), '/v1/update/set?copies=1&minZones=2', asked);
    expect(frontend.asked[0]).to.include({ durability: 'one-copy' });
    expect(frontend.asked[1]).to.include({ durability: 'two-zones' });
    expect(errorOf(await ask(apiOf('kv'), '/v1/update/set?minZones=3', asked))).to.match(
      /^400 INVALID: minZones/,
    );
  });

  it('leaves text as it is, the user too', async () => {
    const body = { key: 'ключ ✓', value: '50% "off" \u0000 + ü' };
    const user = 'Zoë +1 & 100%';
    await ask(apiOf('kv'), `/v1/update/set?user=${encodeURIComponent(user)}`, { body });
    expect(frontend.asked[0]).to.deep.include({ args: body, user });
  });

  it('looks up what an update needs, but for one with a key, which has to say the same each time', async () => {
    const api = apiOf('hungry');
    const given = { first: 'Ann', last: 'Lee', phone: '01632960001', address: '1 Quay' };
    const body = { ...given, postcode: 'BS1 4DJ' };
    const args = { ...body, latitude: 51.45, longitude: -2.6 };
    frontend.answers = (request) =>
      request.kind === 'client-lookup' ? { kind: 'looked-up', requestId: 1, args } : updated;
    const register = '/v1/update/register?user=ann';
    await ask(api, register, { body });
    expect(frontend.asked.map(({ kind }) => kind)).to.deep.equal([
      'client-lookup',
      'client-update',
    ]);
    expect(frontend.asked[1]?.args).to.deep.equal(args);
    const headers = await keyFrom(api);
    const refused = await ask(api, register, { body, headers });
    expect(errorOf(refused)).to.match(/^400 INVALID: .*the result of POST \/v1\/lookup\/register/);
    const found = await ask(api, '/v1/lookup/register?user=ann', { body });
    expect((await ask(api, register, { body: found.body, headers })).status).to.equal(200);
  });

  it('tells each new answer of a watched query, with what the session has seen', async () => {
    const api = apiOf('kv');
    let value = 1;
    frontend.answers = () => ({
      ...{ kind: 'answered', requestId: 1, guarantee: 'fresh', timestamp: DONE, latest: STAMP },
      value,
    });
    const signal = new AbortController();
    const args = encodeURIComponent('{"key":"k"}');
    const answer = await ask(api, `/v1/watch/get?args=${args}`, { signal: signal.signal });
    const id = /^retry: 500\n\nid: (.*)\ndata: {"value":1,"guarantee":"fresh"}\n\n$/.exec(
      answer.body,
    );
    expect(id?.[1]).to.include('rm-1.ab~cd:1');
    const more = answer.more?.[Symbol.asyncIterator]();
    const next = more?.next();
    value = 2;
    for (const onMove of frontend.movers) onMove();
    expect((await passing(scheduler, Promise.resolve(next)))?.value).to.match(/"value":2/);
    await ask(api, `/v1/watch/get?lastEventId=${encodeURIComponent(id?.[1] ?? '')}`);
    expect(frontend.asked.at(-1)).to.have.property('prev').that.satisfies(DONE.equals.bind(DONE));
    await ask(api, '/v1/watch/get', { headers: { 'last-event-id': id?.[1] ?? '' } });
    const again = frontend.asked.at(-1);
    if (again?.kind !== 'client-query') throw new Error();
    expect(again.prev.toJSON()).to.deep.equal(DONE.toJSON());
    const last = more?.next();
    signal.abort();
    expect(await last).to.have.property('done', true);
    api.close();
    expect(frontend.movers.size).to.equal(0);
  });

  describe('before it knows its cluster', () => {
    const seen = 'cluster-1/5.0/3/rm-1.ab~cd:1';

    beforeEach(() => {
      frontend.clusterId = '?';
      frontend.answers = () => ({
        kind: 'failed',
        requestId: 1,
        code: 'UNAVAILABLE',
        message: 'no replica',
        definite: true,
      });
    });

    it('asks a session to retry, and returns no timestamp', async () => {
      for (const headers of [{}, { 'hearsay-timestamp': seen }]) {
        const answer = await ask(apiOf('kv'), '/v1/query/get', { body: {}, headers });
        expect(answer.status).to.equal(503);
        expect(answer.headers).not.to.have.property('Hearsay-Timestamp');
      }
    });

    it('makes an EventSource reconnect, and returns 503 to other watchers', async () => {
      for (const headers of [{ 'last-event-id': seen }, { accept: 'text/event-stream' }]) {
        const answer = await ask(apiOf('kv'), '/v1/watch/get', { headers });
        expect(answer).to.include({ status: 200, contentType: 'text/event-stream' });
        expect(answer.body).to.match(/^retry: 500\n: UNAVAILABLE: .*\n$/);
      }
      expect((await ask(apiOf('kv'), '/v1/watch/get')).status).to.equal(503);
    });
  });

  it('ends a waiting update with its token, and leaves the outcome open', async () => {
    const token = new AbortController();
    frontend.ask = () =>
      new Promise(() =>
        setImmediate(() => token.abort(new HearsayError('UNAUTHORIZED', 'revoked'))),
      );
    const update = async () =>
      (await ask(apiOf('kv'), '/v1/update/set', { body: {}, signal: token.signal })).body;
    expect(await update()).to.include('"revoked","definite":false');
    expect(await update(), 'ended before it was sent').to.include('"revoked","definite":true');
  });

  it('drops an update whose token ends in its wave, but not one whose client leaves', async () => {
    const update = (reason: unknown) => {
      const ended = new AbortController();
      const waves = { join: async () => ended.abort(reason) };
      return ask(apiOf('kv', { waves }), '/v1/update/set', { body: {}, signal: ended.signal });
    };
    const refused = await update(new HearsayError('UNAUTHORIZED', 'revoked'));
    expect(refused.body).to.include('"revoked","definite":true');
    expect(frontend.asked).to.have.length(0);
    await update(null);
    expect(frontend.asked).to.have.length(1);
  });

  it('makes no request wait for a wave before it is accepted', async () => {
    const api = apiOf('kv', { waves: { join: () => Promise.reject(new Error('waited')) } });
    expect((await ask(api, '/v1/key')).status).to.equal(200);
    expect((await ask(api, '/v1/update/set', { body: '{' })).status).to.equal(400);
    const full = await ask(api, '/v1/update/set', { body: {}, accepted: () => false });
    expect(full.status).to.equal(503);
  });

  it('tells errors by their codes, and the place of a refusal that has one', async () => {
    const failure = { kind: 'failed', requestId: 1, message: 'no', definite: true } as const;
    frontend.answers = () => ({ ...failure, code: 'REFUSED', timestamp: DONE });
    const refused = await ask(apiOf('kv'), '/v1/update/set', { body: { key: 'k', value: 1 } });
    expect(errorOf(refused)).to.equal('409 REFUSED: no');
    expect(after(refused)['hearsay-timestamp']).to.include('rm-1.ab~cd:1');
    const issues = [{ path: ['key'], message: 'is required' }];
    frontend.answers = () => ({ ...failure, code: 'INVALID', issues });
    const invalid = await ask(apiOf('kv'), '/v1/query/get', { body: {} });
    expect(JSON.parse(invalid.body)).to.have.deep.property('issues', issues);
    expect(JSON.parse(invalid.body))
      .to.have.property('error')
      .with.keys('code', 'message', 'definite');
    frontend.answers = () => ({ ...failure, code: 'UNAVAILABLE', definite: false });
    const away = await ask(apiOf('kv'), '/v1/query/get', { body: { key: 'k' } });
    expect([away.status, away.headers?.['Retry-After']]).to.deep.equal([503, '1']);
  });

  it('says what is wrong with a request, and sends nothing', async () => {
    const get = '/v1/query/get';
    const told: [address: string, asked: Asked, said: RegExp][] = [
      ['/v1/query/gett', {}, /^404 INVALID: kv has no query "gett"; did you mean get/],
      [
        '/v1/update/sett',
        { headers: { 'idempotency-key': 'x' } },
        /^404 INVALID: kv has no update/,
      ],
      ['/v1/query/set', {}, /^404 INVALID: set is an update, not a query/],
      ['/v1/queries/get', {}, /^404 INVALID: there is no \/v1\/queries\/get here/],
      [get, { method: 'GET' }, /^405 INVALID: \/v1\/query\/get takes POST, not GET/],
      [`${get}?key=k`, {}, /^400 INVALID: there is no option "key" here/],
      [`${get}?user=a&user=b`, {}, /^400 INVALID: user is given twice/],
      [`${get}?user=100%`, {}, /^400 INVALID: user must be UTF-8 in percent-encoding/],
      [`${get}?consistency=new`, {}, /^400 INVALID: consistency must be auto, causal or/],
      [`${get}?timeoutMs=600001`, {}, /^400 INVALID: timeoutMs must be .* from 1 to 600000/],
      [`${get}?user=${'x'.repeat(LIMITS.stringLength + 1)}`, {}, /^413 TOO_LARGE: user is/],
      [get, { body: 'key=k' }, /^400 INVALID: the arguments must be an object in JSON/],
      [get, { body: '[1]' }, /^400 INVALID: arguments must be a map/],
      [get, { body: '{"key":"k"' }, /^400 INVALID: the JSON of the arguments ends before/],
      [get, { body: '{"key":12345678901234567890}' }, /^400 INVALID: .*holds/],
      [get, { body: Uint8Array.of(0x22, 0xff, 0x22) }, /^400 INVALID: .*JSON in UTF-8/],
      [get, { body: ' '.repeat(LIMITS.httpBodyBytes + 1) }, /^413 TOO_LARGE: the body/],
      [get, { headers: { 'hearsay-timestamp': 'x' } }, /^400 INVALID: Hearsay-Timestamp/],
      ['/v1/update/set', { headers: { 'idempotency-key': 'x' } }, /^400 INVALID: Idempotency-Key/],
      [get, { objection: 'no pages' }, /^403 UNAUTHORIZED: no pages$/],
      [get, { accepted: () => false }, /^503 OVERLOADED: no room/],
    ];
    for (const [address, asked, said] of told) {
      const answer = await ask(apiOf('kv'), address, { body: '', ...asked });
      expect(errorOf(answer), address).to.match(said);
    }
    expect(frontend.asked).to.deep.equal([]);
  });

  it('retries a change feed only after its first batch, even an empty batch, until an error is final', async () => {
    const cursor = cursorText({
      clusterId: 'cluster-1',
      dropped: 0,
      lastDropped: '',
      counts: DONE,
    });
    const bytes = encodeBatch({
      after: cursor,
      start: cursor,
      cursor,
      isCaughtUp: true,
      isEnd: false,
      entries: [],
    });
    const outcomes = ['UNAVAILABLE', 'batch', 'UNAVAILABLE', 'TIMEOUT', 'batch'] as const;
    let calls = 0;
    frontend.batchFor = () => {
      const outcome = outcomes[calls++] ?? 'EXPIRED';
      return outcome === 'batch'
        ? Promise.resolve({ bytes, isIdle: true })
        : Promise.reject(new HearsayError(outcome, 'no batch'));
    };
    const follow = () =>
      passing(scheduler, ask(apiOf('kv'), `/v1/changes?after=${cursor}&follow=true`));
    expect(errorOf(await follow())).to.equal('503 UNAVAILABLE: no batch');
    const answer = await follow();
    const readToEnd = async (): Promise<HttpAnswer> => {
      let { body } = answer;
      for await (const line of answer.more ?? expect.fail('no stream')) body += line;
      return { ...answer, body };
    };
    expect(errorOf(await passing(scheduler, readToEnd()))).to.equal('200 EXPIRED: no batch');
  });
});
