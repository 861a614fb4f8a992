/** Bundles the product: the command, the libraries, the page and the initial states of the shipped services. */

import {
  chmodSync,
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { expectComplete } from './bundle-checks.mjs';
import { bundlePlayground } from './playground.mjs';
import { bundleCommand, keepCompiled } from './program.mjs';

/** Packages in the older form of modules ask for others by this function, which the newer one lacks. */
const REQUIRE =
  "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);";

/** Where the bundled program is, and the library: as deep as the folders of its modules, which find files from there. */
const PROGRAM = 'src/program';
const LIBRARY = 'src/library';
const BROWSER_LIBRARY = 'src/browser-library';
const PAGE = 'src/page/files';

const SQL_JS = './node_modules/sql.js/dist/sql-wasm-browser';

const ENGINE_THREADS = [
  'src/engine/limits/watchdog-main.ts',
  'src/engine/sqlite/pages/disk-main.ts',
  'src/engine/sqlite/pages/postgres-main.ts',
];
/** The command's threads, and the module that keep-data.mjs runs before an update of the package. */
const PROGRAM_ENTRIES = [
  'lab/sim/worker-main.ts',
  'src/tools/cli/default-data.ts',
  'src/tools/readers/reader-main.ts',
  'src/tools/reload/trial-main.ts',
  ...ENGINE_THREADS,
];
const NODE_ENTRIES = [
  'src/index.ts',
  'src/testing.ts',
  'src/kysely.ts',
  'src/offline-node.ts',
  'src/device-node.ts',
  'src/react.ts',
  // Webpack fails if a thread's file is missing, even if the program never starts that thread.
  ...ENGINE_THREADS,
];
const BROWSER_ENTRIES = [
  'src/browser.ts',
  'src/offline-browser.ts',
  'src/react.ts',
  'src/device-browser.ts',
  'src/kysely.ts',
];

const root = fileURLToPath(new URL('..', import.meta.url));
const dist = join(root, 'dist');
const program = join(dist, PROGRAM);
const exists = (path) => existsSync(join(root, path));

/** Whether a path below dist/ belongs to a bundle. */
export const isBundled = (path) =>
  [PROGRAM, LIBRARY, BROWSER_LIBRARY, PAGE].some((folder) => path.startsWith(`${folder}/`));

export async function bundleProduct({ isTemporary }) {
  const sourcemap = !isTemporary;
  if (exists('src/tools/page/view')) await bundlePage();
  await Promise.all([
    exists('lab/playground/view') && bundlePlayground(root, join(dist, PAGE), licensesOf),
    exists('src/tools/cli/quick-main.ts') && buildCommand(isTemporary),
    exists('src/index.ts') && bundleLibrary(NODE_ENTRIES, LIBRARY, { platform: 'node', sourcemap }),
    exists('src/browser.ts') &&
      bundleLibrary(BROWSER_ENTRIES, BROWSER_LIBRARY, { platform: 'browser', sourcemap }),
  ]);
}

async function buildCommand(isTemporary) {
  const sourcemap = !isTemporary;
  const command = await bundleCommand(root, program, { sourcemap });
  await bundlePrograms(command, { sourcemap });
  chmodSync(join(program, 'main.js'), 0o755);
  if (exists('db/movies')) await keepShippedStates();
  if (!isTemporary) await keepCompiled(program, command.files);
}

/** The page that front ends serve, for a browser: one script with all that it needs, and its looks. */
async function bundlePage() {
  const page = join(root, 'src/tools/page/view');
  const pageFiles = join(dist, PAGE);
  await build({
    entryPoints: [join(page, 'main.tsx'), join(page, 'page.css')],
    entryNames: 'page',
    outdir: pageFiles,
    tsconfig: join(page, 'tsconfig.json'),
    bundle: true,
    minify: true,
    format: 'esm',
    target: 'es2023',
    logLevel: 'warning',
  });
  copyFileSync(join(page, 'index.html'), join(pageFiles, 'index.html'));
}

/** What is started beside the command, as modules that share what they have in common. */
async function bundlePrograms(command, { sourcemap }) {
  const { metafile } = await build({
    entryPoints: PROGRAM_ENTRIES.filter(exists),
    entryNames: '[name]',
    outdir: program,
    absWorkingDir: root,
    bundle: true,
    splitting: true,
    sourcemap,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    mainFields: ['module', 'main'],
    // These look for files beside their own.
    external: ['blessed', 'classic-level', 'esbuild', 'sql.js', 'pg', 'pgpass'],
    banner: { js: REQUIRE },
    logLevel: 'warning',
    metafile: true,
  });
  const inputs = Object.keys({ ...command.metafile.inputs, ...metafile.inputs });
  writeFileSync(join(program, 'LICENSES.txt'), licensesOf(inputs));
  removeOthers(program, ['LICENSES.txt', ...command.files, ...Object.keys(metafile.outputs)]);
  for (const each of [command.metafile, metafile]) expectComplete(root, each);
}

/**
 * What `import 'hearsay'` loads, in a few files for the same reason. Packages stay packages: users may have them
 * too. Entries share what both need: an error of one is an error of the other.
 *
 * Only `ws` is included, without its optional native helpers. Next.js replaces a missing helper with an empty
 * module, and `ws` then throws at its first message.
 */
async function bundleLibrary(entryPoints, place, { platform, sourcemap }) {
  const folder = join(dist, place);
  const { metafile } = await build({
    entryPoints,
    entryNames: '[name]',
    outdir: folder,
    absWorkingDir: root,
    bundle: true,
    splitting: true,
    sourcemap,
    platform,
    packages: 'external',
    ...(platform === 'browser' ? withSqlJs() : withWs()),
    plugins: [{ name: 'import-builtins', setup: importBuiltins }],
    format: 'esm',
    target: 'es2023',
    logLevel: 'warning',
    metafile: true,
  });
  removeOthers(folder, Object.keys(metafile.outputs));
  expectComplete(root, metafile);
  if (platform === 'browser') {
    for (const path of Object.keys(metafile.outputs)) dropBareImports(path);
    copyFileSync(join(root, `${SQL_JS}.wasm`), join(folder, 'sqlite.wasm'));
  }
  const licenses = licensesOf(Object.keys(metafile.inputs));
  if (licenses !== '') writeFileSync(join(folder, 'LICENSES.txt'), licenses);
}

/** esbuild imports some chunks only to order their effects. They have none, and a page's bundler would warn of each. */
function dropBareImports(path) {
  if (!path.endsWith('.js')) return;
  const text = readFileSync(join(root, path), 'utf8');
  writeFileSync(join(root, path), text.replaceAll(/^import "\.\/chunk-\w+\.js";$/gm, ''));
}

function withWs() {
  return {
    alias: { ws: './node_modules/ws/wrapper.mjs' },
    define: { 'process.env.WS_NO_BUFFER_UTIL': 'true', 'process.env.WS_NO_UTF_8_VALIDATE': 'true' },
  };
}

/** `hearsay/device` carries sql.js and its WebAssembly module, so that an application's bundler needs no setting. */
function withSqlJs() {
  const module = readFileSync(join(root, `${SQL_JS}.wasm`), 'base64');
  return { alias: { 'sql.js': `${SQL_JS}.js` }, define: { SQLITE_WASM: JSON.stringify(module) } };
}

/** Turns each `require` of a module of Node into an import. An application's bundler cannot follow `REQUIRE`. */
function importBuiltins({ onResolve, onLoad }) {
  onResolve({ filter: /^[\w:]+$/ }, ({ path, kind }) =>
    kind === 'require-call' && isBuiltin(path) ? { path, namespace: 'builtin' } : null,
  );
  onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
    contents: `import builtin from 'node:${path.replace('node:', '')}'; module.exports = builtin;`,
  }));
}

