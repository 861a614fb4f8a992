/**
 * Discovery by a DNS name with several A or AAAA records, such as a headless service. Only one lookup runs at a time:
 * the system resolver cannot be cancelled, and each hanging lookup blocks a thread that file I/O needs.
 */

import type { Discovery } from '../ports/discovery.js';
import { formatAddress, type HostAndPort } from '../transport/address.js';
import { type DiscoveryComponents, FirstLook, Pause, shuffled, Problem } from './polling.js';

/** The pause after a successful lookup. Records change within seconds. */
const LOOKUP_INTERVAL_MS = 5000;

/** Returns all addresses of a host, or none if the name does not exist. Rejects if DNS gives no answer. */
export type Lookup = (host: string) => Promise<readonly string[]>;

export interface DnsComponents extends DiscoveryComponents {
  readonly lookup: Lookup;
}

export class DnsName implements Discovery {
  readonly #name: HostAndPort;
  readonly #components: DnsComponents;
  readonly #pause: Pause;
  readonly #problem: Problem;
  #addresses: readonly string[] = [];
  #isClosed = false;
  readonly #first = new FirstLook();

  constructor(name: HostAndPort, components: DnsComponents) {
    this.#name = name;
    this.#components = components;
    this.#pause = new Pause(components);
    this.#problem = new Problem(`look up ${name.host}`, components.say);
    void this.#run();
  }

  addresses(): readonly string[] {
    return this.#addresses;
  }

  firstLook(): Promise<void> {
    return this.#first.made;
  }

  get problem(): string | null {
    return this.#problem.words;
  }

  refresh(): void {
    this.#pause.hurry();
  }

  register(): void {}

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#pause.end();
    this.#first.make();
  }

  async #run(): Promise<void> {
    const { host, port } = this.#name;
    while (!this.#isClosed) {
      try {
        const found = await this.#components.lookup(host);
        if (this.#isClosed) return;
        // "No such name" counts as an answer. A failed lookup does not, or a replica could found a second cluster.
        this.#first.make();
        if (found.length === 0) throw new Error('there is no host of that name');
        const { random } = this.#components;
        this.#addresses = shuffled(found, random).map((each) =>
          formatAddress({ host: each, port }),
        );
        this.#problem.ended();
        this.#pause.reset();
        await this.#pause.usual(LOOKUP_INTERVAL_MS);
      } catch (error) {
        if (this.#isClosed) return;
        this.#problem.began(error, this.#consequence);
        await this.#pause.afterFailure();
      }
    }
  }

  get #consequence(): string {
    const known = this.#addresses.length;
    return known === 0 ? 'retrying' : `keeping the ${known} known addresses, retrying`;
  }
}
