#!/usr/bin/env node
/** The `hearsay` executable. Tunes V8, and runs the bundle of src/main.ts with its code cache. */

import { executionAsyncResource } from 'node:async_hooks';
import { createRequire } from 'node:module';
import { performance } from 'node:perf_hooks';
import { fileURLToPath } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { CachedBundle } from './code-cache.js';
import { afterWarmUp } from './warm-up.js';

/**
 * The bundle's file name, set by the build. It contains a digest, because V8 checks only the source's
 * length.
 */
declare const BUNDLE: string;

/** V8's flags change between versions, so these apply only to the version on which they were measured. */
const NODE_20_FLAGS = [
  // Optimizing SQLite's largest functions takes longer than the rest of a start. Defer that until there is load.
  '--wasm-tiering-budget=200000000',
  // V8 has more than four kinds of string. With the default of 4, encoders look up `charCodeAt` for every character.
  '--max-valid-polymorphic-map-count=10',
  // The same code makes the log's long-lived objects and the requests' short-lived ones, so V8 guesses lifetimes wrongly.
  '--no-allocation-site-pretenuring',
  // Until the warm-up is over, only the hottest code is optimized. A function's budget is renewed only when it is used up.
  '--interrupt-budget=15000',
  '--ticks-before-optimization=50',
  '--max-bytecode-size-for-early-opt=0',
];

/** A request runs hundreds of small functions once each. By default they stay unoptimized for thousands of requests. */
const EAGER_OPTIMIZATION_FLAGS = [
  '--ticks-before-optimization=1',
  '--bytecode-size-allowance-per-tick=1100',
  '--max-bytecode-size-for-early-opt=81',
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

/** A server that ends sooner has probably printed its help, and has run none of its code. */
const SERVER_RUN_MS = 3000;

// The build sets `keep` to save the cache at exit, when all needed code is compiled. A test sets `expect`.
const { HEARSAY_COMPILED: cacheMode } = process.env;

function setFlags(flags: readonly string[]): void {
  if (process.version.startsWith('v20.')) for (const flag of flags) setFlagsFromString(flag);
}

const load = createRequire(import.meta.url);
// V8 rejects a cache that was saved under other flags. That includes the cache of Node's own modules.
for (const name of COMMON_MODULES) load(`node:${name}`);
setFlags(NODE_20_FLAGS);

// If an idle process collects its last tick object, V8 forgets that object's hidden class. `nextTick` then stays slow, and
// each HTTP request calls it several times. So this keeps one tick object alive.
process.nextTick(() => Reflect.set(globalThis, Symbol('kept tick'), executionAsyncResource()));

// The error of a typed statement arises more than ten frames below the service's own line.
Error.stackTraceLimit = Math.max(Error.stackTraceLimit, 24);

const bundle = new CachedBundle(
  fileURLToPath(new URL(BUNDLE, import.meta.url)),
  process.argv[2] ?? '',
);
if (cacheMode === 'expect' && bundle.script.cachedDataRejected !== false)
  throw new Error(`this Node.js has no code cache for ${BUNDLE}`);
const optimize = (): void => {
  bundle.save();
  setFlags(EAGER_OPTIMIZATION_FLAGS);
};
if (cacheMode !== 'keep') afterWarmUp(bundle.isServer, optimize);
process.once('exit', (code) => {
  const hasRun = code === 0 && (!bundle.isServer || performance.now() > SERVER_RUN_MS);
  if (hasRun || cacheMode === 'keep') bundle.saveAtExit();
});

type ImportHere = (name: string) => Promise<unknown>;
type Command = (require: NodeJS.Require, place: string, importHere: ImportHere) => void;
const command = bundle.script.runInThisContext() as Command;
command(load, import.meta.url, (name) => import(name));
