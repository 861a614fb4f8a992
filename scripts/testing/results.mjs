/** Stores the latest result of each test file, so that a later run can repeat the failures or skip the successes. */

import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { ROOT } from './levels.mjs';

const FOLDER = join(ROOT, 'dist/test-results');
/** The search takes hours, so all clones share its results. */
const SEARCH_FOLDER =
  process.env.SEARCH_RESULTS ||
  join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'hearsay-search');

const GENERATED = /(^|\/)(\.git|\.launch-.*|node_modules|dist|dist-.*|.*\.log|times\.txt)$|^data$/;
const CODE_AND_DATA =
  /^(src|lab|db|test|scripts|bench|examples)(\/|$)|^(package|tsconfig|\.mocharc).*\.json$/;
const MANUAL = /\.md$/;

/** Returns a digest of the chosen files, Node's version and the seed. It is the same in every clone. */
function digestOf(isInput) {
  const { version, platform, arch, env } = process;
  const hash = createHash('sha1').update(`${version} ${platform} ${arch} ${env.PROPERTY_SEED}`);
  const add = (folder) => {
    const entries = readdirSync(join(ROOT, folder), { withFileTypes: true });
    for (const entry of entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = folder + entry.name;
      if (GENERATED.test(path) || !isInput(path)) continue;
      if (entry.isDirectory()) add(`${path}/`);
      else if (entry.isFile()) hash.update(`${path}\0`).update(readFileSync(join(ROOT, path)));
    }
  };
  add('');
  return hash.digest('hex');
}

function read(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    // The test has not run, or an interruption has cut the file short.
    return null;
  }
}

function write(file, result) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(result));
}

const fileOf = (folder, id) => join(folder, `${encodeURIComponent(id)}.json`);

/** Returns a test's latest result in this clone, with any sources, or null. */
export const latestResult = (id) => read(fileOf(FOLDER, id));

/** The results of these tests with the present sources. */
export class StoredResults {
  #inputs = digestOf(() => true);
  #searchIds;
  #searchFolder;

  constructor(tests) {
    this.#searchIds = new Set(tests.filter(({ level }) => level === 'search').map(({ id }) => id));
    if (this.#searchIds.size === 0) return;
    const digest = digestOf((path) => CODE_AND_DATA.test(path) && !MANUAL.test(path));
    this.#searchFolder = join(SEARCH_FOLDER, digest);
  }

  get(id) {
    if (this.#searchIds.has(id)) return read(fileOf(this.#searchFolder, id));
    const result = latestResult(id);
    return result?.inputs === this.#inputs ? result : null;
  }

  add(result) {
    write(fileOf(FOLDER, result.id), { ...result, inputs: this.#inputs });
    if (this.#searchIds.has(result.id)) write(fileOf(this.#searchFolder, result.id), result);
  }
}
