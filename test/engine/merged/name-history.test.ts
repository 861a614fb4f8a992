import { expect } from 'chai';
import { NameHistory } from '../../../src/engine/merged/name-history.js';

describe('the history of names', () => {
  const history = new NameHistory(5, {
    2: 'ALTER TABLE tasks RENAME COLUMN title TO name; ALTER TABLE tasks DROP COLUMN due',
    3: 'ALTER TABLE tasks RENAME TO todos; DROP TABLE tags',
    4: 'ALTER TABLE todos DROP COLUMN due; ALTER TABLE tasks RENAME COLUMN text TO body',
    5: 'ALTER TABLE todos RENAME COLUMN title TO heading; DROP TABLE tags',
  });

  it('gives each name its first name, with an apostrophe for each earlier use', () => {
    const names = [
      'Todos',
      'todos name',
      'todos heading',
      'todos title',
      'todos due',
      'tasks',
      'tasks body',
      'tasks due',
      'tags',
    ];
    const identities = names.map((name) => history.identityOf(...(name.split(' ') as [string])));
    expect(identities).to.deep.equal([
      'tasks',
      'title',
      "title'",
      "title''",
      "due''",
      "tasks'",
      'text',
      'due',
      "tags''",
    ]);
    expect(history.dropped).to.deep.equal(['tasks.due', 'tags', "tasks.due'", "tags'"]);
  });

  it('finds the name of a column in an earlier version', () => {
    expect(history.nameAt(1, 'todos', 'name')).to.equal('tasks.title');
    expect(history.nameAt(2, 'todos', 'heading')).to.equal('tasks.title');
    expect(history.nameAt(1, 'todos', 'heading')).to.equal(null);
    expect(history.nameAt(2, 'tasks', 'body')).to.equal(null);
  });
});
