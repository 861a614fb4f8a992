import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { PROGRAM } from '../tools/cli/hearsay-process.js';
import { runCommand } from '../tools/cli/run-command.js';
import { add, cleanUp, expectStored, newFolder, photo, start } from './support.js';

describe('a piped backup with files', function () {
  this.timeout(120_000);
  const blob = photo(20e6);
  let url: string;
  before(async () => {
    const site = await start({ replicas: 1 });
    url = site.url;
    await add(site.ann, blob);
  });
  after(cleanUp);

  async function pipeAndRestore(limit: string) {
    const script = `trap '' XFSZ; ulimit -f ${limit}; exec "$@"`;
    const words = [process.execPath, PROGRAM, 'backup', '-', '--frontend', url];
    const { stdout, stderr } = await promisify(execFile)('bash', ['-c', script, 'bash', ...words], {
      encoding: 'buffer',
      maxBuffer: 30e6,
    });
    const [backup, dataDir] = [join(newFolder(), 'backup'), newFolder()];
    writeFileSync(backup, stdout);
    expect(await runCommand('restore', backup, '--data', dataDir)).to.include({ status: 0 });
    await expectStored((await start({ replicas: 1, dataDir })).ann, blob);
    const end = stdout.indexOf('\n');
    const hash = createHash('sha256')
      .update(stdout.subarray(end + 1))
      .digest('hex');
    expect(String(stderr)).to.include(hash);
    return { hash, firstHash: String(stdout.subarray(end - 64, end)), report: String(stderr) };
  }

  it('has the hash of the rest in its first line', async () => {
    const { hash, firstHash, report } = await pipeAndRestore('unlimited');
    expect(firstHash).to.equal(hash);
    expect(report).not.to.include('warning');
  });

  it('streams the rest if the temporary file cannot grow', async () => {
    const { firstHash, report } = await pipeAndRestore('17500');
    expect(firstHash).to.equal('0'.repeat(64));
    expect(report).to.include('has no room for the files');
  });
});
