/** The ways in which a service's file can be written. Each form computes a value, which must be 7. */

import { cpSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { PACKAGE } from '../../../src/tools/cli/package.js';

export interface Form {
  /** Statements at the top of the service's file. */
  readonly top?: string;
  /** An expression that the query evaluates. */
  readonly value: string;
  readonly files?: Readonly<Record<string, string>>;
  /** `only`: only a bundle has this. `never`: a bundle would change it. */
  readonly inBundle?: 'only' | 'never';
}

const READ = `Number(process.getBuiltinModule('fs').readFileSync`;

export const FORMS: Readonly<Record<string, Form>> = {
  'import.meta.url': { value: `${READ}(new URL('seven.json', import.meta.url)))` },
  'import.meta.resolve': {
    top: `import { resolved } from './lib/resolve.js';`,
    value: `resolved().length === 3 && ${READ}(new URL(resolved()[0])))`,
    files: {
      'lib/resolve.js': `export const resolved = () =>
        ['../seven.json', 'fs', 'zod'].map((name) => import.meta.resolve(name)).filter((url) => /^(file|node):/.test(url));`,
    },
  },
  __dirname: { value: `${READ}(__dirname + '/seven.json'))`, inBundle: 'only' },
  '__filename in an imported file': {
    top: `import { own } from './lib/own.js';`,
    value: `own().endsWith('own.js') && 7`,
    files: { 'lib/own.js': 'export const own = () => __filename;' },
    inBundle: 'only',
  },
  require: { value: `require('./seven.json')`, inBundle: 'only' },
  'JSON with its attribute': {
    top: `import attributed from './seven.json' with { type: 'json' };`,
    value: 'attributed',
  },
  'JSON without its attribute': {
    top: `import plain from './seven.json';`,
    value: 'plain',
    inBundle: 'only',
  },
  'top-level await': { top: 'const awaited = await Promise.resolve(7);', value: 'awaited' },
  'an import without its ending': {
    top: `import { bare } from './lib/bare';`,
    value: 'bare',
    files: { 'lib/bare.js': 'export const bare = 7;' },
    inBundle: 'only',
  },
  'imported TypeScript': {
    top: `import { Kind } from './lib/kind.ts';`,
    value: 'Kind.Seven',
    files: { 'lib/kind.ts': 'export enum Kind { Seven = 7 }' },
    inBundle: 'only',
  },
  'imported CommonJS': {
    top: `import { common } from './lib/common.cjs';`,
    value: 'common()',
    files: { 'lib/common.cjs': `exports.common = () => require('../seven.json');` },
  },
  'require under another name': {
    top: `import { aliased } from './lib/aliased.js';`,
    value: 'aliased',
    files: { 'lib/aliased.js': `const load = require; export const aliased = load('os') && 7;` },
    inBundle: 'only',
  },
  'CommonJS that is not strict': {
    top: `import sloppy from './lib/sloppy.cjs';`,
    value: 'sloppy()',
    files: { 'lib/sloppy.cjs': 'module.exports = () => { with ({ n: 07 }) return n; };' },
    inBundle: 'never',
  },
  'a computed import within a folder': {
    top: `const rule = String('first'); const { inFolder } = await import(\`./rules/\${rule}.js\`);`,
    value: 'inFolder',
    files: { 'rules/first.js': 'export const inFolder = 7;' },
  },
  'a computed import': {
    top: `const { computed } = await import(['.', 'lib', 'computed.js'].join('/'));`,
    value: 'computed',
    files: { 'lib/computed.js': 'export const computed = 7;' },
    inBundle: 'never',
  },
  'a native addon': {
    top: `import addon from './lib/addon.cjs';`,
    value: `typeof addon.db_open === 'function' && 7`,
    files: { 'lib/addon.cjs': `module.exports = require('../addon.node');` },
  },
  'a file that prepares the import of a package': {
    top: `import './lib/prepare.js'; import prepared from 'prepared';`,
    value: 'prepared',
    files: {
      'lib/prepare.js': 'globalThis.preparedValue = 7;',
      'node_modules/prepared/index.js':
        'module.exports = globalThis.preparedValue; delete globalThis.preparedValue;',
    },
    inBundle: 'never',
  },
  'names of CommonJS in a comment, or declared': {
    top: `import { declared } from './lib/declared.js'; // neither require() nor __dirname
      const { own: untouched } = await import(['.', 'lib', 'declared.js'].join('/'));`,
    value: 'declared === untouched && 7',
    files: {
      'lib/declared.js': `const __dirname = {}; export { __dirname as declared, __dirname as own };`,
    },
    inBundle: 'never',
  },
  'a stack trace': {
    top: `import { trace } from './lib/trace.js';`,
    value: String.raw`/lib.trace\.js:3:10\)/.test(trace()) && 7`,
    files: {
      'lib/trace.js': `// A comment\nexport function trace() {\n  return new Error().stack;\n}`,
    },
  },
};

/** Returns the source of a service whose query `values` returns the value of each form. */
export const sourceOf = (forms: readonly Form[]): string => `
import { defineService } from 'hearsay';
import { z } from 'zod';
${forms.map(({ top = '' }) => top).join('\n')}
const values = () => [${forms.map(({ value }) => value).join(', ')}];
export default defineService({
  name: 'forms', version: 1, updates: {},
  tables: { notes: { key: { id: z.string() } } },
  seed(db, source) {
    if (source.has?.('notes.csv') !== true) return;
    for (const { fields } of source.rows('notes.csv')) db.put('notes', { id: fields[0] });
    if (values().some((value) => value !== 7)) throw new Error(values().join());
  },
  queries: { values: { about: 'The values', anonymous: true, args: z.object({}), run: values } },
});`;

/** Writes a project with these forms into a new folder of `parent`. Returns the path of the service's file. */
export function writeProject(parent: string, forms: readonly Form[], name = 'forms.js'): string {
  const folder = mkdtempSync(join(parent, 'project-'));
  const files = {
    'package.json': '{ "type": "module" }',
    'seven.json': '7',
    'initial/notes.csv': 'id\n',
    [name]: sourceOf(forms),
    ...Object.fromEntries(forms.flatMap(({ files: own = {} }) => Object.entries(own))),
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  mkdirSync(join(folder, 'node_modules'), { recursive: true });
  symlinkSync(PACKAGE, join(folder, 'node_modules/hearsay'));
  symlinkSync(join(PACKAGE, 'node_modules/zod'), join(folder, 'node_modules/zod'));
  if ('lib/addon.cjs' in files) cpSync(addonPath(), join(folder, 'addon.node'));
  return join(folder, name);
}

/** Borrows LevelDB's addon. */
function addonPath(): string {
  const require = createRequire(import.meta.url);
  void require('classic-level');
  return Object.keys(require.cache).find((path) => /classic-level.*\.node$/.test(path)) ?? '';
}
