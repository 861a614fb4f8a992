/**
 * A small tree that keeps all the house's rules, and one planted fault for each rule: which tool must
 * report it, in which file, in which words.
 */

export type LintTool = 'oxlint' | 'imports' | 'core' | 'format' | 'knip';

export interface Fault {
  readonly name: string;
  readonly tool: LintTool;
  readonly path: string;
  readonly text: string;
  /** A part of the line that reports it, beside the path. */
  readonly report: string;
}

const IDS = 'export type Id = string;\nexport const digits = 2;\n';

/** Files that do what they are allowed to do: no tool may report any of them. */
export const CLEAN_TREE: Readonly<Record<string, string>> = {
  'src/base/ids.ts': IDS,
  'src/timestamp/timestamp.ts': `import { digits } from '../base/ids.js';

export const next = (count: number): number => count + digits;
`,
  'src/wire/messages.ts': `import type { Id } from '../base/ids.js';

export type Message = { kind: 'hello'; id: Id } | { kind: 'bye' };
`,
  'src/wire/codec.ts': `import { Packr } from 'msgpackr';
import { z } from 'zod';

const packr = new Packr();
export const encode = (value: number): Uint8Array => packr.pack(z.number().parse(value));
`,
  'src/replica/step.ts': `import { next } from '../timestamp/timestamp.js';
import type { Message } from '../wire/messages.js';

export function step(count: number, message: Message): number {
  switch (message.kind) {
    case 'hello':
      return next(count);
    case 'bye':
      return count;
  }
}
`,
  'src/platform/ports/clock.ts': 'export interface Clock {\n  nowMs(): number;\n}\n',
  'src/server/replica/driver.ts': `import type { Clock } from '../../platform/ports/clock.js';
import { step } from '../../replica/step.js';

export const drive = (clock: Clock): number => step(clock.nowMs(), { kind: 'bye' });
`,
  'src/main.ts': `#!/usr/bin/env node
import { readFileSync } from 'node:fs';
import { encode } from './wire/codec.js';
import { drive } from './server/replica/driver.js';

const random = Math.random() + Date.now();
setTimeout(() => console.log(drive({ nowMs: () => random }), encode(1), readFileSync), 1);
`,
  'src/index.ts': "export { drive } from './server/replica/driver.js';\n",
  'lab/sim/main.ts':
    "import { drive } from '../../src/server/replica/driver.js';\n\ndrive({ nowMs: () => 0 });\n",
};

const using = (expression: string): string => `export const used = () => ${expression};\n`;

/** The file of a module: those of src go by their place in it, those of the laboratory by their whole path. */
const fileOf = (module: string): string =>
  module.startsWith('lab/') ? `${module}.ts` : `src/${module}.ts`;

