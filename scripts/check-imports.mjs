/**
 * Checks that each folder imports only what its row allows. Usage: `check-imports.mjs [PROJECT]`.
 * Prints one line for each fault, and then exits with 1. oxlint rejects circles of files.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

const DATA = 'base timestamp log';
const CORE = `${DATA} type:wire compat`;
const FORMATS = `${DATA} wire compat`;
/** The files by which other folders use the engine. `src/engine/DESIGN.md` says what lies behind each. */
const ENGINE_DOORS = [
  ...['engine', 'state-copy', 'service/define', 'contract/contract', 'sqlite/pages/state-places'],
  ...'calls contract environment execution guard jobs limits merged recorded releases scopes service spare sql sqlite typed'
    .split(' ')
    .map((folder) => `${folder}/index`),
]
  .map((door) => `engine/${door}`)
  .join(' ');
const DRIVER = `${FORMATS} platform/ports platform/runtime platform/observe ${ENGINE_DOORS} zod`;
const SERVER_DRIVER = `${DRIVER} server/shared server/metrics type:server/flags`;
/** A driver sees the core's events, effects and state, and no layer. */
const REPLICA_CORE = ['interface', 'state', 'step', 'questions', 'snapshots', 'load', 'inspection']
  .map((name) => `replica/${name}`)
  .join(' ');
const CLIENT = 'base timestamp wire compat platform type:engine/service/define';
const DATABASES = 'sql.js pg pgpass pg-connection-string';
/** A folder of the engine gets the listed lower folders. */
const engine = (lower) => `${FORMATS} platform node zod ${lower.replace(/\w+/g, 'engine/$&')}`;

/**
 * What each folder may import besides itself, from the lowest layer to the highest. The longest matching row applies.
 * `type:` allows only `import type`. Folders of `src` omit that prefix, and `computed` is a name known only at run time.
 */
const MAY_IMPORT = {
  base: '@noble/hashes',
  timestamp: 'base',
  log: 'base timestamp',
  wire: `${DATA} zod msgpackr fflate`,
  compat: FORMATS,

  'replica/interface': CORE,
  'replica/gossip': `${CORE} replica/interface`,
  'replica/order': `${CORE} replica/interface replica/gossip`,
  'replica/members': `${CORE} replica/interface replica/gossip replica/order`,
  replica: CORE,
  frontend: CORE,

  'platform/ports': 'type:base type:timestamp type:log type:wire',
  'platform/runtime': `${FORMATS} platform/ports lossless-json nanoid`,
  'platform/observe': `${CORE} platform/ports`,
  platform: `${FORMATS} node rotating-file-stream ws https-proxy-agent jose zod classic-level`,

  // The engine gives each seed `source.records`, so this part of imports has no I/O, and lies below the engine.
  'imports/cells': 'base platform/ports zod lossless-json',

  'engine/environment': engine(''),
  // The compiler loads only if two machines round differently.
  'engine/environment/math-uses': `${engine('environment')} esbuild`,
  'engine/contract': `${engine('environment')} type:imports/cells/records`,
  'engine/limits': engine('environment'),
  'engine/sql': engine('environment contract'),
  'engine/merged': engine('environment contract sql'),
  'engine/sqlite': `${engine('environment sql merged')} ${DATABASES}`,
  // Kysely is optional, so only `hearsay/kysely` may load it.
  'engine/typed': 'base platform/ports engine/contract engine/sql engine/merged zod kysely',
  'engine/guard': engine('environment contract sql merged'),
  'engine/jobs': `${engine('environment contract merged')} croner`,
  'engine/spare': engine('merged'),
  'engine/recorded': `${engine('contract sql merged guard spare')} fflate`,
  'engine/releases': engine('environment contract sql merged guard spare recorded'),
  'engine/service': `${engine('environment contract sql merged guard jobs spare recorded releases')} imports/cells/records`,
  'engine/calls': engine('contract limits sql service'),
  'engine/scopes': engine('environment merged service'),
  'engine/execution': engine(
    'environment contract limits merged guard spare recorded service calls scopes',
  ),
  engine: engine(''),
  services: `base platform/ports imports/cells ${ENGINE_DOORS} zod postcode`,
  imports: `${FORMATS} platform ${ENGINE_DOORS} type:client client/admin/sql client/status/member-notes node zod csv-parse fflate yauzl`,

  'server/metrics': 'platform/ports',
  'server/shared': `${SERVER_DRIVER} type:replica/questions fflate`,
  'server/replica': `${SERVER_DRIVER} ${REPLICA_CORE}`,
  'server/frontend': `${SERVER_DRIVER} frontend`,
  'server/http': `${SERVER_DRIVER} type:server/frontend`,
  server: `${FORMATS} ${REPLICA_CORE} platform ${ENGINE_DOORS} services imports node pino prom-client fflate aws4fetch`,
  client: `${CLIENT} jose`,
  offline: `${CLIENT} client node type:files`,
  files: `${CLIENT} client offline node`,
  device: `${CLIENT} offline engine/for-devices type:engine/contract/contract sql.js`,

  tools: `${FORMATS} platform ${ENGINE_DOORS} services imports server client device browser entry-folder node computed blessed esbuild preact`,
  // The checker judges what clients saw, so it must not know the protocol.
  'lab/check': 'base zod',
};

