/**
 * Ends a Node.js that is too old, in words, before it meets code that it cannot read: this file is written
 * in the language of 2015. launch.sh and launch.ps1 load it first (`node --require`).
 */

const needed = require('../package.json').engines.node.replace('>=', '');

function isOlder(version, than) {
  const have = version.split('.').map(Number);
  const want = than.split('.').map(Number);
  const at = want.findIndex((number, index) => number !== have[index]);
  return at >= 0 && have[at] < want[at];
}

if (isOlder(process.versions.node, needed)) {
  const { node } = process.versions;
  process.stderr.write(
    `hearsay: Node.js ${needed.replace(/(\.0)+$/, '')} or newer is needed, this is ${node} (${process.execPath}); ` +
      'get it from https://nodejs.org\n',
  );
  process.exit(1);
}
