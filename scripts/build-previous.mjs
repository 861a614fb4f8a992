/** Builds a release from Git's history, with its own locked packages. The default is the previous release. */

import { execFileSync, execSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

function fail(message) {
  console.error(message);
  process.exit(1);
}

const root = fileURLToPath(new URL('..', import.meta.url));
const previous = readFileSync(
  join(root, 'test/compat/releases/previous-commit.txt'),
  'utf8',
).trim();
const [folder, commit = previous] = process.argv.slice(2);
if (folder === undefined || existsSync(folder))
  fail('usage: build-previous.mjs NEW_FOLDER [COMMIT]');

const sources = spawnSync('git', ['archive', commit], { cwd: root, maxBuffer: 2 ** 30 });
if (sources.status !== 0) fail(`this checkout lacks commit ${commit}: run "git fetch --unshallow"`);
mkdirSync(folder, { recursive: true });
execFileSync('tar', ['-xf', '-'], { cwd: folder, input: sources.stdout });
// A launch installs only the product, and the tests also load the release's optional peers.
execSync('npm ci --ignore-scripts --include=dev --no-audit --no-fund', {
  cwd: folder,
  stdio: 'inherit',
});
execFileSync(process.execPath, ['scripts/launch.mjs', '--version'], {
  cwd: folder,
  stdio: 'inherit',
});
