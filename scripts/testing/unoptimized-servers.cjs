/**
 * Turns V8's optimizing compilers off in the servers that tests start. Such a server lives for seconds, and would spend
 * a third of its CPU time on code that it never runs. worker.mjs preloads this file through NODE_OPTIONS.
 */

const { setFlagsFromString } = require('node:v8');
const { Script } = require('node:vm');

/** V8's flags change between versions, so these apply only to the version on which they were measured. */
const NODE_20_FLAGS = ['--wasm-tier-up-filter=0', '--max-optimized-bytecode-size=1'];

const isServer = ['up', 'serve', 'replica', 'frontend'].includes(process.argv[2]);
// A cache that the build saves must have the product's own flags.
const savesCache = process.env.HEARSAY_COMPILED === 'keep';

if (isServer && !savesCache && process.version.startsWith('v20.')) {
  const { runInThisContext } = Script.prototype;
  // V8 rejects a code cache under other flags. So they change only once the command has loaded its cache.
  Script.prototype.runInThisContext = function (options) {
    Script.prototype.runInThisContext = runInThisContext;
    for (const flag of NODE_20_FLAGS) setFlagsFromString(flag);
    return this.runInThisContext(options);
  };
}
