/** The inside of a replica in the terminal client: what it shows, and when it asks. */

import { expect } from 'chai';
import type { Inspection } from '../../../src/base/inspection.js';
import type { State } from '../../../src/tools/terminal/state.js';
import { update } from '../../../src/tools/terminal/update.js';
import { FakeClient, INSPECTION } from './fake-client.js';
import { press, pressed, screenOf, startState, textsIn } from './support.js';

const receive = (state: State, answer: Inspection | Error, id = state.inside?.id ?? 0) =>
  update(state, { kind: 'inspected', id, answer });

const rowsOf = (state: State): string[] =>
  screenOf(state)
    .split('\n')
    .map((line) => line.replace(/^│|│$/g, '').trimEnd());

describe('the inside of a replica', () => {
  let list: State;

  before(async () => {
    const answer = await new FakeClient().status();
    list = update(pressed(startState(), 's'), { kind: 'status-received', id: 1, answer }).state;
  });

  it('aligns the timestamps, marks unmet dependencies, and shows tags as text', () => {
    const { state } = receive(pressed(list, 'i'), INSPECTION);
    expect(rowsOf(state).slice(1, 13)).to.deep.equal([
      '                           rm-1 rm-2',
      ' replica timestamp           12    0',
      ' value timestamp             12    0',
      'Timestamp table',
      ' rm-2                        11    3',
      'Waiting requests: 1',
      ' query depends on            12   *3  waits for rm-2:1..3',
      '    search title="{bold}" by 42',
      'Update log: newest 1 of 1,000,000',
      ' rm-1:12 depends on          11    0  executed; not known to be at rm-2',
      '    rate movieId=1 by 42, and 2 more',
      '',
    ]);
  });

  it('asks for the chosen replica until it is closed or another is chosen', () => {
    const open = press(list, 'down', 'i');
    expect(open.requests).to.deep.equal([{ kind: 'inspect', id: 2, name: 'rm-2', afterMs: 0 }]);
    const refused = receive(open.state, new Error('needs the role admin'));
    expect(textsIn(refused.state, 'bad')).to.deep.equal(['needs the role admin']);
    expect(refused.requests).to.deep.equal([
      { kind: 'inspect', id: 2, name: 'rm-2', afterMs: 500 },
    ]);
    expect(pressed(open.state, 'tab', 'tab').inside?.name).to.equal('rm-1');
    expect(pressed(open.state, 'S-tab', 'S-tab').inside?.name).to.equal('rm-3');
    for (const key of ['tab', 'escape'])
      expect(receive(pressed(open.state, key), INSPECTION, 2).requests, key).to.deep.equal([]);
    expect(screenOf(pressed(open.state, 'escape'))).to.contain('▸ rm-2');
  });

  it('scrolls to the last line and the last origin', () => {
    const origins = Array.from({ length: 30 }, (_, n) => `br-${n + 1}.x7~3f`);
    const timestamp = origins.map(() => 7);
    const none = { total: 0, items: [] };
    const { state } = receive(pressed(list, 'i'), {
      ...{ ...INSPECTION, origins, requests: none, log: none },
      ...{ replicaTimestamp: timestamp, valueTimestamp: timestamp },
      table: origins.map((name) => ({ name, timestamp })),
    });
    expect(screenOf(state)).to.contain('1-10 of 30 origins').and.not.to.contain('Update log');
    const rows = rowsOf(pressed(state, 'end', ...origins.map(() => 'right')));
    expect(rows[1]).to.match(/30-30 of 30 origins.* br-30$/);
    expect(rows.at(-4)).to.equal('Update log: none');
  });
});
