/** Adds a tree of folders to a service, with each kind of reference, and a changed default (rules N19, N20). */

import { z } from 'zod';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Change, WrittenKey } from '../../../src/wire/history/change.js';

const text = z.string();
/** A tag is new in each call. A reply names its comment in `about`, and a folder its parent. */
const FILING = z.object({ folder: text, tag: text, about: text.nullable() });
export type Filing = z.output<typeof FILING>;

export const PRESENT_DAYS = 21;

const IN_FOLDER = { columns: ['folder'], table: 'folders', onRemove: 'cascade' } as const;

const tables = {
  folders: {
    ordering: 'forced',
    key: { folder: text },
    columns: { about: text.nullable() },
    references: [{ ...IN_FOLDER, columns: ['about'] }],
  },
  sheets: { ordering: 'forced', key: { folder: text, tag: text }, references: [IN_FOLDER] },
  pins: {
    ordering: 'forced',
    key: { tag: text },
    columns: { folder: text },
    references: [{ ...IN_FOLDER, onRemove: 'refuse' }],
  },
  comments: {
    key: { folder: text, tag: text },
    columns: { days: z.int().default(PRESENT_DAYS) },
    firstDefaults: { days: 14 },
    references: [IN_FOLDER],
  },
  replies: {
    key: { folder: text, about: text, tag: text },
    references: [{ columns: ['folder', 'about'], table: 'comments', onRemove: 'cascade' }],
  },
} as const;

/** These find the orphans without the declarations. */
const ORPHANS = {
  folders: 'about IS NOT NULL AND about NOT IN (SELECT folder FROM folders)',
  sheets: 'folder NOT IN (SELECT folder FROM folders)',
  pins: 'folder NOT IN (SELECT folder FROM folders)',
  comments: 'folder NOT IN (SELECT folder FROM folders)',
  replies: '(folder, about) NOT IN (SELECT folder, tag FROM comments)',
};

/** Counts the orphans of each table that has any. */
export const orphansIn = (db: Database): [table: string, rows: number][] =>
  Object.entries(ORPHANS)
    .map(([table, condition]): [string, number] => [
      table,
      db.all(`SELECT 1 FROM ${table} WHERE ${condition}`).length,
    ])
    .filter(([, rows]) => rows > 0);

export const isForcedTable = (table: string): boolean =>
  'ordering' in tables[table as keyof typeof tables];

/** Only one pin exists, so that most removals succeed. */
const PIN = { tag: 'pin' };

const treeOf = (db: Database, folder: string): string[] =>
  db
    .all<{ name: string }>(
      `WITH RECURSIVE tree(name) AS (SELECT ? UNION SELECT folder FROM folders JOIN tree ON about = name)
      SELECT name FROM tree ORDER BY name`,
      [folder],
    )
    .map(({ name }) => name);

type Apply = (db: MergedDatabase<typeof tables>, filing: Filing) => unknown;

const FORCED = {
  makeFolder: (db, { folder, about }) => db.put('folders', { folder, about }),
  addSheet: (db, { folder, tag }) => db.put('sheets', { folder, tag }),
  pinFolder: (db, { folder }) => db.put('pins', { ...PIN, folder }),
  dropFolder(db, { folder }) {
    const tree = treeOf(db, folder);
    db.remove('folders', { folder });
    return tree;
  },
} satisfies Record<string, Apply>;

const CAUSAL = {
  addComment: (db, { folder, tag }) => db.put('comments', { folder, tag }),
  addReply: (db, { folder, about, tag }) =>
    db.put('replies', { folder, about: String(about), tag }),
  dropComment: (db, { folder, about }) => db.remove('comments', { folder, tag: String(about) }),
} satisfies Record<string, Apply>;

export type FilingName = keyof typeof FORCED | keyof typeof CAUSAL;

/** Returns the keys that the change feed must list. So the feed's audit also checks each cascade. */
export function keysInFolders({ operation, args, result }: Change): WrittenKey[] {
  const { folder, tag, about } = args as { [Name in keyof Filing]: string };
  const at = (table: string, key: WrittenKey['key']): WrittenKey => ({ table, key });
  const inFolder = (name: string): WrittenKey[] =>
    ['folders', 'sheets', 'comments', 'replies'].map((table) => at(table, { folder: name }));
  const keys: Record<FilingName, () => WrittenKey[]> = {
    makeFolder: () => [at('folders', { folder })],
    addSheet: () => [at('sheets', { folder, tag })],
    pinFolder: () => [at('pins', PIN)],
    dropFolder: () => (result as string[]).flatMap(inFolder),
    addComment: () => [at('comments', { folder, tag })],
    addReply: () => [at('replies', { folder, about, tag })],
    dropComment: () => [at('comments', { folder, tag: about }), at('replies', { folder, about })],
  };
  return Object.hasOwn(keys, operation) ? keys[operation as FilingName]() : [];
}

const updatesOf = <Ordering>(ordering: Ordering, applies: Record<string, Apply>) =>
  Object.fromEntries(
    Object.entries(applies).map(([name, apply]) => [
      name,
      { ordering, args: FILING, apply: apply as () => never },
    ]),
  );

export function withFolders(plain: Service): Service {
  const base = inputOfService(plain);
  return defineService({
    ...base,
    tables: { ...base.tables, ...tables },
    queries: {
      ...base.queries,
      orphans: { args: z.object({}), run: orphansIn },
      commentDays: {
        args: FILING,
        run: (db, { folder, tag }) =>
          db.get('SELECT days FROM comments WHERE folder = ? AND tag = ?', [folder, tag]) ?? null,
      },
    },
    updates: {
      ...base.updates,
      ...updatesOf('forced' as const, FORCED),
      ...updatesOf('causal' as const, CAUSAL),
    },
  });
}
