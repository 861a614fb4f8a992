/** Turns a client's options into the `durability` of its update (rule A21). */

import type { ClientUpdate } from './messages.js';

/** The stricter option wins, so a request for speed never weakens a requirement. */
export function durabilityOf(options: {
  readonly copies: number;
  readonly minZones: number;
}): Pick<ClientUpdate, 'durability'> | null {
  if (options.minZones === 2) return { durability: 'two-zones' };
  return options.copies === 1 ? { durability: 'one-copy' } : null;
}
