/**
 * Each setting of a service is a flag, so a flag that hearsay adds could break a released service. The setting keeps
 * the name, and hearsay's flag gets a prefix: with a setting `zone`, hearsay's flag is `--hearsay-zone`.
 */

import { renamed, type Table } from '../../platform/flags/options.js';
import { settingFlag } from '../../server/flags.js';

/** The flags that `up` and `frontend` had when settings were released. No setting may have these names. */
const RESERVED = new Set(
  `--admin --advertise --client-rate --clock-offset --cluster-id --cluster-key --data --discover --ephemeral
  --gossip-log --import --insecure --join --json --listen --log-dir --members --name --no-client --no-metrics --no-page
  --no-restart --no-screen --service --slow --state --tls-ca --tls-cert --tls-key --token-key --user`.split(
    /\s+/,
  ),
);

/** Renames the flags of `table` that one of the settings needs. The entry `settings` declares those. */
export function yieldingTo<T extends Table>(settings: object, table: T): T {
  const taken = new Set<string>(Object.keys(settings).map(settingFlag));
  const rename = (name: string): string =>
    taken.has(name) && !RESERVED.has(name) ? `--hearsay-${name.slice(2)}` : name;
  const entries = Object.entries(table).map(([key, option]) => [
    key,
    key === 'settings' ? option : renamed(option, rename),
  ]);
  return Object.fromEntries(entries) as T;
}
