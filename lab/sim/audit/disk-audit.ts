/**
 * What must hold for the log on one disk, after every write to it:
 * - I2, I3: it has no gaps and is causally closed at every length: a disk with a record also has its
 *   dependencies. A4: an alias stands after a record with its body.
 * - I12: the promised view, the last normal view and the commit number never go back.
 * - I15: an entry depends on nothing that is not on the same disk.
 * Each write is also reported to the book of invariants, which compares the disks.
 */

import { InvariantError } from '../../../src/base/assert.js';
import type { MemberId, Origin } from '../../../src/base/ids.js';
import {
  FORCED_ORIGIN,
  type ForcedEntry,
  ForcedLog,
  type ForcedTransition,
  type KeptForced,
} from '../../../src/log/forced-log.js';
import type { Configuration } from '../../../src/log/membership.js';
import { idOf, isAlias, keyOf, type TravellingRecord } from '../../../src/log/record.js';
import type { SnapshotState } from '../../../src/replica/state.js';
import { isSameBallot } from '../../../src/timestamp/ballot.js';
import { TimestampBuilder } from '../../../src/timestamp/vector-timestamp.js';
import { decodeGroup } from '../../../src/wire/journal-group.js';
import { firstViolation, type InvariantBook } from '../../invariants/book.js';
import { nameOfEntry, type Violation } from '../../invariants/names.js';

export class DiskAudit {
  readonly #book: InvariantBook;
  /** Whose directory it is. */
  readonly #member: MemberId;
  readonly #received: TimestampBuilder;
  readonly #bodies: Set<string>;
  readonly #forced: ForcedLog;
  /** The configurations in the log. A truncation removes them. */
  #configurations: readonly { readonly seq: number; readonly brought: Configuration }[] = [];
  /** The snapshot's configuration. */
  readonly #first: Configuration | null;

  /** Audits a directory that was created from `snapshot`. */
  static of(book: InvariantBook, member: MemberId, snapshot: SnapshotState): DiskAudit {
    const { log, forced, membership } = snapshot;
    if (membership !== null) book.found(membership);
    const received = new TimestampBuilder(log.collected);
    const bodies = new Set(log.bodies.map(keyOf));
    const configuration = membership?.configuration ?? null;
    return new DiskAudit(book, member, { received, bodies, forced, configuration });
  }

  private constructor(
    book: InvariantBook,
    member: MemberId,
    held: {
      readonly received: TimestampBuilder;
      readonly bodies: Set<string>;
      readonly forced: KeptForced | null;
      readonly configuration: Configuration | null;
    },
  ) {
    this.#book = book;
    this.#member = member;
    this.#received = held.received;
    this.#bodies = held.bodies;
    this.#forced = held.forced === null ? new ForcedLog() : new ForcedLog(held.forced);
    this.#first = held.configuration;
  }

  /** Returns an independent audit for a copy of the disk. */
  copy(): DiskAudit {
    const copy = new DiskAudit(this.#book, this.#member, {
      received: new TimestampBuilder(this.#received.value()),
      bodies: new Set(this.#bodies),
      forced: { ...this.#forced.kept(), entries: [...this.#forced.kept().entries] },
      configuration: this.#first,
    });
    copy.#configurations = this.#configurations;
    return copy;
  }

  /** Checks a journal group that has reached the disk. */
  take(bytes: Uint8Array): Violation {
    const { records, transitions } = decodeGroup(bytes);
    // A group is atomic, so its records may depend on its commits. Those include the entries before a recovery.
    const commit = this.#commitAfter(transitions);
    for (let generation = this.#book.membership?.generation ?? 0; generation >= 0; generation--)
      this.#received.advance(`!${generation}` as Origin, commit);
    return (
      firstViolation(records, (record) => this.#takeRecord(record)) ??
      firstViolation(transitions, (transition) => this.#takeTransition(transition))
    );
  }

  /** Entries that it knows to be committed. */
  get commit(): number {
    return this.#forced.commit;
  }

  /** The newest one in its log. */
  get #configuration(): Configuration | null {
    return this.#configurations.at(-1)?.brought ?? this.#first;
  }

  holds(origin: Origin, seq: number): boolean {
    return this.#received.get(origin) >= seq;
  }

  #commitAfter(transitions: readonly ForcedTransition[]): number {
    return Math.max(this.#forced.commit, ...transitions.map(({ commit = 0 }) => commit));
  }

  #takeRecord(record: TravellingRecord): Violation {
    const { origin, seq, prev } = record;
    const name = `${origin}:${seq}`;
    if (seq !== this.#received.get(origin) + 1) {
      return `I2: ${this.#member} holds ${name} with a gap before`;
    }
    const missing = this.#book.missingOrigin(prev, this.#received);
    if (missing !== null) return `I3: ${this.#member} holds ${name} without its ${missing}`;
    const key = keyOf(idOf(record));
    if (!isAlias(record)) this.#bodies.add(key);
    else if (!this.#bodies.has(key)) {
      return `A4: ${this.#member} holds the alias ${name} without its body`;
    }
    this.#received.advance(origin, seq);
    const problem = this.#book.storeRecord(record);
    return problem === null ? null : `${problem} (at ${this.#member})`;
  }

  #takeTransition(transition: ForcedTransition): Violation {
    const before = this.#forced.commit;
    const { keep = Number.POSITIVE_INFINITY } = transition;
    this.#configurations = this.#configurations.filter(({ seq }) => seq <= keep);
    try {
      this.#forced.apply(transition);
    } catch (error) {
      if (!(error instanceof InvariantError)) throw error;
      return `I12: ${error.message} (at ${this.#member})`;
    }
    const problem = this.#entriesProblem(transition.entries ?? []) ?? this.#viewProblem(transition);
    if (problem !== null) return `${problem} (at ${this.#member})`;
    return firstViolation(this.#forced.slice(before + 1, this.#forced.commit), (entry) =>
      this.#book.commit(this.#member, entry, this.#forced.lnv, this.#book.countPastHolders),
    );
  }

  #entriesProblem(entries: readonly ForcedEntry[]): Violation {
    for (const entry of entries) {
      const problem = this.#book.storeEntry(entry, this.#member);
      if (problem !== null) return problem;
      if (entry.kind === 'change' && 'configuration' in entry.change) {
        const { configuration: brought } = entry.change;
        this.#configurations = [...this.#configurations, { seq: entry.seq, brought }];
      }
      const origin = this.#book.missingOrigin(entry.prev, this.#received);
      if (origin === null || origin === FORCED_ORIGIN) continue;
      return `I15: entry ${nameOfEntry(entry)} is in a log without its ${origin}`;
    }
    return null;
  }

  #viewProblem({ view, lnv }: ForcedTransition): Violation {
    if (view !== undefined) this.#book.promiseView(view, this.#member);
    if (lnv === undefined || lnv.owner !== this.#member) return null;
    // A replica that restores its own view from its peers does not begin the view again.
    if (!isSameBallot(lnv, this.#forced.view) || this.#book.hasBegun(lnv)) return null;
    const configuration = this.#configuration;
    if (configuration === null) return null;
    return this.#book.beginView(lnv, this.#member) ?? this.#book.checkPromises(lnv, configuration);
  }
}
