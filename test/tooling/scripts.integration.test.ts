/** What `npm run build` and `npm test` are made of: nothing stale runs, nothing that failed passes. */

import { existsSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { type Finished, ProjectCopy } from './project-copy.js';

const TOOL_FILES = ['tsconfig.json', 'package.json', '.mocharc.json', 'scripts'];

const PASSES = "it('passes', () => undefined);\n";
const FAILS = "it('fails', () => {\n  throw new Error('on purpose');\n});\n";

describe('build and test scripts', () => {
  let project: ProjectCopy;
  const build = (): Promise<Finished> =>
    project.run(process.execPath, ['scripts/build.mjs', '--modules']);
  const run = (line = '', env = {}): Promise<Finished> =>
    project.run(process.execPath, `scripts/test.mjs ${line}`.trim().split(' '), {
      env: { CI: 'true', TEST_SKIPS: 'fail', TEST_JOBS: '1', ...env },
    });

  /** Expects this last line with the matching exit status, and returns the output. */
  async function expectRun(line: string, passed: number, failed: number): Promise<string> {
    const { status, stdout, stderr } = await run(line);
    expect(stdout.trimEnd().split('\n').at(-1), stdout + stderr).to.equal(
      `${passed} passed, ${failed} failed`,
    );
    expect(status).to.equal(passed > 0 && failed === 0 ? 0 : 1);
    return stdout;
  }

  /** Writes a test's source and its compiled file. */
  function add(name: string, text: string): void {
    project.write(`test/${name}.test.ts`, text);
    project.write(`dist/test/${name}.test.js`, text);
  }

  function newProject(): void {
    project = new ProjectCopy(TOOL_FILES);
    project.linkModules();
    project.write('test/levels.txt', 'quick a/');
    for (const path of ['test/one-engine.ts', 'dist/test/one-engine.js']) project.write(path, '');
  }

  beforeEach(newProject);
  afterEach(() => project.remove());

  it('choose tests by level, folder, source file and title', async () => {
    project.write('test/levels.txt', '# A comment\nfull a/slow\nquick a/\nci b/real.integration');
    add('a/one', PASSES);
    add('a/slow', PASSES.repeat(2));
    add('b/real.integration', PASSES.repeat(4));
    project.write('test/b/real.integration.test.ts', "import { x } from '../../src/a/x.js';");
    project.write('src/a/x.ts', '');
    await expectRun('', 1, 0);
    await expectRun('--level ci,full', 6, 0);
    await expectRun('test/a', 3, 0);
    await expectRun('src/a/x.ts', 5, 0);
    await expectRun('--grep nothing', 0, 0);
    for (const wrong of ['src/missing.ts', 'package.json', '--level slow', '--unknown'])
      expect(await run(wrong), wrong).to.include({ status: 2, stdout: '' });
  });

  it('fail for a file without a level, and for a row without a file', async () => {
    project.write('test/levels.txt', 'quick a/\nci renamed\nslow a/one');
    add('a/one', PASSES);
    add('a/new.integration', PASSES);
    expect(await expectRun('', 2, 3))
      .to.include('a/new.integration belongs to no level')
      .and.to.include('no test matches renamed');
  });

  it('share a process but not its environment, and run each test of a sliced file once', async () => {
    project.write('test/levels.txt', 'quick a/\nquick a/3 alone\nquick a/4 slices=2');
    const check = (condition: string): string =>
      `it('checks', () => { if (!(${condition})) throw new Error(); });`;
    add('a/1', `globalThis.mark = process.env.MARK = 'set'; ${PASSES}`);
    add('a/2', check('globalThis.mark && !process.env.MARK'));
    add('a/3', check('!globalThis.mark'));
    add('a/4', `describe('sliced', () => { ${PASSES.repeat(3)} });`);
    await expectRun('--record', 6, 0);
    const times = readFileSync(project.path('test/times.txt'), 'utf8');
    expect(times.match(/(?<=\d\.\d {2})a\S+/g)).to.deep.equal([
      'a/1',
      'a/2',
      'a/3',
      'a/4#1',
      'a/4#2',
    ]);
  });

  it('repeat only the failures, and stop at the first one if asked to', async () => {
    add('a/1', `${FAILS}${PASSES}`);
    add('a/2', PASSES);
    expect(await expectRun('', 2, 1))
      .to.include('on purpose')
      .and.not.to.include('passes');
    await expectRun('--bail', 0, 1);
    await expectRun('--grep passes', 2, 0);
    add('a/1', PASSES);
    await expectRun('--failed', 1, 0);
    expect(await run('--failed')).to.include({ status: 0, stdout: 'No test file has failed.\n' });
  });

  it('resume after an interruption, unless a source has changed', async () => {
    add(
      'a/1',
      `import { appendFileSync } from 'node:fs'; appendFileSync('runs.log', '1'); ${PASSES}`,
    );
    add('a/2', `if (process.env.INTERRUPTS) process.kill(process.ppid, 'SIGKILL'); ${PASSES}`);
    const runs = (): string => readFileSync(project.path('runs.log'), 'utf8');
    expect((await run('--resume', { INTERRUPTS: 'yes' })).status).not.to.equal(0);
    await expectRun('--resume', 2, 0);
    expect(runs()).to.equal('1');
    project.write('src/new.ts', '');
    await expectRun('--resume', 2, 0);
    expect(runs()).to.equal('11');
  });

  it('resume the search in another clone with another manual, but not with other code', async () => {
    const first = project;
    const search = async (): Promise<string> => {
      project.write('test/levels.txt', 'search a/ slices=2');
      add('a/one', PASSES.repeat(2));
      const env = { SEARCH_RESULTS: first.path('results') };
      return (await run('--level search --resume', env)).stdout;
    };
    expect(await search()).to.include('Test files: 2\n');
    newProject();
    try {
      for (const page of ['README.md', 'docs/picture.svg', 'src/DESIGN.md'])
        project.write(page, 'new');
      expect(await search()).to.include('of which 2 have passed before');
      for (const input of ['src/new.ts', 'db/new.csv', 'package-lock.json']) {
        project.write(input, '');
        expect(await search(), input).to.include('Test files: 2\n');
      }
    } finally {
      first.remove();
    }
  });

  it('fail for a skipped suite only if asked to, also if it was skipped in an earlier run', async () => {
    const skips = `describe('tool', () => { before(function () { this.skip(); }); describe('inner', () => { ${PASSES} }); });`;
    add('a/one', `${PASSES}${skips}`);
    const lenient = await run('', { TEST_SKIPS: '' });
    expect(lenient.stdout).to.include('skipped 1 in a/one').and.to.include('1 passed, 0 failed');
    await expectRun('--resume', 1, 1);
  });

  it('give properties the same inputs in each run of plain Mocha, unless a seed is given', async () => {
    project.write(
      'draw.js',
      "import * as fc from 'fast-check'; console.log((await fc.sample(fc.nat(), { numRuns: 20 })).join());",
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

  it('count each kind of broken file as a failure, and run the files after it', async () => {
    add('a/1', "throw new Error('while loading');");
    add('a/2', "it('dies', () => process.exit(0));");
    add('a/3', PASSES.replace('it(', 'it.only('));
    add('a/4', "it('rejects', (done) => void Promise.reject(new Error('unhandled')));");
    add('a/5', PASSES);
    expect(await expectRun('', 1, 4)).to.include('Error: unhandled');
  });

  it('end tests that leave something running, and count that as a failure', async () => {
    add('a/one', `${PASSES}setInterval(() => undefined, 1000);\n`);
    expect(await expectRun('', 1, 1)).to.include('kept the process from ending');
  });

  it('remove a module whose source is gone', async () => {
    project.write('src/gone.ts', 'export const kept: number = 1;\n');
    const built = (): boolean[] =>
      ['js', 'js.map'].map((ending) => existsSync(project.path(`dist/src/gone.${ending}`)));
    await build();
    expect(built()).to.deep.equal([true, true]);
    project.delete('src/gone.ts');
    await build();
    expect(built()).to.deep.equal([false, false]);
  });

  it('fail when the code does not compile', async () => {
    project.write('test/a/one.test.ts', 'const = 1;\n');
    const finished = await build();
    expect(finished.status).to.be.greaterThan(0);
    expect(finished.stderr).to.include('test/a/one.test.ts');
    expect(existsSync(project.path('dist/.built-modules'))).to.equal(false);
  });
});
