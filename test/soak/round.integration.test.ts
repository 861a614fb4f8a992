import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { programOf } from '../../lab/soak/device.js';

const SOAK = fileURLToPath(new URL('../../lab/soak/main.js', import.meta.url));

describe('the soak test of the task board', () => {
  it('loses and doubles nothing in one small round', async function () {
    if (programOf('chromium') === undefined) return this.skip();
    const run = promisify(execFile)(process.execPath, [SOAK, '--small', '--seed', '1'], {
      timeout: 360_000,
    });
    expect((await run).stdout).to.match(/^round 1 matches .*^nothing was lost or doubled$/ms);
  }).timeout(400_000);
});
