/**
 * Builds dist/. TypeScript checks and compiles every module, for tests and type declarations. Then esbuild bundles
 * the product: the command, the library and the page. `--product` skips TypeScript, which a launch does not install.
 *
 * On success, dist/.built has the start time of the build, and so has dist/.built-all unless `--product` was given.
 * prepare.mjs compares the sources with these times.
 */

import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build, buildSync } from 'esbuild';
import { bundleCommand, keepCompiled } from './program.mjs';

/** Packages in the older form of modules ask for others by this function, which the newer one lacks. */
const REQUIRE =
  "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);";

/** Where the bundled program is, and the library: as deep as the folders of its modules, which find files from there. */
const PROGRAM = 'src/program';
const LIBRARY = 'src/library';
const BROWSER_LIBRARY = 'src/browser-library';

const root = fileURLToPath(new URL('..', import.meta.url));
const dist = join(root, 'dist');
const compiledFolders = ['src', 'lab', 'test', 'bench', 'db', 'examples'];
const emitted = /\.(js|js\.map|d\.ts)$/;

const isBundled = (path) =>
  [PROGRAM, LIBRARY, BROWSER_LIBRARY].some((folder) => path.startsWith(join(folder, '/')));

/** Removes files of dist/`folder` that were emitted from a source which does not exist any more. */
function removeOrphans(folder) {
  const outputs = join(dist, folder);
  if (!existsSync(outputs)) return;
  for (const path of readdirSync(outputs, { recursive: true })) {
    if (!emitted.test(path) || isBundled(join(folder, path))) continue;
    const source = join(root, folder, path.replace(emitted, '.ts'));
    if (!existsSync(source)) rmSync(join(outputs, path));
  }
}

function compileModules() {
  for (const folder of compiledFolders) removeOrphans(folder);
  const tsc = spawnSync(
    process.execPath,
    [join(root, 'node_modules/typescript/bin/tsc'), '-p', join(root, 'tsconfig.json')],
    { stdio: ['ignore', 'inherit', 'inherit'] },
  );
  if (tsc.error) console.error(`the compiler did not start: ${tsc.error.message}`);
  if (tsc.status !== 0) process.exit(tsc.status ?? 1);
}

/** Strips the types from the examples, which the quick start runs right after a launch. */
function compileExamples() {
  buildSync({
    entryPoints: ['examples/*.ts'],
    outdir: 'dist/examples',
    absWorkingDir: root,
    target: 'es2023',
  });
}

const began = new Date();
const isProductOnly = process.argv.includes('--product');
if (!isProductOnly) compileModules();
else if (existsSync(join(root, 'examples'))) compileExamples();

if (existsSync(join(root, 'src/engine/sqlite'))) copySqliteWasm();

/**
 * Ships the two files that the engine needs of sqlite-wasm, with the licence at the top of the script. As a dependency,
 * that package would demand Node 22, although these files run on Node 20.
 */
function copySqliteWasm() {
  const source = join(root, 'node_modules/@sqlite.org/sqlite-wasm/dist');
  for (const name of ['node.mjs', 'sqlite3.wasm'])
    cpSync(join(source, name), join(dist, 'sqlite-wasm', name));
}

/** The page that front ends serve, for a browser: one script with all that it needs, and its looks. */
const page = join(root, 'src/tools/page/view');
const pageFiles = join(dist, 'src/page/files');
if (existsSync(page)) bundlePage();

function bundlePage() {
  buildSync({
    entryPoints: [join(page, 'main.tsx')],
    outfile: join(pageFiles, 'page.js'),
    tsconfig: join(page, 'tsconfig.json'),
    bundle: true,
    minify: true,
    format: 'esm',
    target: 'es2023',
    logLevel: 'warning',
  });
  for (const name of ['index.html', 'page.css']) {
    copyFileSync(join(page, name), join(pageFiles, name));
  }
}

/** The threads in which the command plays seeds, saves pages, limits service code and tries a changed service, and what npm runs before an update (keep-data.mjs). */
const besides = [
  ...[
    'lab/sim/worker-main.ts',
    'src/tools/cli/default-data.ts',
    'src/engine/limits/watchdog-main.ts',
  ],
  ...['src/engine/sqlite/pages/disk-main.ts', 'src/engine/sqlite/pages/postgres-main.ts'],
  'src/tools/reload/trial-main.ts',
].filter((path) => existsSync(join(root, path)));
const program = join(dist, PROGRAM);
const command = existsSync(join(root, 'src/tools/cli/quick-main.ts'))
  ? await bundleCommand(root, program)
  : null;
