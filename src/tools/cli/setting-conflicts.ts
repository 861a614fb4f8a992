/**
 * Each setting of a service is a flag, so a flag that hearsay adds could break an existing service. The setting keeps
 * the name, and hearsay's flag gets a prefix: with a setting `zone`, hearsay's flag is `--hearsay-zone`.
 */

import type { Given, Option, Table } from '../../platform/flags/options.js';
import { settingFlag } from '../../server/service-flags.js';

/** No setting may have these names. The list must never grow. */
const RESERVED = new Set(
  `--admin --advertise --client-rate --clock-offset --cluster-id --cluster-key --data --discover --ephemeral
  --gossip-log --import --insecure --join --json --listen --log-dir --members --name --no-client --no-metrics --no-page
  --no-restart --no-screen --service --slow --state --tls-ca --tls-cert --tls-key --token-key --user`.split(
    /\s+/,
  ),
);

const flagsTakenBy = (settings: object): string[] =>
  Object.keys(settings)
    .map(settingFlag)
    .filter((name) => !RESERVED.has(name));

/** Returns the name under which a user types one of hearsay's flags. A setting may have the prefixed name too. */
const typedName = (taken: readonly string[], name: string): string =>
  taken.includes(name) ? typedName(taken, `--hearsay-${name.slice(2)}`) : name;

/** Removes the settings from a command line, and gives hearsay's flags their declared names. */
export function withoutSettings(settings: object, given: Given): Given {
  const taken = flagsTakenBy(settings);
  const own = new Map(given);
  for (const name of taken) {
    const texts = given.get(typedName(taken, name));
    if (texts === undefined) own.delete(name);
    else own.set(name, texts);
  }
  return own;
}

/** Renames the flags of `table` that one of the settings needs. Only the entry `settings` sees the settings. */
export function yieldingTo<T extends Table>(settings: object, table: T): T {
  const taken = flagsTakenBy(settings);
  const rename = (name: string): string => typedName(taken, name);
  const yielding = (option: Option<unknown>): Option<unknown> => ({
    syntax: option.syntax.map((syntax) => ({ ...syntax, name: rename(syntax.name) })),
    read: (given, environment) => option.read(withoutSettings(settings, given), environment),
    write: (value) => option.write(value).map((word) => word.replace(/^--[^=]+/, rename)),
  });
  const entries = Object.entries(table).map(([key, option]) => [
    key,
    key === 'settings' ? option : yielding(option),
  ]);
  return Object.fromEntries(entries) as T;
}
