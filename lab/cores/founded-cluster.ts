/**
 * Cores that found, join, leave and rejoin a cluster. This is the simplest model of a replica's life: directories,
 * snapshots for joiners, and the answer to retired identities.
 */

import { assert } from '../../src/base/assert.js';
import { memberOf, type Name, type Origin } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import { isAlias, type LogRecord } from '../../src/log/record.js';
import type { ReplicaEffect } from '../../src/replica/interface/effects.js';
import type { LinkId } from '../../src/replica/interface/events.js';
import { snapshotForJoiner } from '../../src/replica/snapshots.js';
import type { ReplicaState } from '../../src/replica/state.js';
import { Cluster, type ClusterInit, type Ending } from './cluster.js';
import { foundation, retirementFor } from './identities.js';
import type { Parcel } from './network.js';
import { copyOf, type Directory, newDirectory, Node } from './node.js';

export interface FoundedClusterInit extends ClusterInit {
  /** From the choice of a donor to the start on its donation. */
  readonly donationMs?: (random: Random) => number;
}

export class FoundedCluster extends Cluster {
  /** Every end of a process or identity that a core has asked for. */
  readonly ends: { readonly place: string; readonly reason: string; readonly message: string }[] =
    [];
  readonly #donationMs: (random: Random) => number;

  constructor({ donationMs = () => 20, ...init }: FoundedClusterInit = {}) {
    super(init);
    this.#donationMs = donationMs;
  }

  // ---- Nodes ----

  /** The primary of the latest view, if it can order. */
  get primary(): Node | null {
    return this.readyLeader;
  }

  /** The members' names, according to the core with the most commits. */
  get members(): readonly string[] {
    return this.#newest.membership.configuration.members.map(({ name }) => name).toSorted();
  }

  get epoch(): number {
    return this.#newest.membership.configuration.epoch;
  }

