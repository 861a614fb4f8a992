/** The keys that break a replica, the timestamps that show its lag, and the query that lets it catch up. */

import { expect } from 'chai';
import type { ClusterStatus, Disturbed } from '../../../src/client/api.js';
import type { Action } from '../../../src/tools/terminal/actions.js';
import { logLineOf, noticeLine } from '../../../src/tools/terminal/log/log-pane.js';
import type { State } from '../../../src/tools/terminal/state.js';
import { update } from '../../../src/tools/terminal/update.js';
import type { TraceEvent } from '../../../src/wire/messages.js';
import { MEMBER } from './fake-client.js';
import { press, pressed, screenOf, startState, typing } from './support.js';

const [A, B] = ['rm-1.a~1', 'rm-2.b~1'];
const CALM: Disturbed = { held: {}, silent: [], cutOff: [] };
const CUT: Disturbed = { ...CALM, cutOff: ['rm-3'] };

const statusOf = (names = ['rm-1', 'rm-2', 'rm-3'], epoch = 3): ClusterStatus => ({
  ...{ clusterId: 'c', epoch, view: null, frontends: [] },
  members: names.map((name, at) => ({
    ...MEMBER,
    name,
    origin: [A, B][at] ?? null,
    valueTS: { '!0': 2 },
  })),
});

const after = (state: State, ...actions: Action[]): State =>
  actions.reduce((now, action) => update(now, action).state, state);

const listed = (state: State, answer = statusOf()): State => {
  const open = pressed(state, 'f5');
  return after(open, { kind: 'status-received', id: open.replicas?.id ?? 0, answer });
};

const withEvents = (state: State, ...events: Omit<TraceEvent, 'at'>[]): State =>
  after(state, { kind: 'logged', lines: events.map((event, at) => logLineOf({ at, ...event })) });

const cutOff = (disturbed = CUT): State =>
  after(
    startState(),
    { kind: 'members-seen', status: statusOf() },
    { kind: 'faults-seen', disturbed },
  );

const executed = (host: string) => ({
  ...{ host, event: 'executed rate', id: 'session:1' },
  ...{ before: { '!0': 2 }, after: { '!0': 2, [A]: 1, [B]: 1 } },
});

describe('faults in the terminal client', () => {
  it('go to the chosen replica', () => {
    const { requests } = press(listed(startState()), 'end', 'x', 'c', 'K', 'r');
    expect(requests).to.deep.equal(
      ['cut-off', 'connect', 'crash', 'start'].map((fault) => ({
        kind: 'disturb',
        name: 'rm-3',
        fault,
      })),
    );
  });

  it("show the launcher's refusal", () => {
    const answer = new Error('rm-1 is not stopped');
    const state = after(listed(startState()), {
      kind: 'disturbed',
      name: 'rm-1',
      fault: 'start',
      answer,
    });
    expect(screenOf(state)).to.include('cannot restart rm-1: rm-1 is not stopped');
  });

  it('show a replica fall behind, also if a late status arrives', () => {
    const rated = withEvents(cutOff(), executed('rm-1'), executed('rm-2'));
    expect(screenOf(rated))
      .to.match(/rm-1 rm-2 +at order:2 rm-1:1 rm-2:1 /)
      .and.to.match(/rm-3, cut off +at order:2 rm-1:0 rm-2:0 +2 records behind; F7 asks it/);
    expect(screenOf(after(rated, { kind: 'members-seen', status: statusOf() }))).to.include(
      '2 records behind',
    );
    expect(screenOf(after(rated, { kind: 'faults-seen', disturbed: CALM }))).not.to.include(
      'behind',
    );
  });

  it("hide the broken replica's connections, but no other problem", () => {
    const lines = [
      'fe-1: rm-3 (127.0.0.1:7202): the peer was silent',
      'fe-1: rm-2 (127.0.0.1:7201): the connection was refused',
    ].map(noticeLine);
    const state = withEvents(after(cutOff(), { kind: 'logged', lines }), {
      ...{ host: 'rm-1', event: 'disconnected', to: 'rm-3' },
    });
    expect(screenOf(state))
      .to.include('refused')
      .and.not.to.match(/silent|disconnected/);
    expect(screenOf(pressed(state, '4', 'f')))
      .to.include('silent')
      .and.to.include('disconnected');
  });

  it('list the replicas that a recovery has left behind as gone', () => {
    const state = listed(
      cutOff({ ...CALM, held: { 'rm-2': 'stop', 'rm-3': 'stop' } }),
      statusOf(['rm-1'], 1_000_000_001),
    );
    expect(screenOf(state))
      .to.match(/rm-2 +gone .*\n.*rm-3 +gone /)
      .and.to.include('epoch 1 after recovery 1')
      .and.not.to.include('down');
  });
});

