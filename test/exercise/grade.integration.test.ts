/** `hearsay grade` on real files: the model solution, typical mistakes, and files that do not run. */

import { expect } from 'chai';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { blocks, read } from '../docs/pages.js';
import { runCommand } from '../tools/cli/run-command.js';

const SOLUTION = read('lab/exercise/solution.ts');

/** Each mistake replaces a piece of the solution. docs/course/teaching.md lists them. */
const MISTAKES = [
  [
    'merge prefers the second count',
    'Math.max(a[name], b[name])',
    'b[name] || a[name]',
    'read your writes',
  ],
  ['merge adds the counts', 'Math.max(a[name], b[name])', 'a[name] + b[name]', 'read your writes'],
  ['isStable ignores prev', 'covers(valueTS, record.prev)', 'true', 'read your writes'],
  [
    'isStable compares sums',
    'covers(valueTS, record.prev)',
    'REPLICAS.reduce((sum, name) => sum + valueTS[name] - record.prev[name], 0) >= 0',
    'read your writes',
  ],
  [
    'isStable compares the wrong way round',
    'covers(valueTS, record.prev)',
    'covers(record.prev, valueTS)',
    'read your writes',
  ],
  [
    'chooseGossip sends only the next record',
    '!includes(peerTS, record))',
    'record.seq === peerTS[record.origin] + 1)',
    'progress',
  ],
  ['chooseGossip sends the whole log', '!includes(peerTS, record))', 'true)', 'lean gossip'],
  ['mayDiscard needs only one peer', 'table.every(', 'table.some(', 'progress'],
  [
    'mayDiscard compares the table with prev',
    '=> includes(peerTS, record))',
    '=> covers(peerTS, record.prev))',
    'progress',
  ],
  ['mayDiscard never discards', 'table.every(', 'false && table.every(', 'bounded logs'],
] as const;

describe('hearsay grade', function () {
  this.timeout(60_000);
  let folder = '';
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-grade-'));
  });
  after(() => rmSync(folder, { recursive: true }));

  async function grade(source: string, ...flags: string[]) {
    const file = join(folder, 'my-replica.ts');
    writeFileSync(file, source);
    const { status, stdout, stderr } = await runCommand('grade', file, ...flags);
    return { status, output: (stdout + stderr).replaceAll(file, 'my-replica.ts') };
  }

  function changed(right: string, wrong: string): string {
    expect(SOLUTION.split(right), right).to.have.length(2);
    return SOLUTION.replace(right, wrong);
  }

  it('passes the model solution', async () => {
    const output = 'my-replica.ts keeps all guarantees in 1000 runs.\n';
    expect(await grade(SOLUTION)).to.deep.equal({ status: 0, output });
  });

  for (const [mistake, right, wrong, guarantee] of MISTAKES) {
    it(`prints a short history and the broken guarantee if ${mistake}`, async () => {
      const { status, output } = await grade(changed(right, wrong));
      expect(status).to.equal(1);
      expect(output).to.include(`breaks the guarantee "${guarantee}"`);
      expect(output.match(/^ ?\d+\. /gm)).to.have.length.within(2, 8);
      expect(read('docs/course/teaching.md').replaceAll('`', '')).to.include(
        `| ${mistake} | ${guarantee} |`,
      );
    });
  }

  it('prints what the course shows', async () => {
    const { output } = await grade(changed('covers(valueTS, record.prev)', 'true'));
    expect(blocks('docs/course/own-replica.md', 'text')).to.include(output);
  });

  it('finds the same failure again with the seed of its report', async () => {
    const wrong = changed('table.every(', 'table.some(');
    const { output } = await grade(wrong);
    const [, seed = ''] = /\(seed (\d+)\)/.exec(output) ?? [];
    expect((await grade(wrong, '--seed', seed, '--seeds', '1')).output).to.equal(output);
  });

  it('names a function that is not written, or misbehaves', async () => {
    const cases = [
      [read('examples/own-replica.ts'), /^\w+\(.*\) throws: this function is not written yet\.$/m],
      [changed('{ ...a }', 'a'), /^merge\(.*read only.*Copy an argument before you change it\.$/m],
      [
        changed('return merged', 'return {}'),
        /^merge\(.* returns \{\}, but must return a timestamp/m,
      ],
      [
        changed('return covers', 'covers'),
        /^isStable\(.* returns undefined, but must return true/m,
      ],
      [changed('log.filter(', 'log.map('), /^chooseGossip\(.* must return an array of records/m],
    ] as const;
    for (const [source, report] of cases) {
      const { status, output } = await grade(source);
      expect(output).to.match(report);
      expect(status).to.equal(1);
    }
  });

  it('stops an endless loop', async () => {
    const { status, output } = await grade(changed('return merged', 'for (;;)'));
    expect(output).to.match(/^merge\(.*\) does not return within 2 s\.$/m);
    expect(status).to.equal(1);
  });

  it('rejects a file that does not load, and names the remedy', async () => {
    const cases = [
      ['export function merge( {', 'my-replica.ts:1:25: '],
      [changed('function isStable', 'function stable'), 'exports no function isStable'],
      [`import 'node:fs';\n${SOLUTION}`, 'remove the import of node:fs'],
    ];
    for (const [source = '', message = ''] of cases) {
      const { status, output } = await grade(source);
      expect(output).to.include(message);
      expect(status).not.to.equal(0);
    }
    const { stderr } = await runCommand('grade', join(folder, 'none.ts'));
    expect(stderr).to.include('name your copy of examples/own-replica.ts');
  });
});
