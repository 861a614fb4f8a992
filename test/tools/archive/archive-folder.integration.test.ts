import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { Archiver } from '../../../src/tools/archive/archiver.js';
import { RealScheduler } from '../../../src/platform/runtime/system.js';
import {
  ArchiveWriter,
  backupFileIn,
  readIndex,
  readBatches,
} from '../../../src/tools/archive/archive-folder.js';
import { refusalOf } from '../cli/command-line.js';

describe("an archive's folder", () => {
  let folder: string;
  let writer: ArchiveWriter;
  const file = (name: string): string => join(folder, name);
  const append = (...texts: string[]) =>
    writer.append(
      texts.map((text) => Buffer.from(text)),
      { cursor: texts.at(-1) ?? '', completeMs: 1 },
    );

  async function stored(): Promise<string> {
    const texts: string[] = [];
    for await (const { bytes } of readBatches(folder, readIndex(folder)))
      texts.push(Buffer.from(bytes).toString());
    return texts.join(' ');
  }

  beforeEach(async () => {
    folder = fs.mkdtempSync(join(tmpdir(), 'hearsay-archive-'));
    writer = await ArchiveWriter.open(folder, 18);
    fs.writeFileSync(backupFileIn(folder), 'backup');
    await writer.begin('hash', { cursor: '', completeMs: 0 });
    for (const batches of [['a', 'b'], ['c', 'd'], ['e']]) await append(...batches);
  });

  afterEach(async () => {
    await writer.close();
    fs.rmSync(folder, { recursive: true });
  });

  it('discards what a crash left beyond the index', async () => {
    const committed = fs.readFileSync(file('archive'));
    await append('uncommitted');
    await append('also uncommitted');
    await writer.close();
    fs.writeFileSync(file('archive'), committed);
    expect(await stored()).to.equal('a b c d e');
    writer = await ArchiveWriter.open(folder, 18);
    expect(writer.index?.cursor).to.equal('e');
    await append('f');
    await append('g');
    expect(await stored()).to.equal('a b c d e f g');
  });

  it('names the file for every changed byte, every shortening, and every missing file', async () => {
    for (const name of ['archive', 'changes-000001', 'changes-000002', 'changes-000003']) {
      const whole = fs.readFileSync(file(name));
      for (let at = 0; at < whole.length; at++) {
        for (const bytes of [
          whole.map((byte, i) => (i === at ? byte ^ 1 : byte)),
          whole.subarray(0, at),
        ]) {
          fs.writeFileSync(file(name), bytes);
          expect(await refusalOf(stored())).to.include(`${file(name)} is `);
        }
      }
      fs.rmSync(file(name));
      expect(await refusalOf(stored())).to.include(`${file(name)} is missing`);
      fs.writeFileSync(file(name), whole);
    }
    fs.copyFileSync(file('changes-000001'), file('changes-000002'));
    expect(await refusalOf(stored())).to.include('changes-000002 is damaged');
  });

  it('refuses a newer format, and a folder with other content', async () => {
    const text = fs.readFileSync(file('archive'), 'utf8');
    fs.writeFileSync(file('archive'), text.replace('archive 1', 'archive 2'));
    expect(await refusalOf(stored())).to.include('has format 2: upgrade hearsay');
    expect(await refusalOf(ArchiveWriter.open(file('lock')))).to.include('a new or empty folder');
  });

  it('has one writer, even if the lock is lost', async () => {
    expect(await ArchiveWriter.open(folder).catch(String)).to.include('is in use');
    const committed = fs.readFileSync(file('archive'));
    await append('f');
    fs.writeFileSync(file('archive'), committed);
    expect(await append('g').catch(String)).to.include('another process has written');
  });

  it('takes no further batch, and no idle round, once a file is removed or shortened', async () => {
    for (const name of ['base.hearsay', 'changes-000001', 'changes-000003']) {
      const whole = fs.readFileSync(file(name));
      fs.truncateSync(file(name), 1);
      expect(await append('f').catch(String)).to.include(`${file(name)} is cut off after 1 of`);
      fs.rmSync(file(name));
      expect(await append().catch(String)).to.match(
        RegExp(`^FatalError: .*${name} is missing.*another folder`),
      );
      fs.writeFileSync(file(name), whole);
    }
    expect(await stored()).to.equal('a b c d e');
  });

  it('gets each batch once through a full disk and lost front ends, and ends at a gap', async () => {
    const feed = ['e', 'f', 'g', 'h'];
    const lines: string[] = [];
    let [connections, writes] = [0, 0];
    const real = new RealScheduler();
    const archiver = new Archiver({
      position: { cursor: 'e', completeMs: 1 },
      scheduler: Object.assign(new RealScheduler(), {
        after: (_: number, run: () => void) => real.after(0, run),
      }),
      signal: new AbortController().signal,
      log: (line) => lines.push(line),
      writer: {
        folder,
        append: (batches, position) =>
          ++writes <= 3 ? Promise.reject(new Error('ENOSPC')) : writer.append(batches, position),
      },
      async connect() {
        if (++connections === 2) throw new HearsayError('UNAVAILABLE', 'no front end');
        return {
          close: async () => {},
          status: () => Promise.reject(new HearsayError('TIMEOUT', 'no status')),
          async *changeBatches({ after = '' } = {}) {
            const cursor = feed[feed.indexOf(after) + 1];
            if (cursor === undefined) throw new HearsayError('EXPIRED', 'the cursor is too old');
            yield {
              after,
              cursor,
              bytes: Buffer.from(cursor),
              records: [],
              isCaughtUp: true,
              isEnd: true,
            };
            if (cursor === 'f') throw new HearsayError('UNAVAILABLE', 'the front end is lost');
          },
        };
      },
    });
    expect(await refusalOf(archiver.run(), 'EXPIRED')).to.include('start a new archive');
    expect(await stored()).to.equal('a b c d e f g h');
    expect(lines).to.have.length(2);
    expect(lines[0]).to.include('make room on that disk');
    expect(lines[1]).to.equal('the archive is up to date again');
  });
});
