import { expect } from 'chai';
import { checkHistory } from '../../lab/check/check-history.js';
import { Script } from './support.js';

const BOARD = { board: 7 };
const edit = (tag: string, method: string) => ({
  ...BOARD,
  tag,
  writes: [{ method, table: 'notes', id: 'a', values: { title: tag } }],
});

/** An answer with these edits, in the order of their stamps. */
const answer = (title: string, tags: string, runs = 1) => ({
  rows: { 'notes/a': { ...BOARD, list: 'a', id: 'a', title, done: 0, owner: 'nobody', at: 5 } },
  edits: tags.split('').map((tag, index) => ({ tag, stamp: String(index), timeMs: 5, runs })),
});

describe('the checker of merged tables, after a put of x and an ensure of y', () => {
  for (const [what, value, promises] of [
    ['accepts the rows of the model', answer('x', 'xy'), []],
    ['rejects other rows', answer('y', 'xy'), ['merge rules']],
    ['rejects a missing edit', answer('x', 'x'), ['read your writes']],
    ['rejects stamps against the order of a session', answer('x', 'yx'), ['read your writes']],
    ['rejects an edit that ran twice', answer('x', 'xy', 2), ['exactly once']],
    ['rejects an edit that no client sent', answer('x', 'xyz'), ['no thin air']],
  ] as const) {
    it(what, () => {
      const script = new Script()
        .updated('c', 'edit', edit('x', 'put'))
        .updated('c', 'edit', edit('y', 'ensure'))
        .causal('c', 'board', BOARD, value);
      const { violations } = checkHistory(script.history('boards'));
      expect([...new Set(violations.map(({ promise }) => promise))]).to.deep.equal(promises);
    });
  }
});
