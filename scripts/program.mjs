/**
 * The `hearsay` command in one file instead of some five hundred, which Node needs most of a start to find and
 * load; and beside it what V8 made of that file, taken from a cluster that lives for a moment at the end of the
 * build, so that no later start compiles it again (src/tools/cli/quick-main.ts). dist/src/main.js is the
 * same command, module by module.
 */

import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { build } from 'esbuild';
import { inAscii } from './bundle-checks.mjs';

/** Packages that can be bundled once they are told where the files are that they look for beside their own. */
const PLACED = /node_modules[\\/]classic-level[\\/][\w-]+\.js$/;

/** Modules that import what is not in the bundle. */
const IMPORTING =
  /[\\/](service-file[\\/]own-service\.ts|proxy-agent-negotiate[\\/]dist[\\/]index\.js)$/;

/**
 * quick-main.ts calls the bundle as a function, and gives it what only a module has: a compiled script knows
 * neither its place nor how to import.
 */
const BEGIN = `(function (require, importMetaUrl, importHere) { 'use strict';
const placeOf = require.resolve, folderOf = require('node:path').dirname;`;
const END = '})';

const adapt = {
  name: 'adapt',
  setup({ onLoad }) {
    onLoad({ filter: PLACED }, ({ path }) => {
      const name = path.replaceAll('\\', '/').replace(/.*\/node_modules\//, '');
      const place = `const __filename = placeOf('${name}'), __dirname = folderOf(__filename);`;
      return { contents: `${place} ${readFileSync(path, 'utf8')}`, loader: 'js' };
    });
    onLoad({ filter: IMPORTING }, ({ path }) => {
      const text = readFileSync(path, 'utf8');
      return { contents: text.replaceAll(/ import\((?!'\.)/g, ' importHere('), loader: 'ts' };
    });
  },
};

/** A cluster that takes longer to come and go is no loss: the command then compiles at each start. */
const TRIAL_LIMIT_MS = 60_000;

/** The processes of that cluster, by the endings of what is kept of them. */
const KINDS = ['client', 'replica', 'frontend'];

/** The code caches of a bundle for this Node.js, as code-cache.ts names them. */
const compiledOf = (folder, command) =>
  readdirSync(folder).filter(
    (name) => name.startsWith(`${command}.`) && name.endsWith(process.version),
  );

/** Bundles the command into `folder`. Returns the names of its files, and esbuild's metafile. */
export async function bundleCommand(root, folder, { sourcemap }) {
  const common = {
    ...{ outdir: folder, absWorkingDir: root, bundle: true, platform: 'node', target: 'node26' },
    ...{ sourcemap, logLevel: 'warning', metafile: true },
  };
  const bundled = await build({
    ...common,
    entryPoints: ['src/main.ts'],
    entryNames: 'command-[hash]',
    outExtension: { '.js': '.cjs' },
    format: 'cjs',
    mainFields: ['module', 'main'],
    // These load files that nobody foresees.
    external: ['blessed', 'esbuild', 'pg'],
    plugins: [adapt],
    define: { 'import.meta.url': 'importMetaUrl' },
    banner: { js: BEGIN },
    footer: { js: END },
  });
  for (const { imports } of Object.values(bundled.metafile.outputs)) {
    const lost = imports.find(({ kind }) => kind === 'dynamic-import');
    if (lost !== undefined)
      throw new Error(`the module that imports ${lost.path} is missing in IMPORTING`);
  }
  const outputs = Object.keys(bundled.metafile.outputs).map((path) => basename(path));
  const command = outputs.find((name) => name.endsWith('.cjs'));
  const file = join(folder, command);
  writeFileSync(file, await inAscii(readFileSync(file, 'utf8')));
  await build({
    ...common,
    entryPoints: { main: 'src/tools/cli/quick-main.ts' },
    format: 'esm',
    define: { BUNDLE: JSON.stringify(command) },
  });
  return {
    files: ['main.js', 'main.js.map', ...outputs, ...compiledOf(folder, command)],
    metafile: bundled.metafile,
  };
}

/** Keeps what V8 makes of the command, unless that was done with this very file and this Node.js. */
export async function keepCompiled(folder, files) {
  const command = files.find((name) => name.endsWith('.cjs'));
  const isKept = () =>
    KINDS.every((kind) => compiledOf(folder, command).some((name) => name.includes(`.${kind}.`)));
  if (isKept()) return;
  const scratch = mkdtempSync(join(tmpdir(), 'hearsay-build-'));
  try {
    await runCluster(join(folder, 'main.js'), scratch);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
  if (!isKept()) {
    console.warn('hearsay: no cluster could be tried here, so each start will compile the program');
  }
}

/** Starts a small cluster, has it do something, and ends it. */
function runCluster(main, scratch) {
  // The user's keys and tokens are not for this cluster, but the user's choice of ports is.
  const own = Object.entries(process.env).filter(
    ([name]) => !/^HEARSAY_(?!FIRST_PORT$)/.test(name),
  );
  const places = { XDG_DATA_HOME: scratch, LOCALAPPDATA: scratch };
  const child = spawn(process.execPath, [main, 'up', '1', '2', '1', '--data', scratch], {
    env: { ...Object.fromEntries(own), ...places, HEARSAY_COMPILED: 'keep' },
    stdio: ['pipe', 'ignore', 'ignore'],
    timeout: TRIAL_LIMIT_MS,
  });
  child.stdin.on('error', () => {});
  child.stdin.end('average movieId=1\nrate movieId=1 rating=4\naverage movieId=1\n');
  return new Promise((resolve) => {
    child.once('error', resolve);
    child.once('close', resolve);
  });
}
