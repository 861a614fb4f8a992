#!/usr/bin/env node
/** The `hearsay` executable. It prepares the process, and then loads main.ts. An older Node.js must be able to run this file. */

import { executionAsyncResource } from 'node:async_hooks';
import { readFileSync } from 'node:fs';
import nodeModule from 'node:module';
import { fileURLToPath } from 'node:url';

/** The build puts this file into dist/src/program. */
const inPackage = (path: string): string =>
  fileURLToPath(new URL(`../../../${path}`, import.meta.url));

/** Rejects an old Node.js, for which npm only prints a warning. */
function expectNode(): void {
  const { engines } = JSON.parse(readFileSync(inPackage('package.json'), 'utf8')) as {
    engines: { node: string };
  };
  const needed = Number.parseInt(engines.node.replace('>=', ''), 10);
  if (Number.parseInt(process.versions.node, 10) >= needed) return;
  process.stderr.write(
    `error: Node.js ${needed} or newer is needed, this is ${process.versions.node} (${process.execPath}); ` +
      'get it from https://nodejs.org\n',
  );
  process.exit(4);
}

// Bun reports the version of Node.js that it imitates, and runs only the clients' commands.
if (!('bun' in process.versions)) {
  expectNode();
  // The default folder is below /tmp, where other users may write.
  nodeModule.enableCompileCache(inPackage('dist/cache'));
}

// If an idle process collects its last tick object, V8 forgets that object's hidden class. `nextTick` then stays slow, and
// each HTTP request calls it several times. So this keeps one tick object alive.
process.nextTick(() => Reflect.set(globalThis, Symbol('kept tick'), executionAsyncResource()));

// The error of a typed statement arises more than ten frames below the service's own line.
Error.stackTraceLimit = Math.max(Error.stackTraceLimit, 24);

await import('./main.js');
