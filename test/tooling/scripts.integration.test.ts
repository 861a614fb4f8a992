/** What `npm run build` and `npm test` are made of: nothing stale runs, nothing that failed passes. */

import { existsSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { type Finished, ProjectCopy } from './project-copy.js';

const TOOL_FILES = [
  ...['tsconfig.json', 'package.json', '.mocharc.json', 'scripts/property-seed.mjs'],
  ...['scripts/build.mjs', 'scripts/program.mjs', 'scripts/test.mjs', 'scripts/mocha-reporter.mjs'],
  'scripts/isolate-tests.mjs',
  'scripts/other-systems.mjs',
];

const PASSES = "it('passes', () => undefined);\n";
const FAILS = "it('fails', () => {\n  throw new Error('on purpose');\n});\n";

describe('build and test scripts', () => {
  let project: ProjectCopy;
  const build = (): Promise<Finished> => project.run(process.execPath, ['scripts/build.mjs']);
  const test = (...suites: string[]): Promise<Finished> =>
    project.run(process.execPath, ['scripts/test.mjs', ...suites], {
      env: { CI: 'true', TEST_SKIPS: 'fail' },
    });
  const lastLineOf = ({ stdout }: Finished): string | undefined =>
    stdout.trimEnd().split('\n').at(-1);

  beforeEach(() => {
    project = new ProjectCopy(TOOL_FILES);
    project.linkModules();
    project.write('test/quick-suite.txt', '');
  });
  afterEach(() => project.remove());

  it('add up both suites, and leave the sum for CI', async () => {
    project.write('dist/test/one.test.js', PASSES);
    project.write('dist/test/deep/er/two.integration.test.js', `${PASSES}${PASSES}`);
    const both = await test();
    expect(both.status, both.stdout).to.equal(0);
    expect(lastLineOf(both)).to.equal('3 passed, 0 failed');
    expect(lastLineOf(await test('unit'))).to.equal('1 passed, 0 failed');
    expect(lastLineOf(await test('integration'))).to.equal('2 passed, 0 failed');
    const summary = readFileSync(project.path('dist/test-results/integration/summary.txt'), 'utf8');
    expect(summary).to.equal('2 passed, 0 failed\n');
  });

  it('divide the tests into the quick suite and the rest, and record the time of each file', async () => {
    for (const name of ['a', 'b', 'c.integration', 'd.integration'])
      project.write(`dist/test/${name}.test.js`, PASSES);
    project.write('test/quick-suite.txt', '# A comment\n- b\n+ c\n');
    const timedFiles = async (suite: string): Promise<string[] | null> => {
      expect((await test(suite)).status).to.equal(0);
      const times = readFileSync(project.path(`dist/test-results/${suite}/times.txt`), 'utf8');
      return times.match(/(?<=\d\.\d {2})\w/g);
    };
    expect(await timedFiles('quick')).to.have.members(['a', 'c']);
    expect(await timedFiles('rest')).to.have.members(['b', 'd']);
    project.write('test/quick-suite.txt', '+ renamed\n');
    expect((await test('quick')).stdout).to.include('no test matches renamed\n2 passed, 1 failed');
  });

  it('fail for a skipped suite only if asked to', async () => {
    const skips = `describe('tool', () => { before(function () { this.skip(); }); describe('inner', () => { ${PASSES} }); });`;
    project.write('dist/test/one.test.js', `${PASSES}${skips}`);
    expect(lastLineOf(await test())).to.equal('1 passed, 1 failed');
    const lenient = await project.run(process.execPath, ['scripts/test.mjs'], {
      env: { TEST_SKIPS: '' },
    });
    expect(lenient.stdout).to.include('skipped one.test.js: tool inner passes\n1 passed, 0 failed');
  });

  it('give properties the same inputs in each run of plain Mocha, unless a seed is given', async () => {
    project.write(
      'draw.js',
      "import fc from 'fast-check'; console.log(fc.sample(fc.nat(), 20).join());",
    );
    const draw = async (env = {}): Promise<string | undefined> => {
      const { stdout } = await project.run(project.path('node_modules/.bin/mocha'), ['draw.js'], {
        env,
      });
      return stdout.split('\n')[0];
    };
    const first = await draw();
    expect(await draw()).to.equal(first);
    expect(await draw({ PROPERTY_SEED: '7' })).not.to.equal(first);
  });

  it('give a process of plain Mocha other ports and another data folder than a running one', async () => {
    project.write('show.js', 'console.log(JSON.stringify(process.env));');
    const { stdout } = await project.tool('mocha', 'show.js');
    const other = JSON.parse(stdout.split('\n')[0] ?? '') as NodeJS.ProcessEnv;
    const distance = Number(other.HEARSAY_FIRST_PORT) - Number(process.env.HEARSAY_FIRST_PORT);
    expect(Math.abs(distance)).to.be.at.least(200);
    expect(other.XDG_DATA_HOME).not.to.equal(process.env.XDG_DATA_HOME);
    expect(existsSync(other.XDG_DATA_HOME ?? '.'), 'the folder is left behind').to.equal(false);
  });

  it('run the second suite even if the first fails, and fail', async () => {
    project.write('dist/test/one.test.js', `${FAILS}${PASSES}`);
    project.write('dist/test/two.integration.test.js', PASSES);
    const both = await test();
    expect(both.status).to.equal(1);
    expect(lastLineOf(both)).to.equal('2 passed, 1 failed');
  });

  it('count a suite that does not load, and one that dies, as a failure', async () => {
    project.write('dist/test/one.test.js', PASSES);
    project.write('dist/test/two.integration.test.js', "throw new Error('while loading');\n");
    expect(lastLineOf(await test())).to.equal('1 passed, 1 failed');
    project.write('dist/test/one.test.js', "it('dies', () => process.exit(0));\n");
    project.write('dist/test/two.integration.test.js', PASSES);
    const died = await test();
    expect(died.status).to.equal(1);
    expect(lastLineOf(died)).to.equal('1 passed, 1 failed');
  });

  it('end tests that leave something running, and count that as a failure', async () => {
    project.write('dist/test/one.test.js', `${PASSES}setInterval(() => undefined, 1000);\n`);
    const finished = await test('unit');
    expect(finished.status).to.equal(1);
    expect(finished.stdout).to.include('left something that kept their process from ending');
    expect(lastLineOf(finished)).to.equal('1 passed, 1 failed');
  });

  it('fail when there is no test, and for a left-over .only in CI', async () => {
    expect((await test()).status).to.equal(1);
    project.write('dist/test/one.test.js', PASSES.replace('it(', 'it.only('));
    const finished = await test('unit');
    expect(finished.status).to.equal(1);
    expect(lastLineOf(finished)).to.equal('0 passed, 1 failed');
  });

  it('run no test whose source is gone, and know it again when it is back', async () => {
    const text = `${PASSES}export const kept = 1;\n`;
    project.write('test/one.test.ts', text);
    project.write('test/gone.test.ts', text);
    project.write('src/main.ts', 'export {};\n');
    await build();
    expect(lastLineOf(await test('unit'))).to.equal('2 passed, 0 failed');

    project.delete('test/gone.test.ts');
    expect((await build()).status).to.equal(0);
    for (const ending of ['js', 'js.map', 'd.ts']) {
      expect(existsSync(project.path(`dist/test/gone.test.${ending}`))).to.equal(false);
    }
    expect(lastLineOf(await test('unit'))).to.equal('1 passed, 0 failed');

    project.write('test/gone.test.ts', text);
    await build();
    expect(lastLineOf(await test('unit'))).to.equal('2 passed, 0 failed');
  });

  it('fail when the code does not compile', async () => {
    project.write('test/one.test.ts', 'export const text: string = 1;\n');
    const finished = await build();
    expect(finished.status).to.be.greaterThan(0);
    expect(finished.stdout).to.include('test/one.test.ts');
    expect(existsSync(project.path('dist/.built'))).to.equal(false);
  });
});
