/** Copies a template from examples/ under a new name, or begins with the tables of a database. Adds a package.json. */

import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { printable } from '../../base/text/printable.js';
import { argument, flag, forbid, toggle } from '../../platform/flags/options.js';
import { show } from '../../base/text/phrases.js';
import { services } from '../../services/registry.js';
import { command } from '../cli/command.js';
import { manifest, ownScriptsPolicy, PACKAGE, sourceOf } from '../cli/package.js';
import { projectFromDatabase } from '../scaffold/from-database.js';

interface Template {
  /** The folder in examples/. The project's name replaces this name in all files. */
  readonly example: string;
  readonly packages: readonly string[];
  readonly tools: readonly string[];
  readonly scripts: (name: string) => Record<string, string>;
  /** Further lines of .gitignore. */
  readonly ignored: readonly string[];
  /** The commands that the user types next. */
  readonly steps: readonly string[];
}

const SERVICE: Template = {
  example: 'shopping-list',
  packages: ['zod'],
  tools: [],
  scripts: (name) => ({
    dev: `hearsay up --watch --service ${name}.js --data data`,
    start: `hearsay up --service ${name}.js --data data`,
    test: `node --test ${name}.test.js`,
  }),
  ignored: [],
  steps: ['npm install', 'npm test', 'npm run dev'],
};

/** Without updates, there is nothing to test yet. */
const FROM_DATABASE: Template = {
  ...SERVICE,
  scripts(name) {
    const { test: _, ...scripts } = SERVICE.scripts(name);
    return scripts;
  },
  steps: ['npm install', 'npm run dev'],
};

const WORKBOX = ['workbox-core', 'workbox-precaching', 'workbox-routing', 'workbox-strategies'];

const APPLICATION: Template = {
  example: 'task-app',
  packages: ['kysely', 'react', 'react-dom', ...WORKBOX, 'zod'],
  tools: [
    '@types/node',
    '@types/react',
    '@types/react-dom',
    'typescript',
    'vite',
    'vite-plugin-pwa',
    'vitest',
  ],
  scripts: () => ({
    // In a workspace, the packages lie in a parent folder.
    predev: `node -e "try { require.resolve('hearsay'); require.resolve('vite-plugin-pwa') } catch { process.exit(1) }" || npm install`,
    dev: 'node dev.js',
    test: 'tsc && vitest run',
    // `help` loads the service as a server does.
    build: 'tsc && hearsay help --service service.ts && vite build',
    preview: 'vite build && node dev.js --preview',
  }),
  ignored: ['dist', '*.key', 'accounts.jsonl'],
  steps: ['npm run dev'],
};

/** Valid for both a service and an npm package. */
const NAME = /^[a-z][a-z0-9-]{0,31}$/;

