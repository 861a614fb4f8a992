/** The keys of the journal's metadata, and the forms of their values. Keys and field names are a stored format. */

import * as z from 'zod';
import { REJOIN_CLUSTER } from '../../base/text/damage-remedies.js';
import { damaged } from '../../base/errors.js';
import type { MemberId, Origin } from '../../base/ids.js';
import { orElse } from '../../base/or-else.js';
import { DECLARATIONS, TABLE_FORMS } from '../../engine/releases/index.js';
import type { Journal } from '../../platform/ports/journal.js';
import { REJOIN_REASONS } from '../../replica/interface/events.js';
import { pack, unpack } from '../../wire/msgpack.js';

const origin = z.custom<Origin>((raw) => typeof raw === 'string');
const count = z.tuple([origin, z.number()]).readonly();
const listOf = <Item extends z.ZodType>(item: Item) => z.array(item).readonly();

const SCHEMAS = {
  /** The number of starts, which exposes an older copy of the disk. */
  boot: z.int(),
  /** A member's latest starts (rule L5). */
  starts: listOf(z.object({ number: z.number(), nonce: z.string() })),
  /** The records that damage has cost, until all are back (rule B12). */
  'must-recover': listOf(count),
  /** The external database of the state. */
  'state-kept-in': z.string(),
  /** How the machine of the latest start rounds (rule A35). */
  arithmetic: z.string(),
  /** The service's code at the latest start, and when a start last had other code than its predecessor (rule A35). */
  code: z.object({ digest: z.string(), changedAtMs: z.number().nullable() }),
  /** The JSON Schema of each object column at the latest start, by `table.column` of that version, and `all` that have run, by its identity (rule N18). */
  'object-columns': z.object({
    version: z.number(),
    shapes: z.record(z.string(), z.string()),
    all: z.record(z.string(), listOf(z.string())).optional(),
  }),
  /** The tables and version at the latest accepted start, the tables that only other builds declare, and a mark for each declaration that has run (rule N18). */
  tables: z.object({
    declarations: DECLARATIONS,
    hidden: TABLE_FORMS,
    ran: listOf(z.string()),
    version: z.number().optional(),
  }),
  /** The names that a start has dropped, and how far the earlier build had got in both logs (rule N4). */
  drops: listOf(z.object({ names: listOf(z.string()), causal: listOf(count), forced: z.number() })),
  /** The scope of each table with files at the latest start. */
  'file-scopes': listOf(z.tuple([z.string(), z.string(), z.number()]).readonly()),
  /** The donor of a rebuild. Without it, a crash would turn the rebuild into a retirement (rule C6). */
  'rebuild-from': z.custom<MemberId>((raw) => typeof raw === 'string'),
  /** The older cluster of a founder, until an operator chooses between the two (rule C1). */
  'first-cluster': z.object({
    clusterId: z.string(),
    teller: z.string(),
    addresses: listOf(z.string()),
  }),
  /** The members of epoch 1, if the snapshot knows them by name alone (rule C7). */
  founders: listOf(z.custom<MemberId>((raw) => typeof raw === 'string')),
  /** This identity is over, so no later start may meet a peer (rule L1). */
  misfit: z.object({
    reason: z.enum(REJOIN_REASONS),
    message: z.string(),
    /** The starts that ran on a disk which had lost data. Their stamps may lie below the identity's floor (rule L2). */
    doubted: z.union([listOf(origin), z.literal('all')]),
    /** The last record of each own origin that damaged files have shown. */
    counts: listOf(count),
    /** For an origin, the unreadable writes that follow its last readable record. Each may have held a further record. */
    unreadable: listOf(z.tuple([origin.nullable(), z.number()]).readonly()),
    /** An older copy's origin, and its confirmed records. The original may have used the later positions (rule L5). */
    confirmed: count.optional(),
  }),
  /** `hearsay upgrade` has replayed the logs. This holds up to the start with the number `boot` (rule N5). */
  upgrade: z.object({ boot: z.int(), without: listOf(z.string()), isAlone: z.boolean() }),
  /** What this replica's rejoins have lost (rule L3). */
  'last-return': z.object({
    /** The time of the latest loss. */
    atMs: z.number(),
    /** An estimate of the lost updates. */
    lost: z.number(),
    /** The start of a history that did not reach the backup of a restored cluster. */
    historyFromMs: z.number().nullable(),
    /** A home's decisions may be lost, or another site may have decided meanwhile (rule Q9). */
    mayRepeat: z.boolean().optional(),
  }),
};

/** The owners of these values decode them, because they have own encodings or tolerate an unreadable value. */
export const OTHER_KEYS = {
  /** The updates that an identity inherits, until they are in its own log (rule D7). Further parts end in `-1`, `-2`. */
  inherited: 'resubmit',
  /** The records that followed damage in this identity's journal (rule L3), also in parts. */
  salvaged: 'salvaged',
  signatures: 'signatures',
  membersSeen: 'members-seen',
  overruns: 'overruns',
  branchReports: 'branch-reports',
} as const;

type Key = keyof typeof SCHEMAS;
export type Metadata<Of extends Key> = z.output<(typeof SCHEMAS)[Of]>;

/** Returns null if the key has no value. Rejects with FatalError if the value is damaged. */
export async function readMetadata<Of extends Key>(
  journal: Pick<Journal, 'readMeta'>,
  key: Of,
): Promise<Metadata<Of> | null> {
  const bytes = await journal.readMeta(key);
  if (bytes === null) return null;
  const value: unknown = orElse(() => SCHEMAS[key].parse(unpack(bytes)), null);
  if (value !== null) return value as Metadata<Of>;
  throw damaged(
    { what: `the value "${key}" in the data directory is malformed`, key },
    REJOIN_CLUSTER,
  );
}

export const metadataEntry = <Of extends Key>(
  key: Of,
  value: Metadata<Of>,
): [key: string, value: Uint8Array] => [key, pack(value)];

/** Null deletes the value. */
export const writeMetadata = <Of extends Key>(
  journal: Pick<Journal, 'writeMeta'>,
  key: Of,
  value: Metadata<Of> | null,
): Promise<void> => journal.writeMeta(key, value === null ? null : pack(value));
