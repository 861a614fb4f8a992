import { expect } from 'chai';
import { type Gap, mayRead } from '../../src/device/row-gaps.js';
import { markOfName, NameHistory } from '../../src/engine/merged/name-history.js';

const GAP: Gap = { table: 'tasks', column: 'dueAt', cause: 'missing' };

describe('the gaps in the rows of another version', () => {
  it('follow from each form of a rename or drop', () => {
    const history = new NameHistory(4, {
      3: `alter table "Tasks" rename title to [name]; -- DROP TABLE kept
          ALTER TABLE main.tasks DROP COLUMN dueAt; ALTER TABLE tasks ADD COLUMN note TEXT`,
      4: "DROP TABLE IF EXISTS tags; ALTER TABLE a RENAME TO b; ALTER TABLE tasks DROP 'title'",
    }).toSent();
    const moved = { 'tasks name': 3, 'tasks dueAt': 3, 'tasks title': 4, tags: 4, a: 4, b: 4 };
    const marks = Object.entries(moved).map(([name, version]) => {
      const [table = '', column] = name.split(' ');
      return [markOfName(table, column), version] as const;
    });
    expect(history.steps).to.have.length(5);
    expect(history).to.deep.include({ knownAfter: 1, moved: Object.fromEntries(marks) });
  });

  it('concern a statement that names the column, or takes all columns', () => {
    const reading = [
      ...['SELECT t."DUEAT" FROM tasks t', 'SELECT id FROM tasks ORDER BY dueAt'],
      ...['SELECT * FROM tasks', 'SELECT id, t.* FROM tasks t', 'SELECT DISTINCT * FROM tasks'],
      ...['SELECT id FROM tasks NATURAL JOIN days', 'SELECT (1, 2, 3) IN tasks'],
    ];
    const others = [
      'SELECT count(*), 2 * 3 FROM tasks',
      "SELECT 'dueAt' FROM tasks WHERE id IN (1)",
    ];
    expect([...reading, ...others].filter((sql) => mayRead(sql, GAP))).to.deep.equal(reading);
  });
});
