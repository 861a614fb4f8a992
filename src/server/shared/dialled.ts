/**
 * The connections that a process dials and keeps. Each has a key: the name of the member that must be at the
 * other end, or only the address.
 */

import type { KeepConnected } from '../../platform/ports/transport.js';
import type { LinkId, Links } from '../../platform/runtime/links.js';
import type { Hello } from '../../wire/messages.js';

export interface DialledInit<Key = string> {
  readonly keepConnected: KeepConnected;
  readonly links: Links;
  /** The first message on each connection. */
  readonly hello: () => Hello;
  /** If true, an unwanted connection closes at once. Otherwise it stays open, but is not redialled. */
  readonly endsUnwanted: boolean;
  /** Called whenever a dial has failed, or a connection has ended. */
  readonly onLost?: (key: Key) => void;
}

interface Kept {
  readonly address: string;
  readonly dialer: { stop(): void };
  /** The connection that there is now, greeted or not. */
  link: LinkId | null;
}

export class Dialled<Key extends string> {
  readonly #init: DialledInit<Key>;
  readonly #kept = new Map<Key, Kept>();
  readonly #keys = new Map<LinkId, Key>();

  constructor(init: DialledInit<Key>) {
    this.#init = init;
  }

  /** Keeps a connection for each of these keys, to its address, and dials no others. */
  dial(wanted: ReadonlyMap<Key, string>): void {
    for (const [key, { address, dialer, link }] of this.#kept) {
      if (wanted.get(key) === address || (link !== null && !this.#init.endsUnwanted)) continue;
      this.#kept.delete(key);
      dialer.stop();
    }
    for (const [key, address] of wanted) if (!this.#kept.has(key)) this.#keep(key, address);
  }

  #keep(key: Key, address: string): void {
    const { keepConnected, links, hello, onLost } = this.#init;
    const dialer = keepConnected(
      address,
      (connection) => {
        const kept = this.#kept.get(key);
        const link = links.add(connection, () => {
          this.#keys.delete(link);
          if (kept?.link === link) kept.link = null;
        });
        this.#keys.set(link, key);
        if (kept !== undefined) kept.link = link;
        links.send(link, hello());
      },
      () => onLost?.(key),
    );
    this.#kept.set(key, { address, dialer, link: null });
  }

  get keys(): Key[] {
    return [...this.#kept.keys()];
  }

  linkTo(key: Key): LinkId | null {
    return this.#kept.get(key)?.link ?? null;
  }

  /** Returns null for an incoming connection. */
  keyOf(link: LinkId): Key | null {
    return this.#keys.get(link) ?? null;
  }

  stop(): void {
    for (const { dialer } of this.#kept.values()) dialer.stop();
  }
}