function removeOthers(folder, paths) {
  const made = new Set(paths.map((path) => basename(path)));
  for (const name of readdirSync(folder)) if (!made.has(name)) rmSync(join(folder, name));
}

/** The licenses of the packages that these files belong to. */
function licensesOf(files) {
  const packages = files.map((file) => /^node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0]);
  return [...new Set(packages)]
    .flatMap((path) => {
      if (path === undefined) return [];
      const name = readdirSync(join(root, path)).find((each) => /^licen[cs]e/i.test(each));
      return name === undefined
        ? []
        : `${path}\n\n${readFileSync(join(root, path, name), 'utf8')}\n`;
    })
    .join('\n');
}

/** Builds the initial states of the shipped services, so that no new cluster waits for them. */
async function keepShippedStates() {
  rmSync(join(dist, 'src/shipped'), { recursive: true, force: true });
  const contents = `export { keepShippedState } from './src/server/process/initial-state.ts';
    export { services } from './src/services/registry.ts';`;
  const outfile = join(program, 'shipped-states.js');
  await build({
    stdin: { contents, resolveDir: root },
    outfile,
    bundle: true,
    platform: 'node',
    packages: 'external',
    format: 'esm',
    target: 'node26',
  });
  const { keepShippedState, services } = await import(pathToFileURL(outfile));
  rmSync(outfile);
  for (const service of services.values()) await keepShippedState(service);
}
