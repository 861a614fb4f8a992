/** The addresses at which a process looks for a peer: given at the start, discovered, or learned from peers. */

import type { Discovery } from '../ports/discovery.js';

/** A changing list of addresses, such as a Discovery or an AddressBook. */
export type AddressSource = Pick<Discovery, 'addresses' | 'refresh'> &
  Partial<Pick<Discovery, 'firstLook' | 'problem'>>;

const MAX_REMEMBERED = 64;

export const withoutScheme = (address: string): string =>
  address.replace(/^wss?:\/\//, '').replace(/\/$/, '');

export class AddressBook implements AddressSource {
  readonly #source: AddressSource | null;
  readonly #given: readonly string[];
  /** Oldest first. */
  #learned: readonly string[] = [];
  #last: string | undefined;

  constructor(source: AddressSource | null, given: readonly string[] = []) {
    this.#source = source;
    this.#given = given;
  }

  /** The given and the discovered addresses. */
  get configured(): readonly string[] {
    return [...this.#given, ...(this.#source?.addresses() ?? [])];
  }

  /** Why discovery fails, or null. */
  get problem(): string | null {
    return this.#source?.problem ?? null;
  }

  /** Lists each address once. A configured address comes first and keeps its scheme. */
  addresses(): readonly string[] {
    const byHost = new Map<string, string>();
    for (const address of [...this.configured, ...this.#learned]) {
      const host = withoutScheme(address);
      if (!byHost.has(host)) byHost.set(host, address);
    }
    return [...byHost.values()];
  }

  /** Returns the addresses in rotation, continuing at `preferred` if given. Undefined if the book is empty. */
  next(preferred?: string): string | undefined {
    const all = this.addresses();
    const index = this.#last === undefined ? 0 : all.indexOf(this.#last) + 1;
    this.#last = preferred ?? all[index % all.length];
    return this.#last;
  }

  /** Adds a learned address. Drops the oldest learned address if there are too many. */
  remember(address: string): void {
    const others = this.#learned.filter((each) => each !== address);
    this.#learned = [...others, address].slice(-MAX_REMEMBERED);
  }

  /** Replaces the learned addresses, unless the list has only configured ones: an old address is better than none. */
  replaceLearned(addresses: readonly string[]): void {
    const configured = new Set(this.configured.map(withoutScheme));
    const others = addresses.filter((address) => !configured.has(withoutScheme(address)));
    if (others.length > 0) this.#learned = others;
  }

  /** Asks discovery to look again soon, because the known addresses failed. */
  refresh(): void {
    this.#source?.refresh();
  }
}
