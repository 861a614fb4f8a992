/** Cores whose members are given once for all. All of them run and are connected at the beginning. */

import { assert } from '../../src/base/assert.js';
import type { MemberId, Name } from '../../src/base/ids.js';
import { founded } from '../../src/log/membership.js';
import { EMPTY_SNAPSHOT } from '../../src/replica/state.js';
import { Cluster, type ClusterInit, type Ending } from './cluster.js';
import { copyOf, newDirectory, Node } from './node.js';

export interface GivenClusterInit extends ClusterInit {
  /** @default 3 */
  readonly members?: number;
  /** Start no process yet. */
  readonly down?: boolean;
}

export class GivenCluster extends Cluster {
  protected readonly given: readonly Name[];

  constructor({ members = 3, down = false, ...init }: GivenClusterInit = {}) {
    super(init);
    for (let number = 1; number <= members; number++) {
      const node = new Node(`rm-${number}`);
      node.directory = this.#emptyDirectory(node);
      this.nodes.push(node);
    }
    this.given = this.nodes.map(({ name }) => name);
    const anonymous = this.given.map((name) => ({ name, id: null, address: name }));
    this.watch.book.found(founded(anonymous, 1));
    if (down) return;
    for (const name of this.given) this.start(name);
    this.links.connect();
  }

  /** The primary of the latest view, or null. */
  get primary(): Name | null {
    return this.leader?.name ?? null;
  }

  /** Waits for a primary that can order; answers its name. */
  elect(withinMs = 20_000): Name {
    const isReady = (): boolean => {
      const forced = this.leader?.state?.forced;
      return forced !== undefined && forced.executed >= forced.noOpSeq;
    };
    this.until('a primary', isReady, withinMs);
    return this.primary as Name;
  }

  /** The directory of a process that is down is gone: it comes back as another member. */
  loseDisk(name: string): void {
    const node = this.node(name);
    assert(node.state === null, `${name} runs`);
    node.directory = this.#emptyDirectory(node);
    this.watch.lostDisks++;
  }

  /** Damage: only the first `kept` items are left, and the process is told so at its start. */
  damageDisk(name: string, kept: number): void {
    const node = this.node(name);
    const { directory } = node;
    assert(node.state === null && directory !== null, `${name} runs`);
    assert(kept < directory.disk.synced, `${name} holds no more than that`);
    node.directory = copyOf(node.name, directory, kept);
    this.watch.lostDisks++;
  }

  #emptyDirectory({ name }: Node) {
    return newDirectory(name, `${name}.d${this.nextNonce++}` as MemberId, EMPTY_SNAPSHOT);
  }

  protected onEnd({ place }: Node, { kind, message }: Ending): void {
    assert(false, `${place} asks for ${kind}, and its members are given: ${message}`);
  }
}