if (command !== null) bundlePrograms(command);

const entries = [
  'src/index.ts',
  'src/testing.ts',
  'src/kysely.ts',
  'src/offline-node.ts',
  'src/device-node.ts',
  'src/react.ts',
  // Webpack fails if a thread's file is missing, even if the program never starts that thread.
  'src/engine/sqlite/pages/disk-main.ts',
  'src/engine/sqlite/pages/postgres-main.ts',
  'src/engine/limits/watchdog-main.ts',
].filter((path) => existsSync(join(root, path)));
if (entries.length > 0) await bundleLibrary(entries, LIBRARY, 'node');
if (existsSync(join(root, 'src/browser.ts'))) {
  const forDevices = ['src/device-browser.ts', 'src/kysely.ts'];
  await bundleLibrary(
    ['src/browser.ts', 'src/offline-browser.ts', 'src/react.ts', ...forDevices],
    BROWSER_LIBRARY,
    'browser',
  );
}

/** What is started beside the command, as modules that share what they have in common. */
function bundlePrograms({ files, inputs }) {
  const { metafile } = buildSync({
    entryPoints: besides,
    entryNames: '[name]',
    outdir: program,
    absWorkingDir: root,
    bundle: true,
    splitting: true,
    sourcemap: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    mainFields: ['module', 'main'],
    // These look for files beside their own.
    external: ['blessed', 'classic-level', 'esbuild', 'sql.js', '#sqlite-wasm', 'pg', 'pgpass'],
    banner: { js: REQUIRE },
    logLevel: 'warning',
    metafile: true,
  });
  const all = new Set([...inputs, ...Object.keys(metafile.inputs)]);
  writeFileSync(join(program, 'LICENSES.txt'), licensesOf([...all]));
  removeOthers(program, ['LICENSES.txt', ...files, ...Object.keys(metafile.outputs)]);
}

/**
 * What `import 'hearsay'` loads, in a few files for the same reason. Packages stay packages: users may have them
 * too. Entries share what both need: an error of one is an error of the other.
 *
 * Only `ws` is included, without its optional native helpers. Next.js replaces a missing helper with an empty
 * module, and `ws` then throws at its first message.
 */
async function bundleLibrary(entryPoints, place, platform) {
  const folder = join(dist, place);
  const { metafile } = await build({
    entryPoints,
    entryNames: '[name]',
    outdir: folder,
    absWorkingDir: root,
    bundle: true,
    splitting: true,
    sourcemap: true,
    platform,
    packages: 'external',
    external: ['#sqlite-wasm'],
    ...(platform === 'browser' ? withSqlJs() : withWs()),
    plugins: [{ name: 'import-builtins', setup: importBuiltins }],
    format: 'esm',
    target: 'es2023',
    logLevel: 'warning',
    metafile: true,
  });
  removeOthers(folder, Object.keys(metafile.outputs));
  if (platform === 'browser')
    for (const path of Object.keys(metafile.outputs)) dropBareImports(path);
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
  const script = './node_modules/sql.js/dist/sql-wasm-browser.js';
  const module = readFileSync(join(root, script.replace(/js$/, 'wasm')), 'base64');
  return { alias: { 'sql.js': script }, define: { SQLITE_WASM: JSON.stringify(module) } };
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

if (existsSync(join(root, 'db/movies'))) await keepShippedStates();

/** Builds the initial states of the shipped services, so that no new cluster waits for them. */
async function keepShippedStates() {
  rmSync(join(dist, 'src/shipped'), { recursive: true, force: true });
  const contents = `export { keepShippedState } from './src/server/process/initial-state.ts';
    export { services } from './src/services/registry.ts';`;
  const outfile = join(program, 'shipped-states.js');
  buildSync({
    stdin: { contents, resolveDir: root },
    outfile,
    bundle: true,
    platform: 'node',
    packages: 'external',
    external: ['#sqlite-wasm'],
    format: 'esm',
    target: 'node20',
  });
  const { keepShippedState, services } = await import(pathToFileURL(outfile));
  rmSync(outfile);
  for (const service of services.values()) await keepShippedState(service);
}

for (const command of ['src/main.js', `${PROGRAM}/main.js`]) {
  if (existsSync(join(dist, command))) chmodSync(join(dist, command), 0o755);
}
if (command !== null) await keepCompiled(program, command.files);
for (const stamp of isProductOnly ? ['.built'] : ['.built', '.built-all']) {
  writeFileSync(join(dist, stamp), '');
  utimesSync(join(dist, stamp), began, began);
}
