import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { expect } from 'chai';
import { ownScriptsPolicy, sourceOf } from '../../../src/tools/cli/package.js';
import { ROOT } from '../../docs/pages.js';
import { outputOf, refusalOf } from './command-line.js';

describe('hearsay new', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-new-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const run = (path: string): Promise<string> => outputOf(['new', join(folder, path)]);

  it('writes the example under the name that is asked for, and says how to go on', async () => {
    const told = await run('deep/guest-book');
    const project = join(folder, 'deep/guest-book');
    expect(readdirSync(project).toSorted()).to.deep.equal([
      ...['.gitignore', 'README.md', 'guest-book.js', 'guest-book.test.js', 'package.json'],
    ]);
    const example = readFileSync(join(ROOT, 'examples/shopping-list/shopping-list.js'), 'utf8');
    const written = readFileSync(join(project, 'guest-book.js'), 'utf8');
    expect(written).to.equal(example.replace("name: 'shopping-list'", "name: 'guest-book'"));
    const { name, scripts, dependencies, allowScripts } = JSON.parse(
      readFileSync(join(project, 'package.json'), 'utf8'),
    ) as Readonly<
      Record<'name' | 'scripts' | 'dependencies' | 'allowScripts', Record<string, string>>
    >;
    expect(name).to.equal('guest-book');
    expect(scripts['dev']).to.equal('hearsay up --watch --service guest-book.js --data data');
    expect(scripts['start']).to.equal('hearsay up --service guest-book.js --data data');
    expect(dependencies['hearsay']).to.equal(`file:${relative(project, ROOT)}`);
    // npm warns of a linked package unless the key is its path.
    expect(allowScripts).to.include({ [`file:${relative(project, ROOT)}`]: true });
    expect(told).to.match(/ {2}cd .*guest-book\n {2}npm install\n {2}npm test\n {2}npm run dev\n$/);
  });

  it('writes an application with --app, whose packages all have a version', async () => {
    const project = join(folder, 'notes');
    expect(await outputOf(['new', project, '--app'])).to.match(/notes\n {2}npm run dev\n$/);
    const textOf = (file: string): string => readFileSync(join(project, file), 'utf8');
    expect(textOf('page/store.ts')).to.include("storage: 'notes'");
    expect(textOf('.gitignore')).to.include('*.key');
    expect(textOf('package.json').match(/": "\^?\d/g)).to.have.length(16);
    const taken = outputOf(['new', join(folder, 'react'), '--app']);
    expect(await refusalOf(taken)).to.match(/choose another name/);
  });

  it('takes an empty folder, and changes nothing in one that is not', async () => {
    mkdirSync(join(folder, 'list'));
    await run('list');
    const before = readdirSync(join(folder, 'list'));
    writeFileSync(join(folder, 'list/list.js'), 'mine');
    expect(await refusalOf(run('list'), 'REFUSED')).to.match(
      /is not empty: .*"hearsay new list-2"/,
    );
    expect(readdirSync(join(folder, 'list'))).to.deep.equal(before);
    expect(readFileSync(join(folder, 'list/list.js'), 'utf8')).to.equal('mine');
  });

  it('refuses names that a service or its project cannot have, and leaves no folder', async () => {
    expect(await refusalOf(run('Shopping List'))).to.match(/lower-case letter.*shopping-list"$/);
    for (const taken of ['kv', 'zod', 'hearsay']) {
      expect(await refusalOf(run(taken)), taken).to.match(/choose another name/);
    }
    expect(readdirSync(folder)).to.deep.equal([]);
  });

  it('lists a packed hearsay in allowScripts by its relative path', () => {
    expect(ownScriptsPolicy('file:../h.tgz')).to.deep.equal({ 'file:../h.tgz': false });
    expect(ownScriptsPolicy('^0.1.0')).to.deep.equal({ hearsay: false });
  });

  it('names the place that npm got the package from', () => {
    const place = join(folder, 'user/node_modules/hearsay');
    const project = join(folder, 'user/list');
    mkdirSync(place, { recursive: true });
    expect(sourceOf(place, project)).to.equal('file:../node_modules/hearsay');
    for (const [resolved, source] of [
      ['file:../hearsay-0.1.0.tgz', 'file:../../hearsay-0.1.0.tgz'],
      ['git+file:///srv/hearsay#1234', 'git+file:///srv/hearsay#1234'],
      ['https://registry.invalid/hearsay-0.1.0.tgz', '^0.1.0'],
    ]) {
      const packages = { 'node_modules/hearsay': { version: '0.1.0', resolved } };
      writeFileSync(
        join(folder, 'user/node_modules/.package-lock.json'),
        JSON.stringify({ packages }),
      );
      expect(sourceOf(place, project)).to.equal(source);
    }
  });
});
