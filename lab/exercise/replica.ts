/** The replica around a student's four functions: the plain protocol of the lazy replication paper, in memory. */

import type * as Skeleton from '../../examples/own-replica.js';
import type { LogRecord, Replica as Name, Timestamp } from '../../examples/own-replica.js';
import { describeRecord, describeTimestamp, NAMES, ZERO } from './notation.js';

export type Functions = Pick<typeof Skeleton, 'merge' | 'isStable' | 'chooseGossip' | 'mayDiscard'>;

export interface Gossip {
  readonly sender: Name;
  readonly replicaTS: Timestamp;
  readonly records: readonly LogRecord[];
}

const timestampOf = ({ origin, seq, prev }: LogRecord): Timestamp => ({ ...prev, [origin]: seq });

export class Replica {
  readonly name: Name;
  log: readonly LogRecord[] = [];
  replicaTS = ZERO;
  valueTS = ZERO;
  /** The timestamp table: the latest replicaTS that each peer has reported. */
  readonly table: Map<Name, Timestamp>;
  /** The service's state. A second record of an update adds nothing to it. */
  readonly words = new Set<string>();
  readonly #executed = new Set<LogRecord>();
  readonly #functions: Functions;
  readonly #note: (text: string) => void;

  constructor(name: Name, functions: Functions, note: (text: string) => void) {
    this.name = name;
    this.table = new Map(NAMES.filter((peer) => peer !== name).map((peer) => [peer, ZERO]));
    this.#functions = functions;
    this.#note = (text) => note(`${name} ${text}`);
  }

  /** Logs an update at once, even if its dependencies are missing. Returns the timestamp for the client. */
  update(word: string, prev: Timestamp): Timestamp {
    const record = { origin: this.name, seq: this.replicaTS[this.name] + 1, prev, word };
    this.replicaTS = { ...this.replicaTS, [this.name]: record.seq };
    this.log = [...this.log, record];
    this.#note(`logs ${describeRecord(record)} with prev ${describeTimestamp(prev)}`);
    this.#advance([record]);
    return timestampOf(record);
  }

  /** The timestamp table in words. */
  get reports(): string {
    return Array.from(
      this.table,
      ([peer, report]) => `${peer} has reported ${describeTimestamp(report)}`,
    ).join(', and ');
  }

  /** Whether the state reflects all that a client has seen. */
  mayAnswer(prev: Timestamp): boolean {
    return NAMES.every((name) => prev[name] <= this.valueTS[name]);
  }

  gossipFor(peer: Name): Gossip {
    const records = this.#functions.chooseGossip(this.log, this.table.get(peer) ?? ZERO);
    return { sender: this.name, replicaTS: this.replicaTS, records };
  }

  /** Trusts that the message has every record which its replicaTS counts and this replica lacks. */
  receive({ sender, replicaTS, records }: Gossip): void {
    const { merge } = this.#functions;
    const arrived = records.filter(({ origin, seq }) => seq > this.replicaTS[origin]);
    this.log = [...this.log, ...arrived];
    const before = describeTimestamp(this.replicaTS);
    this.replicaTS = merge(this.replicaTS, replicaTS);
    const after = describeTimestamp(this.replicaTS);
    if (after !== before) this.#note(`changes its replicaTS from ${before} to ${after}`);
    this.table.set(sender, merge(this.table.get(sender) ?? ZERO, replicaTS));
    this.#advance(arrived);
  }

  #advance(arrived: readonly LogRecord[]): void {
    for (let record = this.#nextStable(); record; record = this.#nextStable())
      this.#execute(record);
    for (const record of arrived.filter((each) => !this.#executed.has(each)))
      this.#note(
        `holds ${describeRecord(record)} back: with prev ${describeTimestamp(record.prev)}, it is not stable at valueTS ${describeTimestamp(this.valueTS)}`,
      );
    this.log = this.log.filter((record) => !this.#discards(record));
  }

  #nextStable(): LogRecord | undefined {
    const { isStable } = this.#functions;
    return this.log.find((record) => !this.#executed.has(record) && isStable(record, this.valueTS));
  }

  #execute(record: LogRecord): void {
    this.#executed.add(record);
    this.words.add(record.word);
    this.valueTS = this.#functions.merge(this.valueTS, timestampOf(record));
    this.#note(
      `executes ${describeRecord(record)}, and has valueTS ${describeTimestamp(this.valueTS)}`,
    );
  }

  #discards(record: LogRecord): boolean {
    if (!this.#executed.has(record)) return false;
    if (!this.#functions.mayDiscard(record, [...this.table.values()])) return false;
    this.#note(`discards ${describeRecord(record)}: ${this.reports}`);
    return true;
  }
}
