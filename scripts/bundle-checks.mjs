/** Checks what the bundles assume. A bundle that would behave unlike its sources stops the build. */

import { existsSync, readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { transform } from 'esbuild';

/** esbuild begins each bundled module with a comment that has the module's path. */
const MODULE_START = /^(?=\/\/ \S.*\.[cm]?[jt]sx?$)/m;
const BEYOND_ASCII = /[\u0080-\uffff]/g;

/** These packages look for files beside their own, and work without them. */
const WORK_WITHOUT_FOLDER = [
  // msgpackr then decodes in JavaScript. It reads only the journal's metadata, which has no text of users.
  'msgpackr-extract',
  // Only pino's transports need these files, and hearsay uses no transport.
  ...['pino', 'thread-stream'],
];

const pathOf = (module) => module.slice('// '.length, module.indexOf('\n'));
const packageOf = (name) => /^(?:@[^/]+\/)?[^/]+/.exec(name)[0];

const escaped = (text) =>
  text.replace(BEYOND_ASCII, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Drops comments, and turns the raw text of templates into strings. */
async function withoutLayout(module) {
  const options = { minifyWhitespace: true, legalComments: 'none' };
  const { code } = await transform(module, {
    ...options,
    supported: { 'template-literal': false },
  });
  return code;
}

/**
 * Escapes the characters beyond ASCII that esbuild leaves in regular expressions and comments. An escape means something
 * else in a tagged template or after a backslash, so those fail.
 */
export async function inAscii(bundle) {
  const modules = bundle.split(MODULE_START).map(async (module) => {
    const ascii = escaped(module);
    if (ascii === module) return module;
    const [before, after] = await Promise.all([module, ascii].map(withoutLayout));
    if (escaped(before) === after && !/(?<!\\)(?:\\\\)*\\[\u0080-\uffff]/.test(before))
      return ascii;
    throw new Error(
      `${pathOf(module)} has a character beyond ASCII in a tagged template or after a backslash: move it into a plain string`,
    );
  });
  return (await Promise.all(modules)).join('');
}

/** Throws if a bundle needs a package, a thread's file or a folder that an installation lacks. */
export function expectComplete(root, { inputs, outputs }) {
  expectDeclaredPackages(root, inputs);
  for (const path of Object.keys(outputs).filter((each) => /\.c?js$/.test(each))) {
    const text = readFileSync(join(root, path), 'utf8');
    expectThreadFiles(join(root, path), text);
    expectNoOwnFolder(text);
  }
}

/** Skips the bundled packages. Their missing imports are optional, or esbuild would have failed. */
function expectDeclaredPackages(root, inputs) {
  const { dependencies, peerDependencies } = JSON.parse(readFileSync(join(root, 'package.json')));
  const declared = { ...dependencies, ...peerDependencies };
  for (const [path, { imports }] of Object.entries(inputs)) {
    if (path.includes('node_modules/')) continue;
    for (const { path: name, external } of imports) {
      if (!external || isBuiltin(name) || /^[#<.]/.test(name) || packageOf(name) in declared)
        continue;
      throw new Error(`${path} imports ${name}: bundle it, or add it to the dependencies`);
    }
  }
}

function expectThreadFiles(path, text) {
  for (const [, name] of text.matchAll(/new URL\("(\.\/[^"]+)", import/g)) {
    if (existsSync(join(dirname(path), name))) continue;
    throw new Error(`${path} starts ${name}: add its source to the entries in bundles.mjs`);
  }
}

/** A bundled package has lost its folder, unless program.mjs declares that folder. */
function expectNoOwnFolder(text) {
  for (const module of text.split(MODULE_START)) {
    if (!/\b__(?:dir|file)name\b/.test(module) || module.includes('placeOf(')) continue;
    const [, name] = /.*node_modules\/(.*)/.exec(pathOf(module)) ?? [];
    if (name === undefined || WORK_WITHOUT_FOLDER.includes(packageOf(name))) continue;
    throw new Error(`${name} looks for files beside its own: make its package external`);
  }
}
