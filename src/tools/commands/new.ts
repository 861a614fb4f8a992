/** Copies the shopping list from examples/ under a new name, and adds a package.json. */

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { printable } from '../../base/printable.js';
import { argument } from '../../platform/flags/options.js';
import { show } from '../../base/phrases.js';
import { services } from '../../services/registry.js';
import { command } from '../cli/command.js';
import { manifest, ownScriptsPolicy, PACKAGE, sourceOf } from '../cli/package.js';

/** The example's name, which is replaced in all of its files. */
const EXAMPLE = 'shopping-list';

/** Valid for both a service and an npm package. */
const NAME = /^[a-z][a-z0-9-]{0,31}$/;

export const newCommand = command({
  about: 'creates a small project with your own service and its tests',
  notes: [
    'Example: "hearsay new shopping-list". The project goes into the folder NAME, which must be new or empty.',
  ],
  options: { folder: argument('NAME', 'the name of the project').required() },

  run({ folder }, { stdout }) {
    const path = resolve(folder);
    const name = basename(path);
    checkName(name);
    const files = { ...exampleAs(name), ...projectFiles(name, path) };
    try {
      mkdirSync(path, { recursive: true });
      if (readdirSync(path).length > 0) {
        const remedy = `choose a new folder, as in "hearsay new ${name}-2", or empty it`;
        throw new HearsayError('REFUSED', `the folder ${path} is not empty: ${remedy}`);
      }
      for (const [file, text] of Object.entries(files)) {
        writeFileSync(join(path, file), text, { flag: 'wx' });
      }
    } catch (cause) {
      if (cause instanceof HearsayError) throw cause;
      const words = `the project cannot be written to ${path}: ${thrownText(cause)}; name another folder`;
      throw new FatalError(words, { cause });
    }
    const way = relative('', path) || '.';
    const enter = way === '.' ? [] : [`  cd ${/\s/.test(way) ? `"${way}"` : way}`];
    const next = [...enter, '  npm install', '  npm test', '  npm run dev'];
    stdout.write(printable(`${name} is in ${path}. Go on with`));
    stdout.write(`\n\n${next.map(printable).join('\n')}\n`);
    return 0;
  },
});

function checkName(name: string): void {
  if (!NAME.test(name)) {
    throw new HearsayError(
      'INVALID',
      `a service's name is a lower-case letter, then up to 31 letters, digits or "-", not ${show(name)}: ` +
        `use such a name, as in "hearsay new ${EXAMPLE}"`,
    );
  }
  const { dependencies } = manifest();
  if (services.has(name) || name === 'hearsay' || name in dependencies) {
    throw new HearsayError(
      'INVALID',
      `${name} is the name of a built-in service or a dependency: choose another name`,
    );
  }
}

function exampleAs(name: string): Record<string, string> {
  const folder = join(PACKAGE, 'examples', EXAMPLE);
  const files = readdirSync(folder).map((file) => [
    file.replace(EXAMPLE, name),
    readFileSync(join(folder, file), 'utf8').replaceAll(EXAMPLE, name),
  ]);
  return Object.fromEntries(files) as Record<string, string>;
}

/** Returns the files for npm and Git. */
function projectFiles(name: string, path: string): Record<string, string> {
  const source = sourceOf(PACKAGE, path);
  const project = {
    ...{ name, version: '1.0.0', private: true, type: 'module' },
    scripts: {
      dev: `hearsay up --watch --service ${name}.js --data data`,
      start: `hearsay up --service ${name}.js --data data`,
      test: `node --test ${name}.test.js`,
    },
    dependencies: { hearsay: source, zod: manifest().dependencies['zod'] },
    // npm warns of each package with install scripts that is not listed here.
    allowScripts: {
      ...ownScriptsPolicy(source, path),
      'classic-level': false,
      esbuild: false,
      'msgpackr-extract': false,
    },
  };
  return {
    'package.json': `${JSON.stringify(project, null, 2)}\n`,
    '.gitignore': 'node_modules\ndata\n',
    // npm 12 installs from Git only with this setting.
    ...(source.startsWith('git') ? { '.npmrc': 'allow-git=all\n' } : {}),
  };
}
