/** Runs the manual's recipes for tests in a project from `hearsay new`. */

import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { outputOf } from '../tools/cli/command-line.js';
import { blocks, ROOT } from './pages.js';

const blockWith = (language: string, text: string): string =>
  blocks('docs/coding/client.md', language).find((block) => block.includes(text)) ?? '';

describe('recipes in docs/coding/client.md', function () {
  this.timeout(120_000);
  let folder: string;
  const path = (name = ''): string => join(folder, 'shop', name);

  /** Returns the output of `npm test` with these scripts. */
  function npmTest(scripts: unknown): string {
    writeFileSync(path('package.json'), JSON.stringify({ type: 'module', scripts }));
    const { status, stdout, stderr } = spawnSync('npm test', {
      cwd: path(),
      shell: true,
      encoding: 'utf8',
      timeout: 100_000,
    });
    expect(status, stdout + stderr).to.equal(0);
    return stdout;
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-recipes-'));
    await outputOf(['new', path()]);
    mkdirSync(path('node_modules'));
    symlinkSync(ROOT, path('node_modules/hearsay'), 'junction');
    for (const name of ['zod', '.bin'])
      symlinkSync(join(ROOT, 'node_modules', name), path(`node_modules/${name}`), 'junction');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('test a rule', () => {
    copyFileSync(join(ROOT, 'dist/examples/prices.js'), path('prices.js'));
    writeFileSync(path('rule.test.js'), blockWith('js', 'userClaims'));
    expect(npmTest({ test: 'node --test rule.test.js' }))
      .to.include('bob may not')
      .and.match(/ pass 1\b/);
  });

  it('test a service in TypeScript', () => {
    renameSync(path('shop.js'), path('shop.ts'));
    expect(npmTest(JSON.parse(blockWith('json', 'tsc ')))).to.match(/ pass 2\b/);
  });
});
