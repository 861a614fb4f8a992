/**
 * Installs missing packages and rebuilds an outdated build. How much depends on the caller:
 *
 * - launch.mjs needs only the product: its dependencies, the bundler, and the bundles.
 * - npm's `prepare` (pack, link, install from Git or a folder) adds TypeScript and the type declarations.
 * - npm's `prebuild` adds the development tools that a launch left out.
 * - Tests and lint need those tools and the whole build.
 *
 * Concurrent runs take turns; .launch-lock holds the process id of the active one. Nothing uses stdout or
 * stdin, because both belong to the command that follows.
 */

import { spawn, spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { WriteStream } from 'node:tty';
import { fileURLToPath } from 'node:url';

const isWindows = process.platform === 'win32';
/** Set by launch.sh under nohup: the terminal may close during the installation. */
const ignoresHangup = process.env.HEARSAY_HANGUP === 'ignored';
const LOCK_POLL_MS = 200;
/** The interval of the progress dots. */
const DOT_MS = 1800;
/** The development dependencies without which the product cannot be bundled. */
const BUNDLING_PACKAGES = ['msgpackr', 'pg-connection-string', 'pgpass', 'preact', 'sql.js', 'ws'];
/** The packages that the type declarations need. A project that links to this folder also loads the peers from here. */
const TYPING_PACKAGES = [
  'typescript',
  '@types/node',
  '@types/react',
  '@types/sql.js',
  'kysely',
  'react',
];
const SOURCE_FILE = /\.(tsx?|mjs|css|html)$/;
/** The parts that build.mjs makes, with the folders that each depends on. */
const PARTS = {
  product: { title: 'the product', stamp: 'dist/.built', folders: ['src', 'lab', 'db', 'scripts'] },
  types: {
    title: 'the type declarations',
    stamp: 'dist/.built-types',
    folders: ['src', 'scripts'],
  },
  modules: {
    title: 'the tests',
    stamp: 'dist/.built-modules',
    folders: ['src', 'lab', 'db', 'scripts', 'test', 'bench', 'examples'],
  },
};

const root = fileURLToPath(new URL('..', import.meta.url));
const lock = join(root, '.launch-lock');
const progress = openProgress();
const say = (message) => progress.write(`hearsay: ${message}\n`);

/** Returns the stream for progress. `npm link` and `npm install` hide a script's output, so that is the terminal then. */
function openProgress() {
  const { npm_lifecycle_event: event, npm_config_loglevel: level } = process.env;
  if (event !== 'prepare' || level === 'silent' || process.stderr.isTTY) return process.stderr;
  try {
    return new WriteStream(openSync(isWindows ? '\\\\.\\CONOUT$' : '/dev/tty', 'r+'));
  } catch {
    return process.stderr;
  }
}

class PrepareError extends Error {}

/** When `path` in the project was last written, in ms; 0 when it does not exist. */
function writtenMs(path) {
  return statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

function needsInstall() {
  // npm writes this file at the end of an installation.
  return writtenMs('package-lock.json') > writtenMs('node_modules/.package-lock.json');
}

const isInstalled = (name) => existsSync(join(root, 'node_modules', name));

/** Whether an installation left this package out, as a launch does. */
const isLeftOut = (name) => isInstalled('.package-lock.json') && !isInstalled(name);

/** Whether node_modules is on another file system, such as the volume of a container. */
function isModulesMounted() {
  const modules = statSync(join(root, 'node_modules'), { throwIfNoEntry: false });
  return modules !== undefined && modules.dev !== statSync(root).dev;
}

/** Whether a source is newer than the last build of this part. */
function needsBuild(part) {
  const builtMs = writtenMs(PARTS[part].stamp);
  const isNewer = (path) => writtenMs(path) > builtMs;
  if (writtenMs('dist/src/program/main.js') === 0) return true;
  if (['package-lock.json', 'tsconfig.json', 'tsconfig.types.json'].some(isNewer)) return true;
  // The time of a folder changes when a file in it is removed.
  return PARTS[part].folders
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
    progress.write('.');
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
  if (dots > 0) progress.write('\n');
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

const remove = (path) => rmSync(path, { recursive: true, force: true });

function installProduct() {
  return installSome(BUNDLING_PACKAGES, {}, (from, to) => {
    remove(to);
    renameSync(from, to);
  });
}

const installTyping = () => installSome(TYPING_PACKAGES, { dependencies: {} }, moveMissing);

/** Moves the packages that `to` lacks. The others stay in place, because a running cluster may use them. */
function moveMissing(from, to) {
  for (const name of readdirSync(from)) {
    if (!existsSync(join(to, name))) renameSync(join(from, name), join(to, name));
    else if (/^(@|\.bin$)/.test(name)) moveMissing(join(from, name), join(to, name));
  }
}

/**
 * Installs the named development dependencies at their locked versions. npm omits either all of them or none, so it
 * runs in a scratch folder with a shorter package.json. `move` brings the result into the project.
 */
async function installSome(names, manifestChanges, move) {
  const scratch = join(root, '.launch-install');
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const devDependencies = Object.fromEntries(
    names.map((name) => [name, manifest.devDependencies[name]]),
  );
  remove(scratch);
  mkdirSync(scratch);
  try {
    // npm would install a locked peer dependency, although it is optional.
    const shorter = { ...manifest, devDependencies, peerDependencies: {}, ...manifestChanges };
    writeFileSync(join(scratch, 'package.json'), JSON.stringify(shorter));
    for (const name of ['package-lock.json', '.npmrc']) {
      if (existsSync(join(root, name))) copyFileSync(join(root, name), join(scratch, name));
    }
    await npm('ci', scratch);
    move(join(scratch, 'node_modules'), join(root, 'node_modules'));
  } finally {
    remove(scratch);
  }
}

/** npm clones a Git dependency into its cache, and keeps only the files of the package. */
const isTemporaryClone = /[\\/]_cacache[\\/]tmp[\\/]/.test(root);

async function build(parts) {
  say(`building ${parts.map((part) => PARTS[part].title).join(', ')}`);
  const flags = [...parts, ...(isTemporaryClone ? ['temporary'] : [])].map((name) => `--${name}`);
  await run(process.execPath, ['scripts/build.mjs', ...flags]);
  if (!existsSync(join(root, 'dist/src/program/main.js'))) {
    throw new PrepareError('the build has made no dist/src/program/main.js');
  }
  // Otherwise npm reads all these packages again, and then deletes them far more slowly.
  if (isTemporaryClone) remove(join(root, 'node_modules'));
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
  const install = {
    isNeeded: needsInstall,
    // A contributor or a linked project keeps its packages. A mounted node_modules cannot be replaced.
    run: () =>
      isInstalled('typescript') || isModulesMounted() ? npm('ci', root) : installProduct(),
  };
  const renew = (...parts) => ({
    isNeeded: () => parts.some(needsBuild),
    run: () => build(parts.filter(needsBuild)),
  });
  if (basename(process.argv[1]) === 'launch.mjs') return [install, renew('product')];
  if (isOwnInstall()) return [];
  // Unlike `npm ci`, `npm install` leaves the packages of a running cluster in place.
  const addTools = { isNeeded: () => !isInstalled('mocha'), run: () => npm('install', root) };
  switch (process.env.npm_lifecycle_event) {
    case 'prebuild':
      return [addTools];
    case 'prepare': {
      const addTyping = { isNeeded: () => TYPING_PACKAGES.some(isLeftOut), run: installTyping };
      // `npm ci --omit=dev` leaves out even the packages that a launch installs.
      const addBundling = { ...addTools, isNeeded: () => BUNDLING_PACKAGES.some(isLeftOut) };
      return [install, addBundling, addTyping, renew('product', 'types')];
    }
    default:
      return [addTools, renew('product', 'types', 'modules')];
  }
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
  console.error(`hearsay: ${error.message}`);
  process.exitCode = 1;
}
