/** The ordinary edits that a team makes to its service, and the builds that result from them. */

import type { Random } from '../../../src/base/random.js';

interface Edit {
  /** Returns the SQL for the table of sales under its present name. An edit with a migration raises the version. */
  readonly migration?: (sales: string) => string;
  /** Equal arguments write other values afterwards, so replicas that run `apply` themselves may diverge. */
  readonly changesEffects?: true;
  readonly isForced?: true;
  readonly repeats?: true;
}

export const UNIQUE_SEATS = 'CREATE UNIQUE INDEX seats ON bookings (seat)';

const TABLE = {
  trim: {},
  'lower-case': {},
  'new-default': {},
  'nested-default': {},
  'optional-to-default': {},
  'looser-bound': {},
  'tighter-bound': { migration: () => '' },
  'optional-field': {},
  'default-field': { migration: () => '', changesEffects: true },
  price: { changesEffects: true, repeats: true },
  'new-column': { migration: () => '' },
  'filled-column': { migration: () => '', changesEffects: true },
  'rename-column': { migration: (sales) => `ALTER TABLE ${sales} RENAME COLUMN item TO article` },
  'rename-counter': { migration: () => 'ALTER TABLE tallies RENAME COLUMN cents TO amount' },
  'rename-table': { migration: () => 'ALTER TABLE sales RENAME TO receipts' },
  'drop-column': { migration: (sales) => `ALTER TABLE ${sales} DROP COLUMN till` },
  'drop-table': { migration: () => 'DROP TABLE drafts' },
  'forced-price': { isForced: true, changesEffects: true, repeats: true },
  'forced-column': {
    isForced: true,
    migration: () =>
      'ALTER TABLE bookings ADD COLUMN block INTEGER; UPDATE bookings SET block = seat / 10',
  },
  'unique-index': { isForced: true, changesEffects: true, migration: () => UNIQUE_SEATS },
} satisfies Record<string, Edit>;

export type EditName = keyof typeof TABLE;
const EDITS: Readonly<Record<EditName, Edit>> = TABLE;

/** One state of the service's code. */
export class Build {
  /** All edits since the first build. */
  readonly edits: readonly EditName[];
  readonly migrations: readonly string[];

  constructor(edits: readonly EditName[] = [], migrations: readonly string[] = []) {
    this.edits = edits;
    this.migrations = migrations;
  }

  has(edit: EditName): boolean {
    return this.edits.includes(edit);
  }

  get changesEffects(): boolean {
    return this.edits.some((edit) => EDITS[edit].changesEffects);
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
    return new Build([...this.edits, ...edits], [...this.migrations, ...migration]);
  }
}

/** Draws two or three releases, each with up to three edits. */
export function drawReleases(random: Random, hasForced: boolean): EditName[][] {
  let open = (Object.keys(EDITS) as EditName[]).filter(
    (edit) => hasForced || !EDITS[edit].isForced,
  );
  const draw = (): EditName => {
    const forced = open.filter((edit) => EDITS[edit].isForced);
    const edit = random.pick(hasForced && random.chance(1, 6) ? forced : open);
    if (!EDITS[edit].repeats) open = open.filter((each) => each !== edit);
    return edit;
  };
  return Array.from({ length: random.pick([2, 2, 2, 3]) }, () =>
    Array.from({ length: 1 + random.below(3) }, draw),
  );
}
