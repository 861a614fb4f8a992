import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import { PROGRAM } from './hearsay-process.js';

/** What the program says to a word of these bytes, in octal, as a shell hands it over. */
function answerTo(octal: string): string {
  const script = `exec "$0" "$1" "$(printf '${octal}')"`;
  return spawnSync('sh', ['-c', script, process.execPath, PROGRAM], { encoding: 'utf8' }).stderr;
}

describe('a word of the command line', () => {
  it('is refused when it came from a terminal that is not UTF-8', () => {
    expect(answerTo('caf\\351')).to.match(/^error INVALID: "caf\uFFFD" is not valid UTF-8/);
  });

  it('may be any text in UTF-8, also U+FFFD', () => {
    expect(answerTo('caf\\303\\251')).to.match(/^error INVALID: there is no command "café"/);
    expect(answerTo('caf\\357\\277\\275')).to.match(
      /^error INVALID: there is no command "caf\uFFFD"/,
    );
  });
});
