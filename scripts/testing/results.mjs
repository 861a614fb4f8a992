/** Stores the latest result of each test file, so that a later run can repeat the failures or skip the successes. */

import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './levels.mjs';

const FOLDER = join(ROOT, 'dist/test-results');
const GENERATED = /^(\.git|\.launch-.*|node_modules|dist|.*\.log|times\.txt)$/;

const fileOf = (id) => join(FOLDER, `${encodeURIComponent(id)}.json`);

/** Returns a digest of all that can change a result: the checkout's files, Node's version and the seed. */
export function digestOfInputs() {
  const hash = createHash('sha1').update(`${process.version} ${process.env.PROPERTY_SEED}`);
  const add = (folder) => {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      if (GENERATED.test(entry.name) || path === join(ROOT, 'data')) continue;
      if (entry.isDirectory()) add(path);
      else if (entry.isFile()) hash.update(`${path}\0`).update(readFileSync(path));
    }
  };
  add(ROOT);
  return hash.digest('hex');
}

export function storeResult(result) {
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(fileOf(result.id), JSON.stringify(result));
}

export function storedResult(id) {
  if (!existsSync(fileOf(id))) return null;
  try {
    return JSON.parse(readFileSync(fileOf(id), 'utf8'));
  } catch {
    // An interruption has cut the file short.
    return null;
  }
}
