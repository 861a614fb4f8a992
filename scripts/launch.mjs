/**
 * Installs and builds if needed, then runs the `hearsay` command; launch.sh and launch.ps1 call this file.
 * One process does both, because there is rarely anything to install or build.
 */

await import('./prepare.mjs');
// With a computed name, the linter does not read the whole bundle.
if (process.exitCode === undefined)
  await import(import.meta.resolve('../dist/src/program/main.js'));
