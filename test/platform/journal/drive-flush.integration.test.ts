/** What macOS needs beside LevelDB's own sync; tried on any system, by its name alone. */

import fs, { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { openLevelJournal } from '../../../src/platform/journal/level-journal.js';

describe('a group that is acknowledged', () => {
  const { fsync } = fs;
  const platform = Object.getOwnPropertyDescriptor(process, 'platform') ?? {};
  let folder: string;
  let flushes: number;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-flush-'));
    flushes = 0;
    fs.fsync = ((file, done) => {
      fsync(file, (error) => {
        flushes += 1;
        done(error);
      });
    }) as typeof fsync;
    syncBuiltinESMExports();
  });
  afterEach(() => {
    fs.fsync = fsync;
    syncBuiltinESMExports();
    Object.defineProperty(process, 'platform', platform);
    rmSync(folder, { recursive: true, force: true });
  });

  for (const [system, expected] of [
    ['darwin', 2],
    ['linux', 0],
  ] as const) {
    it(`has left the cache of the drive on ${system}`, async () => {
      const journal = await openLevelJournal({ folder, create: true });
      // Creating the journal flushes its folder.
      flushes = 0;
      Object.defineProperty(process, 'platform', { ...platform, value: system });
      for (const count of [1, 2]) {
        await journal.append(new Uint8Array(10));
        expect(flushes).to.equal((expected / 2) * count);
      }
      await journal.close();
    });
  }
});