describe('a query at one replica', () => {
  const queried = (state: State) => pressed(state, 'enter', ...typing('1'), 'enter');

  it('repeats the latest query at the replica that is cut off', () => {
    const [request] = press(queried(cutOff()), 'f7').requests;
    expect(request?.kind === 'call' && request.call).to.deep.include({
      args: { movieId: 1 },
      replica: { name: 'rm-3', isCutOff: true },
    });
  });

  it('goes to a healthy replica that the user has chosen', () => {
    const { state, requests } = press(listed(queried(cutOff())), 'f7');
    expect(requests[0]).to.have.deep.nested.property('call.replica', {
      name: 'rm-1',
      isCutOff: false,
    });
    expect(state.replicas).to.equal(null);
  });

  it('says what is missing', () => {
    expect(pressed(startState(), 'f7').hint).to.include('No replica is cut off');
    const killed = listed(cutOff({ ...CALM, held: { 'rm-1': 'stop' } }));
    expect(pressed(killed, 'f7').hint).to.equal('rm-1 is down. Press r to restart it.');
  });

  it('shows its wait, its fetch and its answer', () => {
    const [host, id] = ['rm-3', '41'];
    const state = withEvents(
      startState(),
      { host: 'fe-1', event: 'query average', id, to: host },
      { host, event: 'query waits', id, detail: 'needs rm-1:1' },
      { host, event: 'fetch sent', id: 'rm-3.c~1:1', to: 'rm-1', detail: 'asks for rm-1:1' },
      { host, event: 'fetch sent', id: 'rm-3.c~1:2', to: 'rm-2', detail: 'asks for rm-2:1' },
      { host, event: 'query average', id, before: { [A]: 1 }, after: { [B]: 1 } },
      { host: 'fe-1', event: 'query average done', id, from: host, detail: 'causal' },
    );
    expect(screenOf(state).match(/(?<= ms rm-3 +)\w.*?(?= *│)/g)).to.deep.equal([
      'waits: it lacks rm-1:1, which the client has seen',
      'fetches rm-1:1 from rm-1, and rm-2:1 from rm-2',
      'is current at rm-2:1 (a copy of rm-1:1), and answers',
    ]);
  });
});

describe('names in the log', () => {
  it("call the forced log order, and leave a user's words alone", () => {
    const state = withEvents(
      pressed(startState({ columns: 150, rows: 42 }), '4', 'f'),
      {
        host: 'rm-1',
        event: 'executed put',
        from: '!0',
        after: { '!0': 6, '!1': 2 },
        detail: '" !0:9"',
      },
      { host: 'rm-1', event: 'fetch sent', detail: 'asks for !0:3, !1:1' },
      { host: 'fe-1', event: 'epoch 1000000001', detail: 'rm-1' },
    );
    expect(screenOf(state))
      .to.match(/← order +at order:6 order~1:2 \(" !0:9"\)/)
      .and.to.include('asks for order:3, order~1:1')
      .and.to.include('epoch 1 after recovery 1')
      .and.not.to.include('1000000001');
  });
});