  get #newest(): ReplicaState {
    const states = this.running.flatMap(({ state }) => (state === null ? [] : [state]));
    const [first] = states.toSorted((a, b) => b.forced.log.commit - a.forced.log.commit);
    assert(first !== undefined, 'nobody runs');
    return first;
  }

  isMember({ state }: Node): boolean {
    if (state === null) return false;
    const { members } = state.membership.configuration;
    return members.some(({ id }) => id === state.self.memberId);
  }

  /** Waits until exactly these replicas are the claimed members of an activated configuration. */
  settleAt(...names: readonly string[]): void {
    const wanted = names.toSorted().join(' ');
    this.until(`members ${wanted}`, () => {
      if (this.primary === null || this.members.join(' ') !== wanted) return false;
      return names.every((name) => {
        const node = this.running.find((each) => each.name === name && this.isMember(each));
        const { membership, label } = node?.state ?? {};
        return (
          membership?.isActivated === true &&
          membership.configuration.epoch === this.epoch &&
          label?.epoch === this.epoch &&
          label.isStartGranted
        );
      });
    });
  }

  // ---- Processes and directories ----

  /** Founds the cluster. */
  found(name: string): Node {
    const node = this.#add(name);
    const member = this.newMember(node.name);
    const snapshot = foundation([{ name: node.name, id: member, address: name }]);
    node.directory = newDirectory(node.name, member, snapshot);
    this.audit.book.found(snapshot.membership);
    this.start(name);
    return node;
  }

  /** Starts a process without data. It copies a member's snapshot and asks to join. */
  join(place: string, joins: 'add' | 'replace' = 'add'): Node {
    const node = this.nodes.find((each) => each.place === place) ?? this.#add(place);
    assert(node.state === null, `${place} runs`);
    node.directory = null;
    node.wants = joins;
    this.#takeSnapshot(node);
    return node;
  }

  #takeSnapshot(node: Node): void {
    const { life, name } = node;
    this.time.after(50, () => {
      if (node.life !== life || node.wants === null) return;
      if (this.running.some((each) => each.name === name)) {
        // A donor rejects a joiner whose name is in use.
        node.wants = null;
        node.ended = 'duplicate name';
        return;
      }
      const donors = this.running.filter((each) => this.isMember(each));
      const donor = donors.length === 0 ? null : this.random.pick(donors);
      if (donor?.state == null || this.links.isSevered(donor.place, node.place)) {
        return this.#takeSnapshot(node);
      }
      const snapshot = snapshotForJoiner(donor.state);
      const service = donor.service.copy();
      this.time.after(this.#donationMs(this.random), () => {
        if (node.life !== life || node.wants === null) return;
        const more = { joins: node.wants, service };
        node.directory = newDirectory(name, this.newMember(name), snapshot, more);
        node.wants = null;
        this.start(node.place);
      });
    });
  }

  /** Deletes the directory of a stopped process. */
  loseDisk(place: string): void {
    const node = this.node(place);
    assert(node.state === null, `${place} runs`);
    this.audit.losing(node);
    node.directory = null;
    node.takenOver = [];
  }

  /** Copies a directory for `putBack` or `clone`. */
  backUp(place: string): Directory {
    const { directory, name } = this.node(place);
    assert(directory !== null, `${place} has no data`);
    return copyOf(name, directory);
  }

  putBack(place: string, directory: Directory): void {
    const node = this.node(place);
    assert(node.state === null, `${place} runs`);
    this.audit.losing(node);
    node.directory = copyOf(node.name, directory);
  }

  /** A second process on a copy of a directory. */
  clone(place: string, directory: Directory): Node {
    const { name } = this.node(place);
    const node = this.#add(name, `${place}-clone-${this.nextNonce++}`);
    node.directory = copyOf(name, directory);
    this.start(node.place);
    return node;
  }

  /** Asks the primary to retire a member, and returns the request's id. */
  retire(name: string, force = false): number {
    const { primary } = this;
    assert(primary !== null, 'there is no primary');
    const wish = { kind: 'change-members', requestId: 0, action: 'retire', force } as const;
    return this.say(primary.place, { ...wish, name: name as Name });
  }

  #add(name: string, place = name): Node {
    const node = new Node(name, place);
    this.nodes.push(node);
    return node;
  }

  // ---- Identities ----

  /** Answers the greeting of a retired replica, and hangs up. */
  protected override receive(node: Node, link: LinkId, parcel: Parcel): void {
    const { state, place } = node;
    const isMet = parcel?.kind === 'greeting' && state !== null;
    const retirement = isMet ? retirementFor(state, parcel.counterpart) : null;
    if (retirement === null) return super.receive(node, link, parcel);
    this.network.send(place, link, retirement);
    this.network.hangUp(place, link);
  }

  protected override onDone(node: Node, effects: readonly ReplicaEffect[]): void {
    super.onDone(node, effects);
    const records = node.takenOver;
    const isBusy = effects.some(({ kind }) => kind === 'execute');
    if (records.length === 0 || isBusy || !this.isMember(node)) return;
    // Resubmit the updates that only the previous identity held.
    node.takenOver = [];
    this.step(node, { kind: 'resubmit', records });
  }

  /** Stops the process. If only its identity has ended, the process joins again. */
  protected onEnd(node: Node, end: Ending): void {
    const { state, directory, place, name } = node;
    const reason = end.kind === 'halt' ? 'halt' : end.reason;
    this.ends.push({ place, reason, message: end.message });
    const isNamed = state?.membership.configuration.members.some((each) => each.name === name);
    this.crash(place, (unwritten) => unwritten);
    node.ended = reason;
    if (end.kind === 'halt' || reason === 'removed' || state === null || directory === null) return;
    node.takenOver = [...node.takenOver, ...ownAbove(state, directory, end.finals)];
    this.audit.losing(node);
    node.directory = null;
    node.wants = isNamed === true ? 'replace' : 'add';
    this.#takeSnapshot(node);
  }
}

/** Lists the replica's own records above the finals of its origins. */
function ownAbove(
  { log }: ReplicaState,
  { member, disk }: Directory,
  finals: readonly { readonly origin: Origin; readonly final: number }[],
): LogRecord[] {
  const countOf = new Map(finals.map(({ origin, final }) => [origin, final]));
  return disk.records.flatMap((record) => {
    const { origin, seq } = record;
    if (memberOf(origin) !== member || seq <= (countOf.get(origin) ?? 0)) return [];
    const body = isAlias(record) ? log.find(record.id)?.body : record.body;
    return body === undefined ? [] : [{ origin, seq, prev: record.prev, body }];
  });
}

/** Founds a cluster at `rm-1`, and lets the other replicas join one by one. */
export function clusterOf(count: number, init: FoundedClusterInit = {}): FoundedCluster {
  const cluster = new FoundedCluster(init);
  cluster.found('rm-1');
  const names = ['rm-1'];
  for (let i = 2; i <= count; i++) {
    cluster.join(`rm-${i}`);
    names.push(`rm-${i}`);
    cluster.settleAt(...names);
  }
  return cluster;
}
