/** A cluster of cores that starts formed, with all members running and connected. Its members never change. */

import { assert } from '../../src/base/assert.js';
import type { Name } from '../../src/base/ids.js';
import { Cluster, type ClusterInit, type Ending } from './cluster.js';
import { copyOf, type Node } from './node.js';
import { Stock } from './stock.js';

export interface FormedClusterInit extends ClusterInit {
  /** @default 3 */
  readonly members?: number;
}

export class FormedCluster extends Cluster {
  constructor({ members: count = 3, ...init }: FormedClusterInit = {}) {
    super(init);
    this.form(count, new Stock());
  }

  /** The primary of the latest view, or null. */
  get primary(): Name | null {
    return this.leader?.name ?? null;
  }

  /** Waits for a primary that can order, and returns its name. */
  elect(withinMs = 20_000): Name {
    this.until('a primary', () => this.readyLeader !== null, withinMs);
    return this.primary as Name;
  }

  /** Keeps only the first `kept` items on a disk. The replica learns of the damage at its next start. */
  damageDisk(name: string, kept: number): void {
    const node = this.node(name);
    const { directory } = node;
    assert(node.state === null && directory !== null, `${name} runs`);
    assert(kept < directory.disk.synced, `${name} holds no more than ${kept} items`);
    this.audit.losing(node);
    node.directory = copyOf(node.name, directory, kept);
  }

  protected onEnd({ place }: Node, { kind, message }: Ending): void {
    assert(false, `unexpected ${kind} of ${place}: ${message}`);
  }
}
