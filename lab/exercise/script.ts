/** Draws what the clients and the network do in one run. A script stays valid if any of its actions are removed. */

import type { Replica } from '../../examples/own-replica.js';
import { type Random, SeededRandom } from '../../src/base/random.js';
import { NAMES } from './notation.js';

export const CLIENTS = ['Ann', 'Bob'] as const;
export type Client = (typeof CLIENTS)[number];

export type Action =
  /** An update goes to two replicas, unless one of its requests is lost. */
  | { readonly kind: 'write'; readonly client: Client; readonly at: readonly Replica[] }
  | { readonly kind: 'read'; readonly client: Client; readonly at: Replica }
  /** A delayed message arrives once for each `arrive` with its id, and so may be lost or repeated. */
  | {
      readonly kind: 'gossip';
      readonly from: Replica;
      readonly to: Replica;
      readonly id: number;
      readonly isDelayed: boolean;
    }
  | { readonly kind: 'arrive'; readonly id: number };

export type Script = readonly Action[];

const ACTIONS = 30;

export function scriptOf(seed: number): Script {
  const random = new SeededRandom(seed);
  const script: Action[] = [];
  while (script.length < ACTIONS) script.push(nextAction(random, script));
  return script;
}

function nextAction(random: Random, earlier: Script): Action {
  const client = random.pick(CLIENTS);
  const first = random.pick(NAMES);
  const second = random.pick(NAMES.filter((name) => name !== first));
  const sent = earlier.filter((action) => action.kind === 'gossip');
  const kind = random.pick([
    'write',
    'write',
    'read',
    'read',
    'read',
    'gossip',
    'gossip',
    'gossip',
    'arrive',
  ]);
  if (kind === 'write')
    return { kind, client, at: random.chance(1, 2) ? [first] : [first, second] };
  if (kind === 'read') return { kind, client, at: first };
  if (kind === 'arrive' && sent.length > 0) return { kind, id: random.pick(sent).id };
  return {
    kind: 'gossip',
    from: first,
    to: second,
    id: sent.length,
    isDelayed: random.chance(1, 3),
  };
}

/** Yields each script that is one action or one request simpler. */
export function* simplerThan(script: Script): Generator<Script> {
  for (const index of script.keys()) yield script.toSpliced(index, 1);
  for (const [index, action] of script.entries()) {
    if (action.kind === 'gossip' && action.isDelayed)
      yield script.with(index, { ...action, isDelayed: false });
    if (action.kind !== 'write' || action.at.length === 1) continue;
    for (const name of action.at) yield script.with(index, { ...action, at: [name] });
  }
}
