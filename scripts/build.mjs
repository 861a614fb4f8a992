/**
 * Builds dist/: `build.mjs [--product] [--types] [--modules]`, by default all three. No part checks types, which is the
 * job of `npm run lint`. `--temporary` omits the source maps, which a package does not contain.
 *
 * On success, each part's file dist/.built* has the build's start time. prepare.mjs compares the sources with that time.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { bundleProduct, copySqlite, isBundled } from './bundles.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const MODULE_FOLDERS = ['src', 'lab', 'test', 'bench', 'db', 'examples'];
/** These pages have their own bundlers. */
const PAGES = /^(src\/tools\/page\/view|lab\/playground\/view|examples\/task-app)\//;

/** Lists the paths below `folder`, relative to `base` and with forward slashes. */
function pathsIn(base, folder) {
  if (!existsSync(join(base, folder))) return [];
  return readdirSync(join(base, folder), { recursive: true })
    .map((path) => `${folder}/${path.replaceAll('\\', '/')}`)
    .filter((path) => !path.includes('/node_modules/'));
}

/** Removes the outputs with this ending whose source is gone. */
function removeOrphans(ending) {
  const dist = join(root, 'dist');
  for (const path of MODULE_FOLDERS.flatMap((folder) => pathsIn(dist, folder))) {
    if (!ending.test(path) || isBundled(path)) continue;
    if (!existsSync(join(root, path.replace(ending, '.ts')))) rmSync(join(dist, path));
  }
}

/** Compiles each TypeScript file of these folders to one module. */
function stripTypes(folders) {
  return build({
    entryPoints: folders
      .flatMap((folder) => pathsIn(root, folder))
      .filter((path) => /(?<!\.d)\.ts$/.test(path) && !PAGES.test(path)),
    outbase: '.',
    outdir: 'dist',
    absWorkingDir: root,
    platform: 'node',
    target: 'node26',
    sourcemap: true,
    sourcesContent: false,
    logLevel: 'error',
  });
}

async function declareTypes() {
  removeOrphans(/\.d\.ts$/);
  // Each further thread would infer the same types again.
  const words = [
    'node_modules/typescript/bin/tsc',
    '-p',
    'tsconfig.types.json',
    '--singleThreaded',
  ];
  const tsc = spawn(process.execPath, words, {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  const [status] = await once(tsc, 'close');
  if (status !== 0) throw new Error('TypeScript could not write the type declarations');
}

const PARTS = {
  types: declareTypes,
  async modules() {
    removeOrphans(/\.js(\.map)?$/);
    await stripTypes(MODULE_FOLDERS);
  },
  async product() {
    // The quick start runs the examples right after a launch.
    if (!chosen.includes('modules')) await stripTypes(['examples']);
    await bundleProduct({ isTemporary: process.argv.includes('--temporary') });
  },
};

// esbuild and TypeScript are Go programs, and live too briefly to need frequent garbage collections.
process.env.GOGC ??= '400';

const began = new Date();
const named = Object.keys(PARTS).filter((part) => process.argv.includes(`--${part}`));
const chosen = named.length > 0 ? named : Object.keys(PARTS);
if (existsSync(join(root, 'src/engine'))) copySqlite();
await Promise.all(chosen.map((part) => PARTS[part]())).catch((error) => {
  // esbuild has already printed its errors.
  if (error.errors === undefined) console.error(error);
  process.exit(1);
});
for (const part of chosen) {
  const stamp = join(root, part === 'product' ? 'dist/.built' : `dist/.built-${part}`);
  writeFileSync(stamp, '');
  utimesSync(stamp, began, began);
}
