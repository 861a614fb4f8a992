/**
 * Runs the tests of one file whose names have a text in them, and prints how many there are, and the failures.
 * Mocha's own command loads files by `require`, which passes the loader's hooks by.
 */

import Mocha from 'mocha';
// oxlint-disable-next-line import/no-unassigned-import -- Mocha's settings load this file for all other runs.
import '../one-engine.js';

const [file = '', title = ''] = process.argv.slice(2);

// A slow machine must not look like a bug.
const mocha = new Mocha({ timeout: 120_000, fgrep: title });
mocha.suite.emit('pre-require', globalThis, file, mocha);
await import(file);
const { total } = mocha.run((failures) => {
  console.log(JSON.stringify({ tests: total, failures }));
  process.exit();
});
