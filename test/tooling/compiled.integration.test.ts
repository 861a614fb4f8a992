/** The command starts with what V8 made of it when it was built, and without. */

import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { type Finished, PROJECT, ProjectCopy } from './project-copy.js';

const PROGRAM = 'dist/src/program';

describe('the compiled command', () => {
  let copy: ProjectCopy;
  const run = (flags: readonly string[], words: readonly string[], wish = ''): Promise<Finished> =>
    copy.run(process.execPath, [...flags, copy.path(`${PROGRAM}/main.js`), ...words], {
      env: { HEARSAY_COMPILED: wish },
    });

  const compiled = readdirSync(join(PROJECT, PROGRAM)).filter((name) =>
    name.endsWith(process.version),
  );

  before(() => {
    const bundle = readdirSync(join(PROJECT, PROGRAM)).filter((name) => name.endsWith('.cjs'));
    const files = ['main.js', ...bundle, ...compiled].map((name) => `${PROGRAM}/${name}`);
    copy = new ProjectCopy(['package.json', ...files]);
  });
  after(() => copy.remove());

  it('is kept for each kind of process, in a form that this Node.js takes', async () => {
    for (const words of [['--version'], ['replica', '--help'], ['frontend', '--help']]) {
      const { status, stderr } = await run([], words, 'expect');
      expect(status, stderr).to.equal(0);
    }
  });

  it('is not needed: it may be of another Node.js, damaged or missing', async () => {
    const usual = await run([], ['--version']);
    expect(usual.status, usual.stderr).to.equal(0);
    const expectRefused = async (flags: readonly string[] = []): Promise<void> => {
      expect((await run(flags, ['--version'], 'expect')).status).to.equal(1);
      expect(await run(flags, ['--version'])).to.deep.equal(usual);
    };
    // V8 refuses what was made with other flags as it refuses what another version made.
    await expectRefused(['--no-opt']);
    for (const file of compiled.map((name) => copy.path(`${PROGRAM}/${name}`)))
      writeFileSync(file, readFileSync(file).fill(0, 20 * 4096, 21 * 4096));
    await expectRefused();
    expect((await run([], ['--version'], 'expect')).status, 'the run has replaced it').to.equal(0);
    for (const name of compiled) copy.write(`${PROGRAM}/${name}`, 'not what V8 made');
    await expectRefused();
    for (const name of compiled) rmSync(copy.path(`${PROGRAM}/${name}`));
    await expectRefused();
  });

  it('is saved by the first run that ends well, if it is missing', async () => {
    const caches = () =>
      readdirSync(copy.path(PROGRAM)).filter((name) => name.includes(process.version));
    for (const name of caches()) rmSync(copy.path(`${PROGRAM}/${name}`));
    await run([], ['no-such-command']);
    await run([], ['serve', '--help']);
    expect(caches()).to.deep.equal([]);
    await run([], ['--version']);
    expect(caches()).to.have.length(1);
    expect((await run([], ['serve', '--help'], 'expect')).status, 'a server uses it').to.equal(0);
  });
});
