/**
 * Installs and builds if needed, then runs the `hearsay` command; launch.sh and launch.ps1 call this file.
 * One process does both, because there is rarely anything to install or build.
 */

await import('./prepare.mjs');
if (process.exitCode === undefined) await import('../dist/src/program/main.js');
