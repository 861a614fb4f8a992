/** The queries of one turn share a quorum read (rule A10). */

import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import type { FrontendEffect } from '../../src/frontend/events.js';
import type { CallOutcome, ClientQuery } from '../../src/wire/messages.js';
import {
  asked,
  clientQuery,
  clientUpdate,
  expectIdle,
  pairOf,
  replies,
  roomOf,
  SESSION,
  sends,
  TestFrontend,
  ts,
} from './support.js';

const query = (client: number, fields: Partial<ClientQuery> = {}) =>
  ({
    kind: 'client-query',
    client,
    request: clientQuery({ consistency: 'fresh', requestId: client, args: { client }, ...fields }),
  }) as const;

const check = (client: number) =>
  ({
    kind: 'client-update',
    client,
    request: clientUpdate({ requestId: client, n: client }),
    ordering: 'causal',
    hasPrecondition: true,
  }) as const;

const WATCHED = { watch: { id: 1, waitedMs: 0 } };

const values = (...all: unknown[]): CallOutcome[] => all.map((value) => ({ kind: 'value', value }));

/** Lists the replies as `id: value` or `id: code`. */
const results = (effects: FrontendEffect[]): string[] =>
  replies(effects).map(
    (each) => `${each.requestId}: ${'code' in each ? each.code : 'value' in each && each.value}`,
  );

/** Sends the requests in one turn. `answer` lets both replicas answer the group. */
function grouped(...events: Parameters<TestFrontend['turn']>) {
  const frontend = new TestFrontend();
  const sent = frontend.turn(...events);
  const pair = pairOf(asked(sent, 'query'));
  const requestId = frontend.lastRequest(pair[0]);
  const answer = (fields: Parameters<TestFrontend['answers']>[1]) =>
    pair.flatMap((number) => frontend.answers(number, { requestId, ...fields }));
  return { frontend, sent, pair, answer };
}

