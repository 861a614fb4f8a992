/** Follows the previous release's manual and templates with this build's package. PREVIOUS_RELEASE names that release's checkout. */

import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join, relative, resolve } from 'node:path';
import { CODING_PAGES, hasPrograms, PRELUDES } from '../docs/coding-pages.js';
import { ExampleProject, portFor } from '../docs/example-project.js';
import { withFewerTrials } from '../docs/fewer-trials.js';
import { ROOT } from '../docs/pages.js';

const BUILD = process.env['PREVIOUS_RELEASE'];
const previous = (path: string): string => resolve(BUILD ?? '', path);
const pageOf = (page: string): string => relative(ROOT, previous(page));

describe("the previous release's coding pages", () => {
  const pages = CODING_PAGES.filter((page) => existsSync(previous(page)));
  let project: ExampleProject | undefined;
  const mailProvider = createServer((_, response) => response.end());

  before(async function () {
    if (BUILD === undefined || !hasPrograms) return this.skip();
    project = new ExampleProject(pages.map(pageOf));
    await once(mailProvider.listen(portFor(8025), '127.0.0.1'), 'listening');
  });

  after(async () => {
    mailProvider.close();
    await project?.stopAll();
    project?.remove();
  });

  for (const page of pages)
    it(`run as ${page} showed`, () => project?.follow(pageOf(page), PRELUDES[page]));
});

describe("a project from the previous release's template", () => {
  let project: ExampleProject;

  beforeEach(function () {
    if (BUILD === undefined) return this.skip();
    project = new ExampleProject([]);
  });
  afterEach(() => project?.remove());

  /** Stands in for `npm install`, which needs a network. A package that only the old template uses comes from its checkout. */
  async function create(flags: string, testFile: string): Promise<void> {
    await project.type(`node '${previous('dist/src/program/main.js')}' new old ${flags}`);
    await project.type('mv old/* .');
    const textOf = (file: string): string => readFileSync(project.path(file), 'utf8');
    project.write(testFile, withFewerTrials(textOf(testFile)));
    const manifest = JSON.parse(textOf('package.json')) as Record<string, object>;
    for (const name of Object.keys({
      ...manifest['dependencies'],
      ...manifest['devDependencies'],
    })) {
      const [path, link] = [`node_modules/${name}`, project.path(`node_modules/${name}`)];
      const folder = existsSync(join(ROOT, path)) ? join(ROOT, path) : previous(path);
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(name === 'hearsay' ? ROOT : folder, link);
    }
    symlinkSync(join(ROOT, 'node_modules/.bin'), project.path('node_modules/.bin'));
  }

  it('passes its tests', async () => {
    await create('', 'old.test.js');
    await project.type('npm test');
  });

  it('with --app compiles, passes its tests, and builds its page', async () => {
    await create('--app', 'service.test.ts');
    await project.type('npm test && vite build');
  });
});
