/**
 * Finds the rounding functions of `Math` in a service's files and packages. No wrapper could see the operator `**`, so
 * this reads the code. It cannot tell whether an update reaches that code.
 */

import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type * as Esbuild from 'esbuild';
import { GLOBALS } from './globals.js';

/** For each function, such as `Math.exp`: one file that uses it. */
export type MathUses = ReadonlyMap<string, string>;

/** hearsay and zod, by name or by path. They store no rounded result. */
const PROVIDED = /^(?:hearsay|zod)(?:\/|$)|\/(?:dist\/src\/library|node_modules\/zod)\//;
/** Replaces the global `Math`, which tells it from the same word in a string. */
const MATH = '__hearsayMath';
const MEMBER = new RegExp(String.raw`(?:\{([^{}]*)\} = )?${MATH}(?:\.(\w+))?`, 'g');
/** Squares, and whole powers of 2 and 10 as in `2 ** 32`, are exact. */
const EXACT_POWER = new RegExp(
  String.raw`${MATH}\.pow\((?:(?:[^(),]|\([^()]*\))*, 2|2, \d+|10, 1?\d)\)`,
  'g',
);

/** Resolves with null if the code cannot be read. */
export async function mathUsesIn(files: readonly string[]): Promise<MathUses | null> {
  const code = files.length === 0 ? null : await bundle(files).catch(() => null);
  if (code === null) return null;
  const uses = new Map<string, string>();
  // A comment with its path precedes each file. The text before the first one has esbuild's helpers.
  for (const text of code.flatMap((each) => each.split(/^\/\/ /m).slice(1))) {
    const file = text.slice(0, text.indexOf('\n'));
    const inexact = text
      .replaceAll('__pow(', `${MATH}.pow(`)
      .replace(EXACT_POWER, (power) => power.slice(MATH.length));
    for (const [, destructured, member = destructured] of inexact.matchAll(MEMBER)) {
      // Code that passes `Math` on may use any function.
      const paths = member?.split(/\W+/).map((name) => `Math.${name}`) ?? GLOBALS.rounded;
      for (const path of paths) if (GLOBALS.rounded.includes(path)) uses.set(path, file);
    }
  }
  return uses;
}

async function bundle(files: readonly string[]): Promise<string[]> {
  // The bundler of an application must not follow this import.
  const { build } = createRequire(import.meta.url)('esbuild') as typeof Esbuild;
  const setup = (plugin: Esbuild.PluginBuild): void =>
    plugin.onResolve({ filter: /hearsay|zod|library|^file:|\.node$/ }, ({ path }) => {
      if (PROVIDED.test(path) || path.endsWith('.node')) return { external: true };
      return path.startsWith('file:') ? { path: fileURLToPath(path) } : undefined;
    });
  const { outputFiles } = await build({
    entryPoints: [...files],
    ...{ bundle: true, write: false, outdir: 'unwritten', format: 'esm', platform: 'node' },
    ...{ legalComments: 'none', logLevel: 'silent' },
    define: { Math: MATH, 'globalThis.Math': MATH },
    supported: { 'exponent-operator': false },
    plugins: [{ name: 'service', setup }],
  });
  return outputFiles.map(({ text }) => text);
}