export const newCommand = command({
  about: 'creates a small project with your own service and its tests',
  notes: [
    'Example: "hearsay new shopping-list". The project goes into the folder NAME, which must be new or empty.',
  ],
  options: {
    folder: argument('NAME', 'the name of the project').required(),
    app: toggle('--app', 'create a TypeScript application with a React page that loads offline'),
    from: flag('--from FILE', "declare the tables of this SQLite file in the project's service"),
    allowsLosses: toggle(
      '--allow-losses',
      'with --from, write a comment for each rule that the service lacks, instead of refusing',
    ),
  },

  check: (_, given) =>
    forbid(
      given,
      '--from',
      ['--app'],
      "create both projects, and copy the tables into the application's service",
    ),

  async run({ folder, app, from, allowsLosses }, { stdout }) {
    const path = resolve(folder);
    const name = basename(path);
    const template = app ? APPLICATION : from === undefined ? SERVICE : FROM_DATABASE;
    checkName(name, template);
    const derived =
      from === undefined ? null : await projectFromDatabase(name, from, path, allowsLosses);
    const files = {
      ...(derived?.files ?? exampleAs(name, template)),
      ...projectFiles(name, path, template),
    };
    try {
      mkdirSync(path, { recursive: true });
      if (readdirSync(path).length > 0) {
        const remedy = `choose a new folder, as in "hearsay new ${name}-2", or empty it`;
        throw new HearsayError('REFUSED', `the folder ${path} is not empty: ${remedy}`);
      }
      for (const [file, text] of Object.entries(files)) {
        mkdirSync(dirname(join(path, file)), { recursive: true });
        writeFileSync(join(path, file), text, { flag: 'wx' });
      }
    } catch (cause) {
      if (cause instanceof HearsayError) throw cause;
      const words = `the project cannot be written to ${path}: ${thrownText(cause)}; name another folder`;
      throw new FatalError(words, { cause });
    }
    const way = relative('', path) || '.';
    const enter = way === '.' ? [] : [`  cd ${/\s/.test(way) ? `"${way}"` : way}`];
    const next = [...enter, ...template.steps.map((step) => `  ${step}`)];
    stdout.write(printable(`${name} is in ${path}. Next, run:`));
    stdout.write(`\n\n${next.map(printable).join('\n')}\n`);
    if (derived === null) return 0;
    const then = `${derived.summary} Review them, and then import the rows in a second terminal:`;
    stdout.write(`\n${then}\n\n  ${printable(derived.importLine)}\n`);
    return 0;
  },
});

function checkName(name: string, { packages, tools }: Template): void {
  if (!NAME.test(name)) {
    throw new HearsayError(
      'INVALID',
      `a service's name is a lower-case letter, then up to 31 letters, digits or "-", not ${show(name)}: ` +
        `use such a name, as in "hearsay new ${SERVICE.example}"`,
    );
  }
  const { dependencies } = manifest();
  if (
    services.has(name) ||
    ['hearsay', ...packages, ...tools].includes(name) ||
    name in dependencies
  ) {
    throw new HearsayError(
      'INVALID',
      `${name} is the name of a built-in service or a dependency: choose another name`,
    );
  }
}

function exampleAs(name: string, { example }: Template): Record<string, string> {
  const folder = join(PACKAGE, 'examples', example);
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => statSync(join(folder, file)).isFile())
    .map((file) => [
      file.replace(example, name),
      readFileSync(join(folder, file), 'utf8').replaceAll(example, name),
    ]);
  return Object.fromEntries(files) as Record<string, string>;
}

/** Only `.ci/run full` installs this package, because its 300 dependencies would double the time of `npm ci`. */
const EXTRA_VERSIONS: Readonly<Record<string, string>> = { 'vite-plugin-pwa': '2.0.0' };

/** Returns the versions with which this package's tests run the templates. */
function testedVersionsOf(packages: readonly string[]): Record<string, string | undefined> {
  const { dependencies, devDependencies } = manifest();
  return Object.fromEntries(
    packages.map((name) => [
      name,
      dependencies[name] ?? devDependencies[name] ?? EXTRA_VERSIONS[name],
    ]),
  );
}

/** Returns the files for npm and Git. */
function projectFiles(name: string, path: string, template: Template): Record<string, string> {
  const source = sourceOf(PACKAGE, path);
  const project = {
    ...{ name, version: '1.0.0', private: true, type: 'module' },
    scripts: template.scripts(name),
    dependencies: { hearsay: source, ...testedVersionsOf(template.packages) },
    ...(template.tools.length > 0 ? { devDependencies: testedVersionsOf(template.tools) } : {}),
    // npm warns of each package with install scripts that is not listed here.
    allowScripts: {
      ...ownScriptsPolicy(source),
      'classic-level': false,
      esbuild: false,
    },
  };
  return {
    'package.json': `${JSON.stringify(project, null, 2)}\n`,
    '.gitignore': ['node_modules', 'data', ...template.ignored, ''].join('\n'),
    // npm 12 installs from Git only with this setting.
    ...(source.startsWith('git') ? { '.npmrc': 'allow-git=all\n' } : {}),
  };
}
