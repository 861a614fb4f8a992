/**
 * Postpones V8's optimizing compiler in the servers that tests start, through NODE_OPTIONS. Most of them live for
 * seconds, and would spend a quarter of their CPU time on code that they hardly run.
 */

/** A server that has used this much CPU time is under load, and gains from optimized code. */
const LOADED_CPU_MS = 8000;
/** V8 rejects the command's code cache after a change of flags, so the first check follows the start. */
const CHECK_MS = 1000;

const isServer = ['replica', 'frontend', 'serve'].includes(process.argv[2]);
// V8's flags change between versions.
if (isServer && process.version.startsWith('v20.') && require('node:worker_threads').isMainThread) {
  const timer = setInterval(() => {
    const isLoaded = process.cpuUsage().user / 1000 > LOADED_CPU_MS;
    require('node:v8').setFlagsFromString(isLoaded ? '--turbofan' : '--no-turbofan');
    if (isLoaded) clearInterval(timer);
  }, CHECK_MS).unref();
}
