import { expect } from 'chai';
import { appendFile, mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { wholeOf } from '../../../src/base/byte-source.js';
import { readCheckedFile } from '../../../src/platform/files/atomic-file.js';

describe('a checked file past 2 GiB', function () {
  this.timeout(120_000);
  let folder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'hearsay-whole-file-'));
  });
  after(() => rm(folder, { recursive: true }));

  it('opens whole', async () => {
    // The zeros are a hole in the file, which takes no space on the disk.
    const zeros = 2 ** 31;
    const piece = Buffer.alloc(2 ** 20);
    let sum = crc32('snapshot 1');
    for (let at = 0; at < zeros; at += piece.length) sum = crc32(piece, sum);
    const header = Buffer.from('hearsay1....');
    header.writeUInt32BE(crc32('end', sum), 8);
    const path = join(folder, 'snapshot');
    await writeFile(path, header);
    await truncate(path, header.length + zeros);
    await appendFile(path, 'end');

    const content = await readCheckedFile(path, 'snapshot 1');
    if (content.kind !== 'whole') expect.fail(`the file is ${content.kind}`);
    expect(Buffer.from(wholeOf(content.bytes).subarray(zeros)).toString()).to.equal('end');
  });
});
