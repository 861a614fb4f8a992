import { expect } from 'chai';
import { chmod, mkdir, mkdtemp, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RotatingFile } from '../../../src/platform/files/rotating-file.js';

describe('storage: rotating file', () => {
  let folder = '';
  let losses: string[] = [];
  const open: RotatingFile[] = [];

  const pathOf = (name: string): string => join(folder, name);
  const textOf = (name: string): Promise<string> => readFile(pathOf(name), 'utf8');
  const make = (path: string, maxBytes?: number): RotatingFile => {
    const file = new RotatingFile({
      path,
      onLoss: (message) => losses.push(message),
      ...(maxBytes !== undefined && { maxBytes }),
    });
    open.push(file);
    return file;
  };

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'hearsay-rotating-'));
    losses = [];
  });

  afterEach(async () => {
    await Promise.all(open.splice(0).map((file) => file.close()));
    await rm(folder, { recursive: true, force: true });
  });

  it('writes each line with its end, in order', async () => {
    const file = make(pathOf('rm-1.jsonl'));
    for (const line of ['one', 'zwei ü', '三']) file.append(line);
    await file.close();
    expect(await textOf('rm-1.jsonl')).to.equal('one\nzwei ü\n三\n');
    expect(losses).to.deep.equal([]);
  });

  it('touches nothing before the first line', async () => {
    await make(pathOf('rm-1.jsonl')).close();
    expect(await readdir(folder)).to.deep.equal([]);
  });

  it('writes by itself after a moment, without being closed', async () => {
    make(pathOf('rm-1.jsonl')).append('one');
    const seen = async (): Promise<string> => textOf('rm-1.jsonl').catch(() => '');
    while ((await seen()) !== 'one\n') await new Promise((resolve) => setTimeout(resolve, 5));
  });

  it('goes on behind what is there, and ends a line that a crash cut short', async () => {
    await writeFile(pathOf('rm-1.jsonl'), 'before\ncut sho');
    for (const line of ['after', 'later']) {
      const file = make(pathOf('rm-1.jsonl'));
      file.append(line);
      await file.close();
    }
    expect(await textOf('rm-1.jsonl')).to.equal('before\ncut sho\nafter\nlater\n');
  });

  it('keeps the present file and the one before, also over starts, with the mode of the first', async () => {
    await writeFile(pathOf('rm-1.gossip.jsonl'), '');
    await chmod(pathOf('rm-1.gossip.jsonl'), 0o640);
    for (let n = 100; n < 125; n++) {
      const file = make(pathOf('rm-1.gossip.jsonl'), 90);
      file.append(`line ${n}`);
      await file.close();
    }
    const linesFrom = (first: number, length: number): string =>
      Array.from({ length }, (_, n) => `line ${first + n}\n`).join('');
    expect(await readdir(folder)).to.have.length(2);
    expect(await textOf('rm-1.gossip.1.jsonl')).to.equal(linesFrom(110, 10));
    expect(await textOf('rm-1.gossip.jsonl')).to.equal(linesFrom(120, 5));
    const [older, present] = await Promise.all(
      ['rm-1.gossip.1.jsonl', 'rm-1.gossip.jsonl'].map((name) => stat(pathOf(name))),
    );
    expect(present?.mode).to.equal(older?.mode);
    expect(losses).to.deep.equal([]);
  });

  it('leaves lines out where the disk does not keep up, and says so once', async () => {
    const file = make(pathOf('rm-1.jsonl'));
    // All in one turn of the event loop: nothing can be written meanwhile.
    for (let n = 0; n < 10_000; n++) file.append(String(n).padEnd(999));
    await file.close();
    const kept = (await textOf('rm-1.jsonl')).split('\n').slice(0, -1);
    expect(kept.map(Number)).to.deep.equal(kept.map((_, n) => n));
    expect(kept.length).to.be.within(4000, 4500);
    expect(losses).to.deep.equal([
      `the disk does not keep up: lines are left out of ${pathOf('rm-1.jsonl')}`,
    ]);
  });

  it('says once that it cannot write, and drops what comes after', async () => {
    await writeFile(pathOf('file'), '');
    const file = make(pathOf('file/rm-1.jsonl'));
    file.append('one');
    while (losses.length === 0) await new Promise((resolve) => setTimeout(resolve, 5));
    file.append('two');
    await file.close();
    expect(losses).to.have.lengthOf(1);
    expect(losses[0]).to.match(
      /rm-1\.jsonl gets no more lines until the next start: .*not a directory/,
    );
  });

  it('survives a rotation that fails', async () => {
    await mkdir(pathOf('rm-1.1.jsonl/in the way'), { recursive: true });
    const file = make(pathOf('rm-1.jsonl'), 30);
    for (let n = 0; n < 20; n++) file.append(`line ${n}`);
    await file.close();
    expect(losses).to.have.lengthOf(1);
    expect(await textOf('rm-1.jsonl')).to.match(/^line 0\n/);
  });

  it('may be closed twice; lines after that are dropped', async () => {
    const file = make(pathOf('rm-1.jsonl'));
    file.append('one');
    await Promise.all([file.close(), file.close()]);
    file.append('two');
    await file.close();
    expect(await textOf('rm-1.jsonl')).to.equal('one\n');
    expect(losses).to.deep.equal([]);
  });
});
