/** Films by their titles: in the field `movieId`, in the results, and beside the id of a request. */

import { expect } from 'chai';
import { movies } from '../../../src/services/movies/movies.js';
import type { Film } from '../../../src/tools/films/films.js';
import { initialState, type State } from '../../../src/tools/terminal/state.js';
import { update } from '../../../src/tools/terminal/update.js';
import { answered, press, pressed, screenOf, SMALL, typing } from './support.js';

const FILMS = Array.from({ length: 20 }, (_, at) => ({
  movieId: 101 + at,
  title: `Story ${at + 1}`,
}));

function formOf(selected: string, service = 'movies'): State {
  const { operations } = movies;
  const init = { size: SMALL, user: '42', service, operations, frontend: null, timestamp: {} };
  return { ...initialState(init), selected, focus: 'form' };
}

const found = (state: State, text: string, films: readonly Film[] | string): State =>
  update(state, { kind: 'films-found', text, found: films }).state;

const sentArgs = (state: State, ...keys: string[]): unknown[] =>
  press(state, ...keys).requests.flatMap((each) => (each.kind === 'call' ? [each.call.args] : []));

describe('the field movieId', () => {
  const typed = press(formOf('rate'), ...typing('sto'));

  it('finds a film by a part of its title', () => {
    expect(typed.requests.at(-1)).to.deep.equal({ kind: 'find-films', text: 'sto', movieId: null });
    const chosen = pressed(found(typed.state, 'sto', FILMS), ...Array<string>(14).fill('down'));
    expect(screenOf(chosen)).to.match(/▸ +115 +Story 15/);
    const rated = pressed(chosen, 'enter', '4');
    expect(sentArgs(rated, 'enter')).to.deep.equal([{ movieId: 115, rating: 4 }]);
    expect(screenOf(pressed(rated, 'enter'))).to.include('rate movieId=115 Story 15 rating=4');
  });

  it('never takes the match of an earlier text', () => {
    const more = pressed(found(typed.state, 'sto', FILMS), 'n', 'enter');
    const late = found(more, 'sto', FILMS);
    expect(screenOf(late)).to.match(/movieId \* ston/);
    const taken = found(late, 'ston', [{ movieId: 7, title: 'Stone' }]);
    expect(sentArgs(taken, '3', 'enter')).to.deep.equal([{ movieId: 7, rating: 3 }]);
  });

  it('sends nothing without a match, and says why', () => {
    const none = found(typed.state, 'sto', []);
    expect(screenOf(none)).to.include('No film has these words in its title.');
    expect(sentArgs(none, 'enter')).to.deep.equal([]);
    expect(screenOf(found(typed.state, 'sto', 'no replica answered'))).to.include(
      'no replica answered',
    );
  });

  it('returns to a title that the user has left unchosen', () => {
    const state = pressed(found(typed.state, 'sto', FILMS), 'tab', '4');
    expect(sentArgs(state, 'enter')).to.deep.equal([]);
    expect(screenOf(pressed(state, 'enter'))).to.match(/▸ +101 +Story 1 /);
  });

  it('takes a number as an id, and adds its title to a request that has already left', () => {
    const { state, requests } = press(formOf('average'), '7', 'enter');
    expect(requests.map(({ kind }) => kind)).to.deep.equal(['find-films', 'call']);
    const titled = found(state, '7', [{ movieId: 7, title: 'Stone \u001b[31m' }]);
    expect(screenOf(titled)).to.include('average movieId=7 Stone \\u001b[31m');
  });

  it('stays a number in another service', () => {
    expect(press(formOf('rate', 'cinema'), ...typing('sto')).requests).to.deep.equal([]);
  });
});

describe('a list of films in the results', () => {
  it('lets the user rate any of its films', () => {
    const outcome = {
      kind: 'value',
      value: FILMS,
      guarantee: 'fresh',
      timestamp: {},
      tookMs: 1,
    } as const;
    const listed = answered(pressed(formOf('search'), 's', 'enter'), 1, outcome);
    const chosen = pressed(listed, 'escape', '3', ...Array<string>(17).fill('down'));
    expect(screenOf(chosen)).to.match(/▸ +118 +Story 18/);
    expect(sentArgs(chosen, 'enter', '5', 'enter')).to.deep.equal([{ movieId: 118, rating: 5 }]);
    expect(pressed(chosen, 'end', 'enter').focus).to.equal('results');
  });
});
