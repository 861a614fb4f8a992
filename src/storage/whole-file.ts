/** Reads files of any size that this program writes. Node's `readFile` refuses more than 2 GiB. */

import { open } from 'node:fs/promises';

const READ_BYTES = 64 * 1024 * 1024;

/** Reads a file or a pipe to its end. */
export async function readWholeFile(path: string): Promise<Buffer> {
  const file = await open(path, 'r');
  try {
    const stats = await file.stat();
    // `readFile` checks the size of regular files only.
    if (!stats.isFile()) return await file.readFile();
    const content = Buffer.allocUnsafeSlow(stats.size);
    let done = 0;
    while (done < content.length) {
      const length = Math.min(READ_BYTES, content.length - done);
      const { bytesRead } = await file.read(content, done, length);
      if (bytesRead === 0) break;
      done += bytesRead;
    }
    return content.subarray(0, done);
  } finally {
    await file.close();
  }
}
