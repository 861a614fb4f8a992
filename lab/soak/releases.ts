/** The board's later releases, as edits of its sources. Each builds on the earlier releases. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PACKAGE } from '../../src/tools/cli/package.js';

export const BOARD_FOLDER = join(PACKAGE, 'examples/board');

type Source = 'service.js' | 'page.jsx';
/** Appends text to the first occurrence of `after`. */
type Edit = readonly [file: Source, after: string, text: string];

/** The operations that write and read a release's new data. */
export interface Marks {
  /** A causal update that marks a task. */
  readonly update: string;
  /** A local query that returns the ids of the marked tasks. */
  readonly query: string;
}

export interface Release {
  readonly about: string;
  readonly edits: readonly Edit[];
  /** Present if the release changes the tables, and so needs a new version of the service. */
  readonly marks?: Marks;
}

const inService = (after: string, text: string): Edit => ['service.js', after, text];

function withMarks(name: string, write: string, rows: string): Pick<Release, 'edits' | 'marks'> {
  const marks = { update: name, query: `${name}s` };
  const run = `(db, { board }) => db.all('SELECT id FROM ${rows}', [board]).map(({ id }) => id)`;
  const update = `{ about: 'Mark', ordering: 'causal', args: z.object(TASK), apply: (db, task) => ${write} }`;
  const query = `{ about: 'Marks', args: z.object({ board: BOARD }), run: ${run} }`;
  const edits = [
    inService('\n  updates: {', `${marks.update}: ${update},`),
    inService('\n  queries: {', `${marks.query}: ${query},`),
    inService("queries: ['tasks',", `'${marks.query}',`),
  ];
  return { edits, marks };
}

const FLAG = withMarks(
  'flag',
  "db.patch('tasks', task, { flagged: true })",
  'tasks WHERE board = ? AND flagged',
);
const PIN = withMarks('pin', "db.put('pins', task)", 'pins WHERE board = ?');

export const RELEASES: readonly Release[] = [
  {
    ...FLAG,
    about: 'a new column',
    edits: [
      ...FLAG.edits,
      inService('columns: { title: TITLE,', 'flagged: z.boolean().default(false),'),
      inService("select(['board', 'id',", "'flagged',"),
    ],
  },
  {
    ...PIN,
    about: 'a new index and a new table',
    edits: [
      ...PIN.edits,
      inService('indexes: [', "['board', 'done'],"),
      inService('\n  tables: {', 'pins: { key: TASK },'),
      inService("tables: ['tasks'", ", 'pins'"),
    ],
  },
  {
    about: 'a new cacheVersion',
    edits: [
      [
        'page.jsx',
        "storage: 'board',",
        'cacheVersion: 2, convert: { boards: (names) => names, members: (names) => names },',
      ],
    ],
  },
];

/** Returns a source of the board after the first `count` releases. */
export function sourceAfter(count: number, file: Source): string {
  const releases = RELEASES.slice(0, count);
  let source = readFileSync(join(BOARD_FOLDER, file), 'utf8');
  for (const [edited, after, text] of releases.flatMap(({ edits }) => edits)) {
    if (edited !== file) continue;
    if (!source.includes(after)) throw new Error(`a release cannot find ${after} in ${file}`);
    source = source.replace(after, () => after + text);
  }
  return releases.filter(({ marks }) => marks !== undefined).reduce(raiseVersion, source);
}

/** A migration of merged tables is empty. */
const raiseVersion = (source: string): string =>
  source.replace(/version: (\d+),(?: migrations: \{(.*)\},)?/, (_, version, earlier = '') => {
    const next = Number(version) + 1;
    return `version: ${next}, migrations: { ${next}: '',${earlier}},`;
  });
