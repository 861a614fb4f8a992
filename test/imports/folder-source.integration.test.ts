import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { HearsayError } from '../../src/base/errors.js';
import { openFolderSource } from '../../src/imports/seed/source.js';

describe('a folder as source', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-source-'));
  });

  afterEach(() => rmSync(folder, { recursive: true }));

  function read(content: string | Uint8Array): [number, ...string[]][] {
    writeFileSync(join(folder, 'data.csv'), content);
    const rows = openFolderSource(folder, 'the folder').rows('data.csv');
    return Array.from(rows, ({ line, fields }) => [line, ...fields]);
  }

  function expectInvalid(act: () => unknown, ...parts: string[]): void {
    let thrown: unknown;
    try {
      act();
    } catch (error) {
      thrown = error;
    }
    if (!(thrown instanceof HearsayError)) throw new Error(`no HearsayError but ${thrown}`);
    expect(thrown.code).to.equal('INVALID');
    for (const part of parts) expect(thrown.message).to.include(part);
  }

  it('reads a file of the folder', () => {
    expect(read('id,title\n1,"Heat, 1995"\n')).to.deep.equal([
      [1, 'id', 'title'],
      [2, '1', 'Heat, 1995'],
    ]);
    expectInvalid(
      () => read('id,title\n1,2,3\n'),
      'data.csv in the folder, line 2',
      'has 3 fields',
    );
  });

  it('says which file of which folder is missing', () => {
    const source = openFolderSource(folder);
    expectInvalid(() => Array.from(source.rows('movies.csv')), folder, 'movies.csv', 'none');
    mkdirSync(join(folder, 'movies.csv'));
    expectInvalid(() => Array.from(source.rows('movies.csv')), folder, 'movies.csv', 'folder');
  });

  it('says what is wrong with the folder', () => {
    expectInvalid(() => openFolderSource(join(folder, 'absent')), 'absent', 'there is none');
    writeFileSync(join(folder, 'file'), '');
    expectInvalid(() => openFolderSource(join(folder, 'file')), 'file is not a folder');
  });
});
