/** Finds an ES module that uses a name of CommonJS. Node.js would load it, and fail only when the line runs. */

import { type OwnFiles, SCRIPT } from './own-files.js';

export const COMMONJS_NAMES = ['require', '__dirname', '__filename'];

const ES_MODULE = /^\s*(?:import\s*[\w{*'"]|export[\s{*])/m;

export async function usesCommonJsNames(files: OwnFiles): Promise<boolean> {
  for (const [path, text] of files) {
    if (!SCRIPT.test(path) || /\.c[jt]s$/.test(path)) continue;
    const names = COMMONJS_NAMES.filter((name) => mayLack(text, name));
    if (names.length === 0 || !(path.endsWith('.mjs') || ES_MODULE.test(text))) continue;
    // Only the compiler tells code from comments and strings.
    const { usesGlobals } = await import('./compile.js');
    if (await usesGlobals(path, text, names)) return true;
  }
  return false;
}

/** A module that declares the name, or tests for it with `typeof`, works without it. */
function mayLack(text: string, name: string): boolean {
  const use = name === 'require' ? String.raw`require(?:\(|\.\w)` : String.raw`${name}\b`;
  const provision = String.raw`\b(?:const|let|var|function|typeof)\s+${name}\b`;
  return new RegExp(String.raw`(?<![\w$.])${use}`).test(text) && !new RegExp(provision).test(text);
}