/**
 * These folders hold the forms of earlier releases. Code outside such a folder may import only the
 * listed entries, and only from the listed modules.
 */
const FENCES = {
  'tools/upgrade': {
    advice: 'tools/archive/restore-point tools/commands/backups/restore',
    command: 'tools/commands/index',
    'old-archive': 'tools/archive/restore-point tools/commands/backups/archive',
    'old-service': 'tools/archive/restore-point',
    'old-state': 'tools/archive/restore-point tools/commands/backups/restore',
  },
  'device/compat': {
    'untimed-updates': 'device/prediction/update-runs device/prediction/page-judge',
    'rows/released-lender': 'device/storage/lenders',
    'rows/released-rows': 'device/storage/row-storage',
  },
  'offline/compat': {
    'plain-log': 'offline/storage/folder',
    'row-files':
      'offline/store offline/stored-rows device/storage/row-storage device/compat/rows/row-slots',
    'unchecked-texts': 'offline/storage/folder-texts',
  },
};

/** The package's entry points and the rest of the laboratory may import anything. */
const isFree = (module) => !module.includes('/') || module.startsWith('lab/');

const STATEMENT = /^(?:import|export)\s+(type\s+)?(?:[\w*{}\s,$]+?\s+from\s+)?'([^']+)'/gm;
const CALL = /\bimport\(()\s*(?:\/\*.*?\*\/\s*)?(?:'([^']+)')?/g;

const moduleAt = (path) => path.replace(/^src\//, '').replace(/\.(js|tsx?)$/, '');
const isWithin = (module, folder) => module === folder || module.startsWith(`${folder}/`);

/** Returns the module or package that `specifier` names in the file `path`. */
function targetOf(path, specifier) {
  if (specifier.startsWith('.')) return moduleAt(posix.join(posix.dirname(path), specifier));
  return specifier.replace('node:', 'node/');
}

function crossesFence(module, target) {
  const fence = Object.keys(FENCES).find((folder) => isWithin(target, folder));
  if (fence === undefined || isWithin(module, fence)) return false;
  return !FENCES[fence][target.slice(fence.length + 1)]?.split(' ').includes(module);
}

function* faultsIn(path, text) {
  const module = moduleAt(path);
  const folders = Object.keys(MAY_IMPORT).filter((folder) => isWithin(module, folder));
  const [folder] = folders.toSorted((a, b) => b.length - a.length);
  // The row `engine` would let a new folder of the engine import all the others.
  if (folder === undefined || (folder === 'engine' && module.split('/').length > 2)) {
    if (!isFree(module)) yield `${path}:1: its folder has no row in scripts/check-imports.mjs`;
    return;
  }
  const allowed = [folder, ...MAY_IMPORT[folder].split(' ')];
  for (const match of [...text.matchAll(STATEMENT), ...text.matchAll(CALL)]) {
    const [, isType, specifier = 'computed'] = match;
    const target = targetOf(path, specifier);
    const names = isType ? [target, `type:${target}`] : [target];
    const isAllowed = allowed.some((entry) => names.some((name) => isWithin(name, entry)));
    if (isAllowed && !crossesFence(module, target)) continue;
    const line = text.slice(0, match.index).split('\n').length;
    yield `${path}:${line}: ${folder} may not import '${specifier}'`;
  }
}

const root = process.argv[2] ?? fileURLToPath(new URL('..', import.meta.url));
for (const top of ['src', 'lab']) {
  for (const name of readdirSync(join(root, top), { recursive: true }).toSorted()) {
    if (!/\.tsx?$/.test(name)) continue;
    const path = `${top}/${name.replaceAll('\\', '/')}`;
    for (const fault of faultsIn(path, readFileSync(join(root, path), 'utf8'))) {
      console.log(fault);
      process.exitCode = 1;
    }
  }
}
