#!/usr/bin/env node
/**
 * The `hearsay` executable. Runs the bundle of src/main.ts with the V8 code cache that the build
 * saved, because compiling is most of the start time. If the cache is missing or from another Node.js,
 * V8 compiles as usual.
 */

import { executionAsyncResource } from 'node:async_hooks';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';

/**
 * The bundle's file name, set by the build. It contains a digest, because V8 checks only the source's
 * length.
 */
declare const BUNDLE: string;

/** Each kind of process has its own cache, with only the code that it runs. */
const KINDS = new Map([
  ['replica', 'replica'],
  ['serve', 'replica'],
  ['frontend', 'frontend'],
]);
const kind = KINDS.get(process.argv[2] ?? '') ?? 'client';

const file = fileURLToPath(new URL(BUNDLE, import.meta.url));
const compiledFile = `${file}.${kind}.${process.version}`;

/** V8's flags change between versions, so these apply only to the version on which they were measured. */
const NODE_20_FLAGS = [
  // Optimizing SQLite's largest functions takes longer than the rest of a start. Defer that until there is load.
  '--wasm-tiering-budget=200000000',
  // V8 has more than four kinds of string. With the default of 4, encoders look up `charCodeAt` for every character.
  '--max-valid-polymorphic-map-count=10',
  // The same code makes the log's long-lived objects and the requests' short-lived ones, so V8 guesses lifetimes wrongly.
  '--no-allocation-site-pretenuring',
];

/** A request runs hundreds of small functions once each. By default they stay unoptimized for thousands of requests. */
const EAGER_OPTIMIZATION_FLAGS = [
  '--interrupt-budget=15000',
  '--ticks-before-optimization=1',
  '--bytecode-size-allowance-per-tick=1100',
];

/** Nearly every command needs these modules of Node.js, and the modules that they load. */
const COMMON_MODULES = [
  'child_process',
  'crypto',
  'fs/promises',
  'https',
  'worker_threads',
  'zlib',
];

/** Optimizing the code of the start would only prolong the start. */
const START_MS = 3000;

// The build sets `keep` to save the cache at exit, when all needed code is compiled. A test sets `expect`.
const { HEARSAY_COMPILED: cacheMode } = process.env;

function setFlags(flags: readonly string[]): void {
  if (process.version.startsWith('v20.')) for (const flag of flags) setFlagsFromString(flag);
}

const load = createRequire(import.meta.url);
// V8 rejects a cache that was saved under other flags. That includes the cache of Node's own modules.
for (const name of COMMON_MODULES) load(`node:${name}`);
setFlags(NODE_20_FLAGS);
if (cacheMode !== 'keep') setTimeout(setFlags, START_MS, EAGER_OPTIMIZATION_FLAGS).unref();

// If an idle process collects its last tick object, V8 forgets that object's hidden class. `nextTick` then stays slow, and
// each HTTP request calls it several times. So this keeps one tick object alive.
process.nextTick(() => Reflect.set(globalThis, Symbol('kept tick'), executionAsyncResource()));

function compiledBefore(): Buffer | undefined {
  try {
    return readFileSync(compiledFile);
  } catch {
    return undefined;
  }
}

const cachedData = compiledBefore();
// The build escapes all that is not ASCII (scripts/bundle-checks.mjs). Decoding UTF-8 would take 20 ms longer.
const script = new Script(readFileSync(file, 'latin1'), {
  filename: file,
  ...(cachedData === undefined ? {} : { cachedData }),
});

if (cacheMode === 'expect' && script.cachedDataRejected !== false) {
  throw new Error(`this Node.js rejects ${compiledFile}`);
}
if (cacheMode === 'keep') {
  process.once('exit', () => {
    const unfinished = `${compiledFile}.${process.pid}`;
    writeFileSync(unfinished, script.createCachedData());
    renameSync(unfinished, compiledFile);
  });
}

type ImportHere = (name: string) => Promise<unknown>;
type Command = (require: NodeJS.Require, place: string, importHere: ImportHere) => void;
const command = script.runInThisContext() as Command;
command(load, import.meta.url, (name) => import(name));
