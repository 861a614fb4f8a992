/** A service with searched notes in several builds, and a plain model of its search. */

import * as fc from 'fast-check';
import { z } from 'zod';
import type { ServiceDatabase } from '../../../src/engine/contract/service-database.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';

export const METHODS = ['put', 'ensure', 'title', 'body', 'done', 'remove', 'removeAll'] as const;

const ws = z.string();
const text = z.string();
const write = z.object({ ws, id: z.int(), method: z.enum(METHODS), title: text, body: text });
export type Write = z.output<typeof write>;

export interface Build {
  /** Version 2 adds `tag`, and can be undone. Version 3 converts each "cat" in `body` into "dog". */
  readonly version: 1 | 2 | 3;
  readonly search?: readonly string[];
}

const MIGRATIONS = {
  2: '',
  3: "ALTER TABLE notes CONVERT body FROM TEXT TO TEXT USING replace(body, 'cat', 'dog') ELSE ''",
};

const find = {
  args: z.object({ ws, words: text }),
  run: (db: ServiceDatabase, { ws, words }: { ws: string; words: string }) =>
    db.search<{ id: number }>('notes', words, { where: { ws } }),
};

export function notesOf({ version, search }: Build): Service {
  const columns = { title: text, body: text, done: z.boolean().default(false) };
  return defineService({
    name: 'notes',
    version,
    migrations: Object.fromEntries(Object.entries(MIGRATIONS).slice(0, version - 1)),
    tables: {
      notes: {
        key: { ws, id: z.int() },
        columns: { ...columns, ...(version > 1 && { tag: text.default('') }) },
        removeBy: [['ws']],
        ...(search && { search }),
      },
    },
    scopes: { own: { by: ['ws'], tables: ['notes'], queries: ['find', 'all'], allow: () => true } },
    queries: {
      find,
      findAtCluster: find,
      all: {
        args: z.object({ ws }),
        run: (db, { ws }) => db.all('SELECT * FROM notes WHERE ws = ? ORDER BY id', [ws]),
      },
    },
    updates: {
      write: {
        ordering: 'causal',
        args: write,
        apply(db, { ws, id, method, title, body }) {
          const tag = version > 1 ? { tag: title } : {};
          const changes = { title: { title }, body: { body }, done: { done: true } };
          if (method === 'removeAll') db.removeAll('notes', { ws });
          else if (method === 'remove') db.remove('notes', { ws, id });
          else if (method === 'put' || method === 'ensure')
            db[method]('notes', { ws, id, title: body, body: title, ...tag });
          else db.patch('notes', { ws, id }, changes[method], { ifMissing: 'skip' });
        },
      },
    },
  });
}

/** Each written word, with its plain spelling. */
const PLAIN: Readonly<Record<string, string>> = {
  cat: 'cat',
  dog: 'dog',
  Café: 'cafe',
  CAFETERIA: 'cafeteria',
  Łódź: 'lodz',
  Straße: 'strasse',
  Ελλάδας: 'ελλαδασ',
  Donaudampfschifffahrt: 'donaudampfschifffahrt',
  Donaudampfschiffswerft: 'donaudampfschiffswerft',
  東京都庁舎: '東京都庁舎',
  京都: '京都',
};

const TYPED = [
  ...Object.values(PLAIN),
  'c',
  'ca',
  'caf',
  'do',
  'afe',
  'ελλ',
  '京',
  '京都庁舎',
  '都東',
];

const textOf = (words: readonly string[], minLength: number): fc.Arbitrary<string> =>
  fc
    .tuple(
      fc.array(fc.constantFrom(...words), { minLength, maxLength: 2 + (1 - minLength) * 2 }),
      fc.constantFrom(' ', ', ', '-', '" *'),
    )
    .map(([chosen, gap]) => chosen.join(gap));

export const typedWords = textOf(TYPED, 1);

export const writes: fc.Arbitrary<Write> = fc.record({
  ws: fc.constantFrom('w', 'w', 'other'),
  id: fc.nat(25),
  method: fc.oneof(
    { weight: 6, arbitrary: fc.constant('put' as const) },
    { weight: 5, arbitrary: fc.constantFrom(...METHODS.filter((each) => each !== 'removeAll')) },
    fc.constantFrom(...METHODS),
  ),
  title: textOf(Object.keys(PLAIN), 0),
  body: textOf(Object.keys(PLAIN), 0),
});

const wordsIn = (text: unknown): string[] => String(text).split(/[ ,"*-]+/);

/** Searches rows that are sorted by their key. */
export function modelSearch<Row extends Readonly<Record<string, unknown>>>(
  rows: readonly Row[],
  columns: readonly string[],
  typed: string,
): Row[] {
  function costOf(row: Row, word: string): number {
    for (const [at, column] of columns.entries()) {
      const own = wordsIn(row[column]).map((each) => PLAIN[each] ?? each);
      const isHan = /\p{Script=Han}/u.test(word);
      if (own.some((each) => (isHan ? each.includes(word) : each === word))) return 2 * at;
      if (own.some((each) => each.startsWith(word))) return 2 * at + 1;
    }
    return Infinity;
  }
  const rankOf = (row: Row): number =>
    [...new Set(wordsIn(typed))].reduce((sum, word) => sum + costOf(row, word), 0);
  return rows.filter((row) => rankOf(row) < Infinity).sort((a, b) => rankOf(a) - rankOf(b));
}
