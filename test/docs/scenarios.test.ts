import { expect } from 'chai';
import { filesIn, read, tableRows } from './pages.js';

const PAGE = 'lab/README.md';

/** The scenarios that a test names: "scenario 13: …" in a title, "SCENARIOS 3 and 4" in its first lines. */
function scenariosOf(file: string): number[] {
  const text = read(file).replace(/\n\s*\*/g, ' ');
  const mentions = text.matchAll(/\bscenarios? (\d+(?:(?:, \d+)* and \d+)?)/gi);
  return [...mentions].flatMap(([, list = '']) => list.split(/, | and /).map(Number));
}

describe(`the scenarios in ${PAGE}`, () => {
  const listed = tableRows(PAGE, 'Scenarios').map(([scenario]) => Number(scenario));

  it('are exactly those that tests cite', () => {
    const tests = filesIn('test', '.test.ts').filter((file) => !file.startsWith('test/docs/'));
    expect([...new Set(tests.flatMap(scenariosOf))]).to.have.members(listed);
  });
});
