/** Runs the examples, and checks their output. test/tools/cli/guide.integration.test.ts runs quick-start. */

import { expect } from 'chai';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** What the compiled example prints; rejects when it does not end with status 0 in time. */
async function output(example: string): Promise<string> {
  const path = fileURLToPath(new URL(`../../examples/${example}.js`, import.meta.url));
  const { stdout } = await run(process.execPath, [path], { timeout: 60_000 });
  return stdout;
}

describe('examples', () => {
  it('two-front-ends reads fresh at another front end, and goes on when its own dies', async () => {
    const text = await output('two-front-ends');
    expect(text).to.match(/^ann reads 0 \(fresh\)\nbob reads 1 \(fresh\), and has now seen\n/);
    expect(text).to.match(/\nann is at ws:\/\/127\.0\.0\.1:\d+ now and reads 2 \(causal\)\n$/);
  });

  it('staying-connected hears that it moves, and counts each visit once', async () => {
    expect(await output('staying-connected')).to.equal(
      'lost the front end: requests wait\nwent on at another one\n2\nthe client was closed\n',
    );
  });

  it('photos gets its file back', async () => {
    expect(await output('photos')).to.equal(
      '206 1000\n1000000 image/jpeg\n1000000 image/jpeg\n5000 image/png\n',
    );
  });

  it('own-service converges, and serves', async () => {
    expect(await output('own-service')).to.match(
      /^\d+ updates under \d+ faults: every promise held\n\d+ updates in \d+ other orders: always the same state\n\d+ updates by both versions: always the same state\n\[ 'Ann' \]\n$/,
    );
  });

  it('last-ticket has one buyer, and goes on when the primary dies', async () => {
    expect(await output('last-ticket')).to.match(
      /^\d+ updates, \d+ of them forced: always the same results\nHamlet is sold out; bought \{"ticket":1\}\nafter an election: \{"left":0,"hands":1\}\n$/,
    );
  });
});
