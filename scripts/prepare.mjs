/**
 * Installs missing packages and rebuilds an outdated build. How much depends on the caller:
 *
 * - launch.mjs needs only the product: its dependencies, the bundler, and the bundles.
 * - npm's `prepare` (pack, link, install from Git or a folder) needs type declarations too, so it builds everything.
 * - npm's `prebuild` adds the development tools that a launch left out.
 *
 * Concurrent runs take turns; .launch-lock holds the process id of the active one. All output goes to stderr and
 * nothing reads stdin, because stdout and stdin belong to the command that follows.
 */

import { spawn, spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const isWindows = process.platform === 'win32';
/** Set by launch.sh under nohup: the terminal may close during the installation. */
const ignoresHangup = process.env.HEARSAY_HANGUP === 'ignored';
const LOCK_POLL_MS = 200;
/** The interval of the progress dots. */
const DOT_MS = 1800;
/** The development dependencies without which the product cannot be bundled. */
const BUNDLING_PACKAGES = ['preact', '@sqlite.org/sqlite-wasm'];
const SOURCE_FILE = /\.(tsx?|mjs|css|html)$/;

const root = fileURLToPath(new URL('..', import.meta.url));
const lock = join(root, '.launch-lock');
const say = (message) => process.stderr.write(`hearsay: ${message}\n`);

class PrepareError extends Error {}

/** When `path` in the project was last written, in ms; 0 when it does not exist. */
function writtenMs(path) {
  return statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

function needsInstall() {
  // npm writes this file at the end of an installation.
  return writtenMs('package-lock.json') > writtenMs('node_modules/.package-lock.json');
}

const hasTools = () => existsSync(join(root, 'node_modules/typescript'));

/** Whether only the product's packages are installed, as a launch leaves them. */
const lacksTools = () => existsSync(join(root, 'node_modules/.package-lock.json')) && !hasTools();

/** Whether node_modules is on another file system, such as the volume of a container. */
function isModulesMounted() {
  const modules = statSync(join(root, 'node_modules'), { throwIfNoEntry: false });
  return modules !== undefined && modules.dev !== statSync(root).dev;
}

/** Whether a source is newer than `stamp`, a file that build.mjs writes. */
function needsBuild(stamp) {
  const builtMs = writtenMs(stamp);
  const isNewer = (path) => writtenMs(path) > builtMs;
  if (writtenMs('dist/src/program/main.js') === 0) return true;
  if (['package-lock.json', 'tsconfig.json'].some(isNewer)) return true;
  // The time of a folder changes when a file in it is removed.
  return ['src', 'lab', 'db', 'scripts']
    .filter((folder) => existsSync(join(root, folder)))
    .some(
      (folder) =>
        isNewer(folder) ||
        readdirSync(join(root, folder), { recursive: true, withFileTypes: true }).some(
          (entry) =>
            (entry.isDirectory() || SOURCE_FILE.test(entry.name)) &&
            statSync(join(entry.parentPath, entry.name)).mtimeMs > builtMs,
        ),
    );
}

/** Inherited npm settings that choose what to install. They are meant for another package. */
const FOREIGN_SETTINGS =
  /^npm_config_(global|location|workspaces?|dry.run|omit|only|production|os|cpu|libc|package.lock.only|loglevel|silent|script.shell)$/i;

/** Options of Node that load code or wait for a debugger: paths among them are relative to the user's folder. */
const PRELOADS =
  /(^|\s)(--inspect\S*|(-r|--require|--import|--loader|--experimental-loader)[\s=]("[^"]*"|\S+))/g;

function environment() {
  const own = Object.entries(process.env).filter(([name]) => !FOREIGN_SETTINGS.test(name));
  return {
    // Without a network, npm then fails in seconds instead of a minute.
    npm_config_fetch_retry_mintimeout: '1000',
    npm_config_fetch_retry_maxtimeout: '5000',
    ...Object.fromEntries(own),
    NODE_OPTIONS: (process.env.NODE_OPTIONS ?? '').replace(PRELOADS, ''),
  };
}

/** Runs `program` in the project; `shell` for what is a .cmd file on Windows. */
async function run(program, words, { cwd = root, shell = false, hint = '' } = {}) {
  let dots = 0;
  const ticking = setInterval(() => {
    dots++;
    process.stderr.write('.');
  }, DOT_MS);
  const { error, status, signal } = await new Promise((resolve) => {
    const child = spawn(program, words, {
      cwd,
      env: environment(),
      shell,
      detached: ignoresHangup,
      stdio: ['ignore', 2, 2],
    });
    child.once('error', (error) => resolve({ error }));
    child.once('close', (status, signal) => resolve({ status, signal }));
  });
  clearInterval(ticking);
  if (dots > 0) process.stderr.write('\n');
  if (status === 0) return;
  const what = `\`${[program === process.execPath ? 'node' : program, ...words].join(' ')}\``;
  throw new PrepareError(`${what} failed (${error?.message ?? signal ?? status})${hint}`);
}

/** Whether the process that wrote `owner` into the lock still runs; an empty file is being written. */
function isAlive(owner) {
  if (owner === '') return true;
  try {
    process.kill(Number(owner), 0);
    return true;
  } catch (error) {
    return error.code === 'EPERM';
  }
}

function readOwner(path) {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Creates the lock file; false when it exists. */
function tryLock(path) {
  try {
    writeFileSync(path, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (error.code === 'EEXIST') return false;
    throw new PrepareError(
      `packages are to be installed or built in ${root}, and nothing can be written there ` +
        `(${error.code}): start it once as somebody who may, or copy the folder`,
    );
  }
}

/** Removes a lock whose owner has died. A second lock lets only one at a time judge the first. */
function removeDeadLock() {
  const judging = `${lock}.judge`;
  if (!tryLock(judging)) return;
  try {
    const owner = readOwner(lock);
    if (owner !== undefined && !isAlive(owner)) rmSync(lock);
  } finally {
    rmSync(judging);
  }
}

async function withLock(work) {
  for (let attempt = 0; !tryLock(lock); attempt++) {
    const owner = readOwner(lock);
    if (owner !== undefined && !isAlive(owner)) removeDeadLock();
    if (attempt === 10) {
      say(`waiting for another start of hearsay to install or build (process ${owner}; if there`);
      say(`is none, remove ${lock}*)`);
    }
    await new Promise((resolve) => setTimeout(resolve, LOCK_POLL_MS));
  }
  try {
    await work();
  } finally {
    rmSync(lock, { force: true });
  }
}

/** Runs `npm ci` or `npm install` in `cwd`. */
async function npm(command, cwd) {
  // npm takes long to start, so only Windows, whose shell hides the reason, is asked beforehand.
  const isMissing = isWindows
    ? spawnSync('npm --version', { shell: true, stdio: 'ignore' }).status !== 0
    : !(process.env.PATH ?? '').split(':').some((folder) => existsSync(join(folder, 'npm')));
  if (isMissing) {
    throw new PrepareError(
      'npm is needed to install packages, and was not found; it comes with Node.js, or as the package npm',
    );
  }
  say(`installing packages (npm ${command})`);
  // Building needs development dependencies, whatever NODE_ENV says. No package needs its install script.
  const what = ['--include=dev', '--include=optional', '--ignore-scripts', '--no-save'];
  await run('npm', [command, ...what, '--no-audit', '--no-fund', '--loglevel=error'], {
    cwd,
    shell: isWindows,
    hint: ': the reason is above. The first start needs the npm registry; later ones need no network',
  });
}

/**
 * Installs the product's packages at their locked versions. npm omits either all development dependencies or
 * none, so it runs in a scratch folder with a shorter package.json.
 */
async function installProduct() {
  const scratch = join(root, '.launch-install');
  const remove = (path) => rmSync(path, { recursive: true, force: true });
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const devDependencies = Object.fromEntries(
    BUNDLING_PACKAGES.map((name) => [name, manifest.devDependencies[name]]),
  );
  remove(scratch);
  mkdirSync(scratch);
  try {
    // npm would install a locked peer dependency, although it is optional.
    const shorter = { ...manifest, devDependencies, peerDependencies: {} };
    writeFileSync(join(scratch, 'package.json'), JSON.stringify(shorter));
    for (const name of ['package-lock.json', '.npmrc']) {
      if (existsSync(join(root, name))) copyFileSync(join(root, name), join(scratch, name));
    }
    await npm('ci', scratch);
    remove(join(root, 'node_modules'));
    renameSync(join(scratch, 'node_modules'), join(root, 'node_modules'));
  } finally {
    remove(scratch);
  }
}

async function build(...flags) {
  say('building');
  await run(process.execPath, ['scripts/build.mjs', ...flags]);
  if (!existsSync(join(root, 'dist/src/program/main.js'))) {
    throw new PrepareError('the build has made no dist/src/program/main.js');
  }
}

/** An unpacked package is already built, but npm runs its scripts again when a project links to it. */
const isCheckout = existsSync(join(root, 'src'));

/** Whether npm is installing this project's dependencies, rather than this project as a dependency. */
function isOwnInstall() {
  const { npm_lifecycle_event: event, npm_command: command = '' } = process.env;
  const { npm_config_global: isGlobal, npm_config_local_prefix: project } = process.env;
  if (event !== 'prepare' || !/^(ci|install)/.test(command) || isGlobal === 'true') return false;
  return project !== undefined && realpathSync(project) === realpathSync(root);
}

/** Returns the steps that the caller of this script needs, in order. */
function stepsForCaller() {
  if (!isCheckout) return [];
  const installAll = () => npm('ci', root);
  if (basename(process.argv[1]) === 'launch.mjs') {
    return [
      // A contributor keeps the tools that are already installed. A mounted node_modules cannot be replaced.
      {
        isNeeded: needsInstall,
        run: () => (hasTools() || isModulesMounted() ? installAll() : installProduct()),
      },
      { isNeeded: () => needsBuild('dist/.built'), run: () => build('--product') },
    ];
  }
  if (isOwnInstall()) return [];
  // Unlike `npm ci`, `npm install` leaves the packages of a running cluster in place.
  const addTools = { isNeeded: lacksTools, run: () => npm('install', root) };
  if (process.env.npm_lifecycle_event === 'prebuild') return [addTools];
  return [
    { isNeeded: needsInstall, run: installAll },
    addTools,
    { isNeeded: () => needsBuild('dist/.built-all'), run: build },
  ];
}

if (ignoresHangup) process.on('SIGHUP', () => {});

try {
  const steps = stepsForCaller();
  if (steps.some((step) => step.isNeeded())) {
    await withLock(async () => {
      for (const step of steps) if (step.isNeeded()) await step.run();
    });
  }
} catch (error) {
  if (!(error instanceof PrepareError)) throw error;
  say(error.message);
  process.exitCode = 1;
}