/** Each line: file (in src or the laboratory, without ending) < what it may not import; `type` for `import type`. */
const FORBIDDEN_IMPORTS = `
  base/import-folder < ../timestamp/timestamp.js
  base/import-node < node:crypto
  timestamp/import-log < ../log/timer.js
  log/import-wire < type ../wire/messages.js
  wire/import-ws < ws
  device/import-guess < ./compat/guesses/distinctive.js
  offline/import-guesses < ../device/compat/guesses/guesses.js
  compat/import-engine < ../engine/engine.js
  replica/import-platform < type ../platform/ports/clock.js
  replica/import-running-messages < ../wire/messages.js
  replica/import-node < node:fs
  replica/import-zod < zod
  replica/import-laboratory < type ../../lab/sim/world.js
  replica/gossip/import-order < type ../order/quorum.js
  replica/gossip/import-members < ../members/settle.js
  replica/gossip/import-whole < type ../state.js
  replica/order/import-members < type ../members/state.js
  replica/members/import-whole < ../step.js
  frontend/import-replica < ../replica/step.js
  frontend/import-ws < ws
  platform/ports/import-base < ../../base/ids.js
  platform/observe/import-node < node:fs
  platform/runtime/import-transport < ../transport/dialer.js
  platform/transport/import-engine < type ../../engine/engine.js
  platform/transport/import-sql < sql.js
  engine/sql/import-guard < ../guard/statement-guard.js
  engine/sql/import-type-above < type ../merged/tables.js
  server/replica/import-past-door < ../../engine/merged/row.js
  device/import-node-door < ../engine/sqlite/index.js
  engine/nowhere/import < ../sql/schema.js
  engine/import-replica < type ../replica/step.js
  engine/import-server < ../server/replica/driver.js
  services/import-wire < ../wire/codec.js
  services/import-node < node:path
  server/replica/import-node < node:fs
  server/replica/import-ws < ws
  server/replica/import-storage < ../storage/folder.js
  server/replica/import-transport < ../../platform/transport/dialer.js
  server/replica/import-frontend < type ../frontend/driver.js
  server/frontend/import-replica < type ../replica/driver.js
  server/frontend/import-core < ../../replica/step.js
  server/shared/import-frontend < type ../frontend/driver.js
  server/metrics/import-replica < type ../replica/driver.js
  server/process/import-tools < ../../tools/cli/help.js
  client/import-replica < ../replica/step.js
  client/import-engine < ../engine/engine.js
  client/import-node < node:fs
  offline/import-server < type ../server/replica/driver.js
  tools/import-replica < ../replica/step.js
  tools/import-cores < ../../lab/cores/cluster.js
  lab/check/import-log < ../../src/log/timer.js
  nowhere/import < ../base/ids.js`;

function importFault(line: string): Fault {
  const [path = '', what = ''] = line.split('<').map((part) => part.trim());
  const specifier = what.replace('type ', '');
  const text = `export ${what.startsWith('type ') ? 'type ' : ''}* from '${specifier}';\n`;
  const report = path.includes('nowhere') ? 'has no row' : specifier;
  return { name: `${path} imports ${what}`, tool: 'imports', path: fileOf(path), text, report };
}

/** Globals that a folder may not name, as expressions that do. */
const CLOCKS = ['Date.now()', 'new Intl.Collator()', 'performance.now()', 'crypto.randomUUID()'];
const TIMERS = ['setTimeout(used, 1)', 'setInterval(used, 1)', 'setImmediate(used)'];
const PROCESS = ['process.pid', 'console.log(1)'];
const CORE = ['base', 'timestamp', 'log', 'wire', 'replica', 'frontend'];
const SIMULATED = [
  'services',
  'lab/sim',
  'server',
  'lab/network',
  'platform/journal/memory',
  'client/session',
];

/** Where a module of a folder begins, or of single files that share the beginning of their names. */
const within = (place: string): string => (place.endsWith('/memory') ? `${place}-` : `${place}/`);

function globalFault(tool: LintTool, folder: string, expression: string): Fault {
  const name = expression.replace('new ', '').replace(/\W.*/, '');
  const path = fileOf(`${within(folder)}${tool}-${name.toLowerCase()}`);
  const report = tool === 'core' ? `'${name}'` : `'${name}'. [Error/eslint(no-restricted-globals)]`;
  return { name: `${tool}: ${name} in ${folder}`, tool, path, text: using(expression), report };
}

/** A file that breaks one of oxlint's rules. */
const oxlint = (report: string, path: string, text: string): Fault => ({
  ...{ name: `${report} in ${path}`, tool: 'oxlint', path: fileOf(path), text, report },
});

