/** Builds the kind of discovery that a text asks for, with the real network. */

import { readFileSync } from 'node:fs';
import { secretText } from '../access/secret-text.js';
import { openTls } from '../access/tls-files.js';
import { HearsayError } from '../../base/errors.js';
import type { Discovery, Registration } from '../ports/discovery.js';
import { DnsName } from './dns-name.js';
import { EtcdDiscovery } from './etcd/discovery.js';
import { postAs, type PostJson } from './etcd/gateway.js';
import { lookupHost, postJson, postJsonWith } from './network.js';
import { type DiscoveryPlace, type EtcdAccount, readPlace } from './place.js';
import type { DiscoveryComponents } from './polling.js';

/**
 * Begins to look for replicas or front ends at once and never fails later: what cannot be reached is
 * tried again until `close`.
 *
 * @param text `HOST:PORT,…`, `dns://NAME:PORT` or `etcd://HOST:PORT,…/PREFIX`.
 * @throws HearsayError INVALID when it is none of these.
 */
export function openDiscovery(
  text: string,
  seeks: Registration['kind'],
  components: DiscoveryComponents,
): Discovery {
  const place = readPlace('where to look', text);
  switch (place.kind) {
    case 'seeds':
      return new SeedList(place.addresses);
    case 'dns':
      return new DnsName(place.name, { ...components, lookup: lookupHost });
    case 'etcd': {
      const { hosts, prefix } = place;
      const post = postFor(place, components);
      return new EtcdDiscovery({ ...components, post }, { hosts, prefix, seeks });
    }
  }
}

/** Adds TLS and login to the calls, if the source asks for them. */
function postFor(
  { account, tls }: DiscoveryPlace & { readonly kind: 'etcd' },
  { say }: DiscoveryComponents,
): PostJson {
  const post =
    tls === undefined
      ? postJson
      : postJsonWith(openTls(tls, (words) => say('warn', words)).identity);
  if (account === undefined) return post;
  return postAs(account.user, passwordOf(account), post);
}

/** Reads the password file at each login, so the password can change. */
function passwordOf({ password }: EtcdAccount): () => string {
  if (typeof password === 'string') return () => password;
  return () => {
    try {
      return secretText(readFileSync(password.file)).trimEnd();
    } catch (error) {
      // The name stays out of the message: it may be the password itself.
      const { code } = error as NodeJS.ErrnoException;
      throw new HearsayError('INVALID', `cannot read the file that ?password=FILE names (${code})`);
    }
  };
}

/** A fixed list of addresses. */
export class SeedList implements Discovery {
  readonly problem = null;
  readonly #addresses: readonly string[];

  constructor(addresses: readonly string[]) {
    this.#addresses = addresses;
  }

  addresses(): readonly string[] {
    return this.#addresses;
  }

  async firstLook(): Promise<void> {}

  refresh(): void {}

  register(): void {}

  async close(): Promise<void> {}
}