describe('a group of fresh queries', () => {
  it('goes to two replicas as one message, and each query gets its own outcome', () => {
    const { frontend, sent, answer } = grouped(query(1), query(2), query(3), query(4));
    expect(sends(sent, 'query')[0]?.message.calls?.map(({ args }) => args.client)).to.deep.equal([
      1, 2, 3, 4,
    ]);
    const outcomes: CallOutcome[] = [
      { kind: 'declined', code: 'TOO_LARGE', message: 'stopped' },
      { kind: 'refused', message: 'no' },
      ...values('c', 'd'),
    ];
    expect(results(answer({ outcomes }))).to.deep.equal([
      '1: TOO_LARGE',
      '2: REFUSED',
      '3: c',
      '4: d',
    ]);
    expectIdle(frontend);
    expect(roomOf(frontend)).to.equal(LIMITS.connectionRequests);
  });

  it('uses no report that was requested before it arrived', () => {
    const { frontend, pair, answer } = grouped(query(1), query(2));
    frontend.collected(pair[0]);
    frontend.turn(query(3), query(4));
    expect(results(answer({ outcomes: values('a', 'b') }))).to.deep.equal(['1: a', '2: b']);
    expect(results(frontend.answers(pair[1], { outcomes: values('old', 'old') }))).to.deep.equal(
      [],
    );
    const newer = { valueTimestamp: ts({ 1: 1 }), outcomes: values('c', 'd') };
    expect(results(frontend.answers(pair[0], newer))).to.deep.equal(['3: c', '4: d']);
  });

  it('repeats as a whole if no answer covers the target', () => {
    const { frontend, pair, answer } = grouped(query(1), query(2));
    const again = sends(
      answer({ replicaTimestamp: ts({ 3: 1 }), outcomes: values(0, 0) }),
      'query',
    );
    expect(again.map(({ message }) => message.calls?.length)).to.deep.equal([2, 2]);
    const newer = { valueTimestamp: ts({ 3: 1 }), outcomes: values('a', 'b') };
    expect(results(frontend.answers(pair[0], newer))).to.deep.equal(['1: a', '2: b']);
  });

  it('leaves a query with missing dependencies behind, which keeps the target', () => {
    const forged = ts({ 3: 9 });
    const { sent, answer } = grouped(
      query(1, { prev: forged }),
      query(2, { prev: forged, alternative: ts({ 1: 1 }) }),
    );
    expect(sends(sent, 'query')[0]?.message.prev.size).to.equal(0);
    const effects = answer({ valueTimestamp: ts({ 1: 1 }), outcomes: values('a', 'b') });
    expect(results(effects)).to.deep.equal(['2: b']);
    const { message } = sends(effects, 'query')[0] ?? {};
    expect(message).to.deep.include({
      args: { client: 1 },
      collect: false,
      prev: ts({ 1: 1, 3: 9 }),
    });
  });

  it('sends each query alone if a replica knows no groups', () => {
    const again = sends(grouped(query(1), query(2)).answer({}), 'query');
    expect(again.map(({ message }) => message.args.client)).to.deep.equal([1, 2]);
    const { frontend, pair } = grouped(query(1), query(2));
    expect(asked(frontend.declines(pair[0], 'INVALID'), 'query')).to.have.length(4);
  });

  it('holds watched queries too, and gives each the details of its own run', () => {
    const { sent, answer } = grouped(query(1, WATCHED), query(2), query(3, { tracks: SESSION }));
    const calls = sends(sent, 'query')[0]?.message.calls;
    expect(calls?.map(({ wantsTables }) => wantsTables)).to.deep.equal([
      true,
      undefined,
      undefined,
    ]);
    expect(calls?.map(({ tracks }) => tracks)).to.deep.equal([undefined, undefined, SESSION]);
    const details = [{ tables: ['items'] }, {}, { includes: 7 }];
    const [watched, plain, tracked] = replies(answer({ outcomes: values('a', 'b', 'c'), details }));
    expect(watched).to.deep.include({ value: 'a', tables: ['items'] });
    expect(plain).not.to.have.any.keys('tables', 'includes');
    expect(tracked).to.include({ value: 'c', includes: 7 });
  });

  it('continues in groups that fit if a replica ends a large answer early', () => {
    const { answer } = grouped(...[1, 2, 3, 4, 5, 6].map((client) => query(client)));
    const effects = answer({ outcomes: values('a', 'b') });
    expect(results(effects)).to.deep.equal(['1: a', '2: b']);
    const again = sends(effects, 'query').map(({ message }) => message);
    const groups = again.map(({ calls }) => calls?.map(({ args }) => args.client).join());
    expect(new Set(groups)).to.have.all.keys('3,4', '5,6');
    expect(again.some(({ collect }) => collect)).to.equal(false);
  });

  it('fails each query at its own deadline', () => {
    const { frontend } = grouped(query(1, { timeoutMs: 3000 }), query(2, { timeoutMs: 2100 }));
    expect(results(frontend.wait(2200))).to.deep.equal(['2: UNAVAILABLE']);
    expect(results(frontend.wait(900))).to.deep.equal(['1: UNAVAILABLE']);
  });

  it('holds only queries that accept the same answers, within its limits', () => {
    const sizes = (...events: Parameters<TestFrontend['turn']>) =>
      sends(new TestFrontend().turn(...events), 'query').map(
        ({ message }) => message.calls?.length ?? 1,
      );
    const large = { args: { text: 'x'.repeat(LIMITS.groupQueryBytes - 100) } };
    for (const other of [
      { consistency: 'auto' },
      { acceptsOneCopy: true },
      { timeoutMs: 10 },
      large,
    ] as const)
      expect(sizes(query(1), query(2, other))).to.deep.equal([1, 1, 1, 1]);
    const many = Array.from({ length: LIMITS.groupQueries + 2 }, () => query(1));
    expect(sizes(...many)).to.deep.equal([LIMITS.groupQueries, LIMITS.groupQueries, 2, 2]);
  });

  it('forgets the queries of a client that has gone', () => {
    const down = (client: number) => ({ kind: 'client-down', client }) as const;
    const { frontend, answer } = grouped(query(1), query(2), query(3), down(3));
    frontend.step(down(1));
    expect(results(answer({ outcomes: values('a', 'b') }))).to.deep.equal(['2: b']);
    frontend.turn(query(4), query(4));
    frontend.step(down(4));
    expectIdle(frontend);
    expect(roomOf(frontend, 4)).to.equal(LIMITS.connectionRequests);
  });

  it('sends the updates whose checks hold, and checks an executed update again alone', () => {
    const { frontend, pair } = grouped(check(1), check(2), check(3));
    const no = { kind: 'refused', message: 'no' } as const;
    const unshared = ts({ 1: 1 });
    frontend.answers(pair[0], {
      unshared,
      valueTimestamp: unshared,
      outcomes: [{ kind: 'holds' }, no, no],
    });
    const effects = frontend.answers(pair[1], { outcomes: [no, no, { kind: 'executed' }] });
    expect(results(effects)).to.deep.equal(['2: REFUSED']);
    expect(sends(effects, 'update').map(({ message }) => message.n)).to.deep.equal([1, 1]);
    expect(sends(effects, 'query').map(({ message }) => message.precondition?.n)).to.deep.equal([
      3, 3,
    ]);
  });
});
