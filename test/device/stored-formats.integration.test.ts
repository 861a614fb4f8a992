/** Opens the rows that earlier builds have stored, without a network and with a page that has a further column (rule A44). */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { z } from 'zod';
import { onDevice } from '../../src/device-node.js';
import { defineService } from '../../src/index.js';
import { openStore } from '../../src/offline-node.js';
import { PACKAGE } from '../../src/tools/cli/package.js';

const TEAM = 'Zoë 😀 東京 "x"';
const [about, ordering, text] = ['A test', 'causal', z.string()] as const;
const key = { team: text, id: text };

/** The version after the one that has stored the rows. It adds `tag` and an index. */
const WIKI = defineService({
  ...{ name: 'wiki', version: 2, edition: 2, migrations: { 2: '' } },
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

async function pagesIn(archive: string, teams: string[]): Promise<unknown> {
  const storage = mkdtempSync(join(tmpdir(), 'hearsay-rows-'));
  try {
    execFileSync('tar', ['-xzmf', join(PACKAGE, archive), '-C', storage]);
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
  } finally {
    rmSync(storage, { recursive: true, force: true });
  }
}

describe('stored rows', () => {
  it('of format 1 open with their image, step and pending updates', async () => {
    expect(await pagesIn('test/compat/releases/0.3.0/rows-device.tar.gz', [TEAM])).to.deep.equal([
      ...['b - 60000 1', 'd - 60000 0', 'e - 60000 0', 'f - 60000 0', 'g - 3 0'],
    ]);
  });

  // A page of version 1 has stored this group, from a cluster of version 2. The image and a later step each have a tag.
  it('of format 2 open with the values that their page had no column for', async () => {
    expect(await pagesIn('test/device/rows-format-2.tar.gz', [TEAM, 'other'])).to.deep.equal([
      ...['a red 1 0', 'c - 1 1', 'd blue 1 0'],
    ]);
  });
});
