/** The log of the terminal client: what belongs together is one line, and selected line tells all. */

import { expect } from 'chai';
import { logLineOf } from '../../../../src/tools/terminal/log/log-pane.js';
import type { Size, State } from '../../../../src/tools/terminal/state.js';
import { update } from '../../../../src/tools/terminal/update.js';
import type { TraceEvent } from '../../../../src/wire/messages.js';
import { blocks } from '../../../docs/pages.js';
import { logged, pressed, screenOf, startState, typing } from '../support.js';
import { eventsOfRating } from './rating.js';

const START_MS = Date.UTC(2026, 0, 1);

const told = (state: State, events: readonly TraceEvent[]): State =>
  update(state, { kind: 'logged', lines: events.map(logLineOf) }).state;

/** The lines inside the log's border, without the blanks at their ends. */
function logOn(state: State): string[] {
  const lines = screenOf(state).split('\n');
  const top = lines.findIndex((line) => line.includes('gossip and timestamps'));
  const inside = lines.slice(top + 1);
  return inside
    .slice(
      0,
      inside.findIndex((line) => line.startsWith('└')),
    )
    .map((line) => line.slice(1, -1).trimEnd())
    .filter((line) => line !== '');
}

/** Without the time, which is that of this machine's zone. */
const withoutTime = (lines: readonly string[]): string[] =>
  lines.map((line) => line.replace(/\d\d:\d\d:\d\d\.\d{3} /, ''));

describe('the log of what a cluster does', () => {
  const rated = told(startState(), eventsOfRating(START_MS));

  it('shows the messages and the timestamp of each replica below the newest update', () => {
    const example = blocks('docs/reference/cli.md', 'text').find((text) =>
      text.includes('done in'),
    );
    const lines = example?.trimEnd().split('\n') ?? [];
    expect(withoutTime(logOn(rated))).to.deep.equal(withoutTime(lines.map((line) => ` ${line}`)));
  });

  it('shortens those lines to keep the update and later lines in view', () => {
    const lines = withoutTime(logOn(logged(rated, 'later')));
    expect(lines[0]).to.include('rate sessio:1');
    expect(lines.slice(-2).map((line) => line.trim())).to.deep.equal([
      '… and 2 more replicas; 4 shows all',
      'later',
    ]);
  });

  it('lets that line grow while it happens', () => {
    const events = eventsOfRating(START_MS);
    const accepted = events.findIndex(({ event }) => event === 'accepted rate');
    const [line = ''] = withoutTime(logOn(told(startState(), events.slice(0, accepted + 1))));
    expect(line).to.equal(' fe-1  rate sessio:1 → rm-1');
  });

  it('has every line for itself when it is asked to, and where it is searched', () => {
    const zoomed = pressed(
      told(startState({ columns: 160, rows: 90 }), eventsOfRating(START_MS)),
      '4',
      'z',
    );
    expect(logOn(zoomed)).to.have.length(1);
    expect(logOn(pressed(zoomed, 'f'))).to.have.length(eventsOfRating(START_MS).length);
    const found = logOn(pressed(zoomed, '/', ...typing('merged'), 'enter'));
    expect(found).to.have.length(4);
    for (const line of found) expect(line).to.include('merged second record');
  });

  it('folds what replicas do all the time, and keeps what is news', () => {
    const event = (name: string, host = 'rm-1'): TraceEvent => ({
      at: START_MS,
      host,
      event: name,
    });
    const state = told(startState(), [
      event('connected'),
      event('follows', 'rm-2'),
      event('connected', 'rm-3'),
      event('stepped down'),
    ]);
    expect(withoutTime(logOn(logged(state, 'rm-2 ended; starting it again in 1 s')))).to.deep.equal(
      [
        ' rm-1  routine, 3 lines: connected, follows',
        ' rm-1  stepped down',
        ' rm-2 ended; starting it again in 1 s',
      ],
    );
  });

  it('shows who had the chosen update when, and every line of it where there is room', () => {
    const shown = screenOf(pressed(rated, '4'));
    expect(shown).to.match(/accepted by +rm-1 \+1 ms, rm-2 \+1 ms/);
    expect(shown).to.match(/executed at +rm-1 \+1 ms, rm-2 \+2 ms, rm-3 \+12 ms/);
    const large = told(startState({ columns: 160, rows: 90 }), eventsOfRating(START_MS));
    expect(screenOf(pressed(large, '4')).match(/ \+\d+ ms {2}(rm|fe)-/g)).to.have.length(
      eventsOfRating(START_MS).length,
    );
    expect(screenOf(pressed(rated, '4', '1')), 'elsewhere the form stands there').to.include('▸1');
    expect(screenOf(pressed(rated, '4', '1'))).not.to.include('accepted by');
  });

  it('keeps time and host in view when it is moved to the right', () => {
    const [line = ''] = logOn(pressed(rated, '4', 'right'));
    expect(withoutTime([line])[0]).to.match(/^▸fe-1 {2}sio:1 → rm-1/);
  });

  it('leaves no row empty when there is more room than before', () => {
    const size: Size = { columns: 80, rows: 24 };
    const many = logged(startState(size), ...Array.from({ length: 40 }, (_, n) => `line ${n}`));
    const zoomed = logOn(pressed(many, '4', 'home', 'z'));
    expect(zoomed.at(0)).to.equal('▸line 0');
    expect(zoomed.at(-1)).to.equal(` line ${zoomed.length - 1}`);
    expect(zoomed.length).to.be.above(logOn(many).length);
  });
});