export const FAULTS: readonly Fault[] = [
  ...FORBIDDEN_IMPORTS.trim().split('\n').map(importFault),
  {
    ...{ name: 'an import over lines', tool: 'imports', path: 'src/base/lines.ts', report: ':3: ' },
    text: "// One.\n\nimport {\n  next,\n} from '../timestamp/timestamp.js';\n",
  },
  {
    ...{ name: 'a computed import', tool: 'imports', path: 'src/platform/computed.ts' },
    ...{ text: using('import(`./${name}`)'), report: 'computed' },
  },

  ...CORE.flatMap((folder) => [
    ...[...CLOCKS, 'Promise.resolve()'].map((expression) =>
      globalFault('oxlint', folder, expression),
    ),
    ...[...TIMERS, ...PROCESS].map((expression) => globalFault('core', folder, expression)),
    oxlint('no-async-await', `${folder}/async`, 'export async function used() {}\n'),
  ]),
  ...SIMULATED.flatMap((folder) =>
    [...CLOCKS, ...TIMERS, ...PROCESS].map((expression) =>
      globalFault('oxlint', folder, expression),
    ),
  ),
  ...[...CORE, ...SIMULATED].map((folder) =>
    oxlint('Math.random', `${within(folder)}chance`, using('Math.random()')),
  ),
  globalFault('core', 'client/session', 'setTimeout(used, 1)'),
  oxlint("'Date'", 'base/hidden', using('globalThis.Date.now()')),
  oxlint('localeCompare', 'services/locale', using("'a'.localeCompare('b')")),
  oxlint('TS2322', 'platform/wrong-type', 'export const used: string = 1;\n'),
  oxlint('no-console', 'platform/console', using("console.log('a')")),
  oxlint('no-process-env', 'platform/environment', using('process.env.HOME')),
  oxlint(
    'no-param-reassign',
    'timestamp/argument',
    'export function used(list: { a: number }): void {\n  list.a = 1;\n}\n',
  ),

  oxlint(
    'no-cycle',
    'platform/first',
    "import type { B } from './second.js';\n\nexport type A = B[];\n",
  ),
  oxlint(
    'no-cycle',
    'platform/second',
    "import type { A } from './first.js';\n\nexport type B = A[];\n",
  ),
  oxlint(
    'no-cycle',
    'platform/one',
    "import { b } from './two.js';\n\nexport const a = () => b;\n",
  ),
  oxlint(
    'no-cycle',
    'platform/two',
    "import { a } from './one.js';\n\nexport const b = () => a;\n",
  ),
  oxlint(
    'no-floating-promises',
    'platform/floating',
    'export function used(work: () => Promise<void>): void {\n  work();\n}\n',
  ),
  oxlint(
    'no-misused-promises',
    'platform/misused',
    'export const used = (work: Promise<boolean>): number => (work ? 1 : 2);\n',
  ),
  oxlint(
    'switch-exhaustiveness-check',
    'platform/switch',
    "export function used(kind: 'a' | 'b'): void {\n  switch (kind) {\n    case 'a':\n  }\n}\n",
  ),
  oxlint(
    'no-explicit-any',
    'platform/any',
    'export const used = (value: any): unknown => value;\n',
  ),
  oxlint(
    'no-unsafe-return',
    'platform/unsafe',
    'export const used = (text: string): number => JSON.parse(text);\n',
  ),
  oxlint(
    'no-non-null-assertion',
    'platform/bang',
    'export const used = (list: number[]): number => list[0]!;\n',
  ),
  oxlint('no-default-export', 'platform/default', 'export default 1;\n'),
  oxlint('filename-case', 'platform/someName', using('1')),
  oxlint(
    'consistent-type-imports',
    'platform/type',
    "import { Id } from '../base/ids.js';\n\nexport const used = (id: Id): Id => id;\n",
  ),
  // In two pieces, so that this line is not a left-over note itself.
  oxlint('no-warning-comments', 'platform/note', ['// TO', 'DO: later\n', using('1')].join('')),

  {
    ...{ name: 'form', tool: 'format', path: 'src/platform/form.ts' },
    ...{ text: 'export const used = "a"\n', report: 'format' },
  },
  {
    ...{ name: 'an unused file', tool: 'knip', path: 'src/platform/unused.ts' },
    ...{ text: using('1'), report: '' },
  },
  {
    ...{ name: 'an unused export', tool: 'knip', path: 'src/base/ids.ts' },
    ...{ text: `${IDS}export const idle = 1;\n`, report: 'idle' },
  },
];
