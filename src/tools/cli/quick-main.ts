#!/usr/bin/env node
/** The `hearsay` executable. Runs the bundle of src/main.ts with its code cache. */

import { executionAsyncResource } from 'node:async_hooks';
import { createRequire } from 'node:module';
import { performance } from 'node:perf_hooks';
import { fileURLToPath } from 'node:url';
import { CachedBundle } from './code-cache.js';

/**
 * The bundle's file name, set by the build. It contains a digest, because V8 checks only the source's
 * length.
 */
declare const BUNDLE: string;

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

const load = createRequire(import.meta.url);
// `usePortablePowers` changes a flag, and V8 then rejects the cache of Node's own modules.
for (const name of COMMON_MODULES) load(`node:${name}`);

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
process.once('exit', (code) => {
  const hasRun = code === 0 && (!bundle.isServer || performance.now() > SERVER_RUN_MS);
  if (hasRun || cacheMode === 'keep') bundle.saveAtExit();
});

type ImportHere = (name: string) => Promise<unknown>;
type Command = (require: NodeJS.Require, place: string, importHere: ImportHere) => void;
const command = bundle.script.runInThisContext() as Command;
command(load, import.meta.url, (name) => import(name));
