/** The digest by which replicas of one version of a service know that they have the same tables. */

import { digestOf } from '../base/digest.js';
import type { Schema } from './contract.js';
import { tablesMadeBy } from './schema-text.js';

/**
 * The first release took the digest of the text as it was written. Its replicas, and the data that they wrote,
 * know the tables that came with it by that one: kv, movies and hungry.
 */
const OF_FIRST_RELEASE: ReadonlyMap<string, string> = new Map([
  ['4bc68c0c984b2e608be2a0f362971a90', '53dc7dd3b981d8969b244226b1e1041a'],
  ['1d7ac0a78aedd0884912e29b586aaffe', 'c728bb55114d82953e74c58af6eacd36'],
  ['a3f0c96fa38a0d2f4ebb7994e318c9a8', '04158155638f47231023c0a92847a9e5'],
]);

export function schemaHashOf(
  name: string,
  version: number,
  { causal, forced }: Schema,
  foreignKeys = false,
): string {
  const made = [causal, forced].map((sql = '') => tablesMadeBy(sql).tables);
  if (foreignKeys) made.push(['foreign keys']);
  const hash = digestOf(new TextEncoder().encode(JSON.stringify([name, version, ...made])));
  return OF_FIRST_RELEASE.get(hash) ?? hash;
}
