/**
 * Reports every step of a cluster of cores to the book of invariants, and throws at the first violation.
 * Also checks the roles and results of the cores (I12, I16, I17, I20).
 */

import { assert } from '../../src/base/assert.js';
import { FORCED_ORIGIN, type ForcedEntry, type ForcedLog } from '../../src/log/forced-log.js';
import { numberOf, type TravellingRecord } from '../../src/log/record.js';
import type { ForcedResult } from '../../src/log/results-table.js';
import type { ReplicaEffect } from '../../src/replica/interface/effects.js';
import type { Role } from '../../src/replica/order/state.js';
import { isLater } from '../../src/timestamp/ballot.js';
import type { Update } from '../../src/wire/messages.js';
import { type CountHolders, InvariantBook } from '../invariants/book.js';
import { describeEntry, isSameEntry, type Violation } from '../invariants/names.js';
import type { Travelling } from './greeting.js';
import type { Directory, Node } from './node.js';
import { faultsOfTimestamps } from './replica-checks.js';
import { resultToldBy } from './message-checks.js';

export class ClusterAudit {
  readonly book = new InvariantBook();
  readonly #nodes: readonly Node[];
  readonly #lostDirectories: Directory[] = [];
  readonly #lastSeen = new Map<Node, { commit: number; role: Role }>();
  readonly #updatesByRequest = new Map<number, string>();
  readonly #resultsByUpdate = new Map<string, string>();
  /** The outcomes of the service's forced updates, in order. */
  readonly #executions: string[] = [];

  constructor(nodes: readonly Node[]) {
    this.#nodes = nodes;
  }

  get committed(): number {
    return this.book.committed.length;
  }

  /** Describes the committed entries. */
  get order(): readonly string[] {
    return this.book.committed.map(({ entry }) => describeEntry(entry));
  }

  asked({ requestId, ...id }: Update): void {
    this.#updatesByRequest.set(requestId, numberOf(id));
  }

  started(node: Node): void {
    this.#lastSeen.set(node, { commit: node.state?.forced.log.base ?? 0, role: 'backup' });
  }

  /** Call before a node loses its directory. The entries that the directory held still count for I13. */
  losing({ directory }: Node): void {
    if (directory !== null) this.#lostDirectories.push(directory);
  }

  /** Checks a core after one step. */
  check(node: Node, effects: readonly ReplicaEffect[]): void {
    const { book } = this;
    const { state, place } = node;
    const seen = this.#lastSeen.get(node);
    assert(state !== null && seen !== undefined, `${place} is down, and took a step`);
    for (const effect of effects) {
      if (effect.kind === 'append') this.made(node, effect.record);
      if (effect.kind !== 'persist') continue;
      for (const entry of effect.transition.entries ?? []) failOn(book.names.addEntry(entry));
    }
    const { log, role, durable } = state.forced;
    for (let seq = Math.max(seen.commit, log.base) + 1; seq <= log.commit; seq++) {
      const entry = log.at(seq);
      assert(entry !== undefined, `I11: ${place} has no entry ${seq}, which is committed`);
      failOn(book.commit(place, entry, log.lnv, this.#countHolders));
    }
    seen.commit = log.commit;
    const isAhead = durable.commit > log.commit || isLater(durable.lnv, log.lnv);
    assert(!isAhead, `I12: the disk of ${place} is ahead of it`);
    if (role === 'starting' && seen.role !== role) {
      failOn(book.beginView(log.view, state.self.origin));
      failOn(book.checkLog(place, log.view, (entry) => holds(log, entry)));
    }
    seen.role = role;
    const isLeading = role === 'primary' || role === 'starting';
    const { owner } = log.view;
    assert(!isLeading || owner === state.self.memberId, `I14: ${place} leads a view of ${owner}`);
    // A core may end because it holds void records.
    if (effects.some(({ kind }) => kind === 'end' || kind === 'halt')) return;
    failOn(faultsOfTimestamps(state)[0] ?? null);
  }

  /** Checks a record that a node appends. A record appears at its origin first. */
  made({ state }: Node, record: TravellingRecord): void {
    const { origin, seq } = record;
    const isKnown = this.book.names.hasRecord(record);
    assert(
      isKnown || origin === state?.self.origin,
      `I1: ${origin}:${seq} was seen first elsewhere`,
    );
    failOn(this.book.storeRecord(record));
  }

  /** Checks that a forced update has the same outcome at every node. */
  executed({ place, service: { done } }: Node, result: ForcedResult): void {
    const outcome = `${done.at(-1)} ${JSON.stringify(result)}`;
    const known = this.#executions[done.length - 1] ?? outcome;
    assert(known === outcome, `I17: ${place} computed ${outcome}, other nodes ${known}`);
    this.#executions[done.length - 1] = outcome;
  }

  /** Checks a message that leaves a core. */
  sent({ state, place }: Node, message: Travelling): void {
    const { book } = this;
    assert(state !== null, `${place} is down, and sent a message`);
    if (message.kind === 'acknowledged') {
      const update = this.#updatesByRequest.get(message.requestId);
      if (update !== undefined)
        failOn(book.acknowledge(update, state.self.memberId, message.epoch));
    }
    // After a recovery, timestamps count forced updates under another origin.
    if (state.membership.generation > 0) return;
    if (message.kind === 'answer') {
      const shown = message.valueTimestamp.get(FORCED_ORIGIN);
      assert(shown <= this.committed, `I20: ${place} shows the uncommitted entry ${shown}`);
    }
    const returned = resultToldBy(message, (id) => this.#updatesByRequest.get(id) ?? '?');
    if (returned === null) return;
    const { update, seq, result } = returned;
    assert(book.updateAt(seq) === update, `I20: ${place} returns ${result} of ${update} at ${seq}`);
    failOn(book.checkCurrentMajority(seq, this.#countHolders));
    const text = `${result}, at ${seq}`;
    const known = this.#resultsByUpdate.get(update) ?? text;
    assert(known === text, `I16: ${update} returned "${known}" and "${text}"`);
    this.#resultsByUpdate.set(update, text);
  }

  readonly #countHolders: CountHolders = (entry, members) => {
    const present = this.#nodes.flatMap(({ directory }) => directory ?? []);
    const holders = [...present, ...this.#lostDirectories].filter(({ disk }) =>
      holds(disk.forced, entry),
    );
    return members.filter(({ id }) => holders.some(({ member }) => member === id)).length;
  };
}

/** A snapshot holds the entries up to the log's base. */
const holds = (log: ForcedLog, entry: ForcedEntry): boolean =>
  entry.seq <= log.base || isSameEntry(entry, log.at(entry.seq));

function failOn(violation: Violation): void {
  assert(violation === null, violation ?? '');
}
