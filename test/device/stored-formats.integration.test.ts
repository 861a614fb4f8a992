/** Opens the rows that earlier builds have stored, without a network and with a page that has a further column (rule A44). */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { z } from 'zod';
import { onDevice } from '../../src/device-node.js';
import { RowSlots } from '../../src/device/compat/rows/row-slots.js';
import { defineService } from '../../src/index.js';
import { openStore } from '../../src/offline-node.js';
import { FOLDER_ROWS, openFolder } from '../../src/offline/storage/folder.js';
import { rowFilesOf } from '../../src/offline/compat/row-files.js';
import { closing } from '../../src/offline/storage/row-platform.js';
import { PACKAGE } from '../../src/tools/cli/package.js';

const TEAM = 'Zoë 😀 東京 "x"';
const [about, ordering, text] = ['A test', 'causal', z.string()] as const;
const key = { team: text, id: text };

/** The version after the one that has stored the rows. It adds `tag` and an index. */
const WIKI = defineService({
  ...{ name: 'wiki', version: 2, migrations: { 2: '' } },
  tables: {
    pages: {
      key,
      columns: { tag: text.default('-'), text },
      counters: ['likes'],
      indexes: [['tag']],
    },
  },
  scopes: { teamPages: { by: ['team'], tables: ['pages'], queries: [], allow: () => true } },
  queries: {
    pages: {
      about,
      args: z.object({ teams: z.array(text) }),
      needs: ({ teams }) => teams.map((team) => ({ teamPages: { team } })),
      run: (db, { teams }) =>
        db
          .all(
            'SELECT id, tag, length(text), likes FROM pages WHERE team IN (SELECT value FROM json_each(?)) ORDER BY id',
            [JSON.stringify(teams)],
          )
          .map((row) => Object.values(row).join(' ')),
    },
  },
  updates: {
    write: {
      about,
      ordering,
      args: z.object({ ...key, text }),
      apply: (db, page) => db.put('pages', page),
    },
    like: {
      about,
      ordering,
      args: z.object(key),
      apply: (db, page) => db.add('pages', page, { likes: 1 }),
    },
  },
});

async function pagesAt(storage: string, teams: string[]): Promise<unknown> {
  await using store = await openStore('ws://127.0.0.1:1', {
    storage,
    user: 'ann',
    device: onDevice(WIKI),
  });
  return await new Promise((resolve) =>
    store.query('pages', { teams }).subscribe(({ value, isMissing, error }) => {
      if (value !== undefined || isMissing === true || error !== null) resolve(value ?? error);
    }),
  );
}

describe('stored rows', () => {
  const RELEASED = 'test/compat/releases/0.3.0/rows-device.tar.gz';
  const RELEASED_PAGES = ['b - 60000 1', 'd - 60000 0', 'e - 60000 0', 'f - 60000 0', 'g - 3 0'];
  let storage: string;
  beforeEach(() => void (storage = mkdtempSync(join(tmpdir(), 'hearsay-rows-'))));
  afterEach(() => rmSync(storage, { recursive: true, force: true }));

  const unpack = (archive: string) =>
    execFileSync('tar', ['-xzmf', join(PACKAGE, archive), '-C', storage]);

  it('of format 1 open with their image, step and pending updates', async () => {
    unpack(RELEASED);
    expect(await pagesAt(storage, [TEAM])).to.deep.equal(RELEASED_PAGES);
  });

  it('of format 1 stay in the last slot beside newer rows, until their scope is dropped', async () => {
    unpack(RELEASED);
    renameSync(join(storage, 'rows/0'), join(storage, 'rows/15'));
    const files = rowFilesOf(FOLDER_ROWS, openFolder, storage, 'ann');
    const name = JSON.stringify(['teamPages', TEAM]);
    const owner = `[ "later releases", ${JSON.stringify(name)} ]`;
    const list = await files.openLog('slots');
    await closing(list, list.exchange(0, [JSON.stringify({ slots: [[owner, 15]] })]));
    expect(await pagesAt(storage, [TEAM])).to.deep.equal(RELEASED_PAGES);
    const texts = await files.openTexts();
    await using _ = { [Symbol.asyncDispose]: () => texts.close() };
    const slots = new RowSlots(files, (request) => texts.exchange(request));
    const released = await slots.texts(name);
    await texts.exchange({ changes: [{ key: 'e1', text: 'newer' }] });
    expect([await slots.names(), await slots.texts(name)]).to.deep.equal([[name], released]);
    await slots.drop([name]);
    const [left] = await texts.exchange({ reads: [{ prefix: '', hasTexts: true }] });
    expect([...(left?.values() ?? [])])
      .to.include('newer')
      .and.not.include.members(released.slice(-1));
    expect(await slots.names()).to.deep.equal([]);
  });

  // A page of version 1 has stored this group, from a cluster of version 2. The image and a later step each have a tag.
  it('of format 2 open with the values that their page had no column for', async () => {
    unpack('test/device/rows-format-2.tar.gz');
    expect(await pagesAt(storage, [TEAM, 'other'])).to.deep.equal([
      ...['a red 1 0', 'c - 1 1', 'd blue 1 0'],
    ]);
  });
});
