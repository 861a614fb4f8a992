/** The ordinary edits that a team makes to its service, and the builds that result from them. */

import type { Random } from '../../../src/base/random.js';

interface Edit {
  /** Returns the SQL for the table of sales under its present name. An edit with a migration raises the version. */
  readonly migration?: (sales: string) => string;
  readonly isForced?: true;
  readonly repeats?: true;
  /** Adds a name, and fills it. An earlier build keeps those values as spare values. */
  readonly addsValues?: true;
  /** Joins a release by a draw of its own, so that a seed keeps its other edits. */
  readonly isExtra?: true;
}

export const UNIQUE_SEATS = 'CREATE UNIQUE INDEX seats ON bookings (seat)';

const ADDITION = { migration: () => '', addsValues: true } as const;

const EXTRA = { isExtra: true } as const;

const TABLE = {
  trim: {},
  'lower-case': {},
  'new-default': {},
  'nested-default': {},
  'optional-to-default': {},
  'looser-bound': {},
  'tighter-bound': { migration: () => '' },
  'optional-field': {},
  'default-field': { migration: () => '' },
  price: { repeats: true },
  'new-column': { migration: () => '' },
  'filled-column': { migration: () => '', addsValues: true },
  'rename-column': { migration: (sales) => `ALTER TABLE ${sales} RENAME COLUMN item TO article` },
  'rename-counter': { migration: () => 'ALTER TABLE tallies RENAME COLUMN cents TO amount' },
  'rename-table': { migration: () => 'ALTER TABLE sales RENAME TO receipts' },
  'drop-column': { migration: (sales) => `ALTER TABLE ${sales} DROP COLUMN till` },
  'drop-table': { migration: () => 'DROP TABLE drafts' },
  'forced-price': { isForced: true, repeats: true },
  'forced-column': {
    isForced: true,
    migration: () =>
      'ALTER TABLE bookings ADD COLUMN block INTEGER; UPDATE bookings SET block = seat / 10',
  },
  'unique-index': { isForced: true, migration: () => UNIQUE_SEATS },
  'new-table': ADDITION,
  'new-counter': ADDITION,
  'forced-table': { ...ADDITION, isForced: true },
  'deposit-column': { ...ADDITION, isForced: true },
  'changed-default': EXTRA,
  'renamed-argument': EXTRA,
  references: { ...EXTRA, isForced: true },
  'moved-conversion': { ...EXTRA, isForced: true },
  ordering: { ...EXTRA, isForced: true },
} satisfies Record<string, Edit>;

export type EditName = keyof typeof TABLE;
const EDITS: Readonly<Record<EditName, Edit>> = TABLE;

/** Whether an edit needs no SQL. It then waits for no replica, and can be undone (rules N14, N15). */
export const isAdditive = (edit: EditName): boolean => !EDITS[edit].migration?.('');

export const addsValues = (edit: EditName): boolean => EDITS[edit].addsValues === true;

/** One state of the service's code. */
export class Build {
  /** All edits since the first build. */
  readonly edits: readonly EditName[];
  readonly migrations: readonly string[];
  readonly #parent: Build | undefined;

  constructor(edits: readonly EditName[] = [], migrations: readonly string[] = [], parent?: Build) {
    this.edits = edits;
    this.migrations = migrations;
    this.#parent = parent;
  }

  /** This build, and all the builds that it stems from, newest first. */
  get lineage(): Build[] {
    return [this, ...(this.#parent?.lineage ?? [])];
  }

  has(edit: EditName): boolean {
    return this.edits.includes(edit);
  }

  get names(): Record<'sales' | 'item' | 'cents', string> {
    return {
      sales: this.has('rename-table') ? 'receipts' : 'sales',
      item: this.has('rename-column') ? 'article' : 'item',
      cents: this.has('rename-counter') ? 'amount' : 'cents',
    };
  }

  priceBy(edit: 'price' | 'forced-price'): number {
    return 100 + 20 * this.edits.filter((each) => each === edit).length;
  }

  /** Returns the next release, which has at most one further version. */
  with(edits: readonly EditName[]): Build {
    const steps = edits.flatMap((edit, index) => {
      const { names } = new Build([...this.edits, ...edits.slice(0, index)]);
      return EDITS[edit].migration?.(names.sales) ?? [];
    });
    const migration = steps.length === 0 ? [] : [steps.filter((sql) => sql !== '').join('; ')];
    return new Build([...this.edits, ...edits], [...this.migrations, ...migration], this);
  }
}

/** Draws two or three releases, each with up to three edits and some extra ones. At least half of the releases only add. */
export function drawReleases(random: Random, hasForced: boolean): EditName[][] {
  const allowed = (Object.keys(EDITS) as EditName[]).filter(
    (edit) => hasForced || !EDITS[edit].isForced,
  );
  let open = allowed.filter((edit) => !EDITS[edit].isExtra);
  const draw = (among: (edit: EditName) => boolean): EditName => {
    const all = open.some(among) ? open.filter(among) : open;
    const forced = all.filter((edit) => EDITS[edit].isForced);
    const edit = random.pick(forced.length > 0 && random.chance(1, 6) ? forced : all);
    if (!EDITS[edit].repeats) open = open.filter((each) => each !== edit);
    return edit;
  };
  const releases = Array.from({ length: random.pick([2, 2, 2, 3]) }, () => {
    const onlyAdds = random.chance(1, 2);
    return Array.from({ length: 1 + random.below(3) }, (_, at) =>
      draw(onlyAdds ? (at === 0 ? addsValues : isAdditive) : () => true),
    );
  });
  for (const edit of allowed)
    if (EDITS[edit].isExtra && random.chance(1, 2)) random.pick(releases).push(edit);
  return releases;
}
