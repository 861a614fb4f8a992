/** Keeps cores connected, except for the pairs that a test has severed. */

import { greetingOf } from './greeting.js';
import type { Network } from './network.js';
import type { Node } from './node.js';
import type { VirtualTime } from './virtual-time.js';

/** The interval between attempts to reconnect. */
const RECONNECT_MS = 50;

export class Links {
  readonly #nodes: readonly Node[];
  readonly #network: Network;
  readonly #time: VirtualTime;
  readonly #severed = new Set<string>();

  constructor(nodes: readonly Node[], network: Network, time: VirtualTime) {
    this.#nodes = nodes;
    this.#network = network;
    this.#time = time;
    this.#keepConnected();
  }

  /** Disconnects two cores until `mend`. */
  sever(a: string, b: string): void {
    this.#severed.add(pairOf(a, b));
    this.#network.sever(a, b);
  }

  /** A severed pair may be connected again. */
  mend(a: string, b: string): void {
    this.#severed.delete(pairOf(a, b));
  }

  isSevered(a: string, b: string): boolean {
    return this.#severed.has(pairOf(a, b));
  }

  /** Only these pairs are connected from now on. */
  only(pairs: readonly (readonly [string, string])[]): void {
    const kept = new Set(pairs.map(([a, b]) => pairOf(a, b)));
    this.#eachPair(({ place: a }, { place: b }) => {
      if (kept.has(pairOf(a, b))) this.mend(a, b);
      else this.sever(a, b);
    });
    this.connect();
  }

  /** Cuts these places off from all others, but not from each other. */
  isolate(...places: readonly string[]): void {
    this.#eachPair(({ place: a }, { place: b }) => {
      if (places.includes(a) !== places.includes(b)) this.sever(a, b);
    });
  }

  /** Mends every pair, and unblocks every direction. */
  heal(): void {
    this.#severed.clear();
    this.#eachPair(({ place: a }, { place: b }) => {
      this.#network.unblock(a, b);
      this.#network.unblock(b, a);
    });
    this.connect();
  }

  /** Connects all running cores that are not severed. */
  connect(): void {
    this.#eachPair((a, b) => {
      if (a.state === null || b.state === null || a.name === b.name) return;
      if (this.isSevered(a.place, b.place) || this.#network.areConnected(a.place, b.place)) return;
      this.#network.connect(
        { place: a.place, greeting: greetingOf(a.state) },
        { place: b.place, greeting: greetingOf(b.state) },
      );
    });
  }

  #keepConnected(): void {
    this.connect();
    this.#time.after(RECONNECT_MS, () => this.#keepConnected());
  }

  #eachPair(visit: (a: Node, b: Node) => void): void {
    for (const [index, node] of this.#nodes.entries()) {
      for (const other of this.#nodes.slice(index + 1)) visit(node, other);
    }
  }
}

const pairOf = (a: string, b: string): string => [a, b].sort((x, y) => (x < y ? -1 : 1)).join(' ');
