/** Windows refuses to rename or delete what is open. These tests inject its errors into the file system's calls. */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { writeFileAtomically } from '../../../src/platform/files/atomic-file.js';
import { openDiskStore } from '../../../src/engine/sqlite/pages/disk-store.js';
import { PAGE_BYTES } from '../../../src/engine/sqlite/pages/page-file.js';
import { openFormerStateIn } from '../../../src/engine/sqlite/pages/state-places.js';

const systemError = (code: string): Error => Object.assign(new Error(code), { code });

describe('files on Windows', () => {
  const undos: (() => void)[] = [];
  let folder: string;

  function inject<Target extends object>(target: Target, name: keyof Target, value: unknown): void {
    const original = Object.getOwnPropertyDescriptor(target, name);
    undos.push(() => {
      if (original === undefined) Reflect.deleteProperty(target, name);
      else Object.defineProperty(target, name, original);
    });
    Object.defineProperty(target, name, { value, configurable: true });
    syncBuiltinESMExports();
  }

  beforeEach(() => {
    folder = fs.mkdtempSync(join(tmpdir(), 'hearsay-windows-'));
  });

  afterEach(() => {
    for (const undo of undos.splice(0).reverse()) undo();
    syncBuiltinESMExports();
    fs.rmSync(folder, { recursive: true });
  });

  /** Replaces a file while renames fail with these codes in turn, and each takes a quarter of the limit. */
  async function replaceDespite(platform: string, codes: readonly string[]): Promise<object> {
    const { rename } = fs.promises;
    const path = join(folder, 'file');
    let attempts = 0;
    fs.writeFileSync(path, 'old');
    inject(process, 'platform', platform);
    inject(performance, 'now', () => (attempts * LIMITS.renameRetryMs) / 4);
    inject(fs.promises, 'rename', (from: string, to: string) => {
      const code = codes[attempts++];
      return code === undefined ? rename(from, to) : Promise.reject(systemError(code));
    });
    const error = await writeFileAtomically(path, [Buffer.from('new')]).catch(String);
    expect(fs.readdirSync(folder)).to.deep.equal(['file']);
    return { attempts, error, text: fs.readFileSync(path, 'utf8') };
  }

  it('are replaced although a scanner has them open for a moment', async () => {
    const outcome = await replaceDespite('win32', ['EPERM', 'EBUSY', 'EACCES']);
    expect(outcome).to.deep.equal({ attempts: 4, error: undefined, text: 'new' });
  });

  it('keep their content if the rename fails until the limit', async () => {
    const outcome = await replaceDespite('win32', Array<string>(9).fill('EPERM'));
    expect(outcome).to.deep.equal({ attempts: 4, error: 'Error: EPERM', text: 'old' });
  });

  for (const [platform, code] of [
    ['win32', 'ENOSPC'],
    ['linux', 'EPERM'],
  ] as const) {
    it(`get no retry after ${code} on ${platform}`, async () => {
      const outcome = await replaceDespite(platform, [code]);
      expect(outcome).to.deep.equal({ attempts: 1, error: `Error: ${code}`, text: 'old' });
    });
  }

  it('of a former state on disk are closed before their folder is removed', async () => {
    const place = { folder: join(folder, 'state'), member: 'rm-1' };
    const store = await openDiskStore(place);
    const pages = new Map([[0, new Uint8Array(PAGE_BYTES)]]);
    await store.save({ head: Uint8Array.of(1), pages, pageCount: 1 });
    store.close();
    const { openSync, closeSync } = fs;
    const { rm } = fs.promises;
    const open = new Set<number>();
    inject(fs, 'openSync', (...given: Parameters<typeof openSync>) => {
      const file = openSync(...given);
      open.add(file);
      return file;
    });
    inject(fs, 'closeSync', (file: number) => {
      open.delete(file);
      closeSync(file);
    });
    inject(fs.promises, 'rm', (...given: Parameters<typeof rm>) =>
      open.size > 0 ? Promise.reject(systemError('ENOTEMPTY')) : rm(...given),
    );
    const former = (await openFormerStateIn('disk', place)) ?? expect.fail('no former state');
    try {
      expect(open.size).to.be.above(0);
      await former.discard();
    } finally {
      former.close();
    }
    expect(fs.readdirSync(folder)).to.deep.equal([]);
  });
});
