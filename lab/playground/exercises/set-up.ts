/** Builds the varied states in which exercises begin, from actions that a student could take. */

import type { Random } from '../../../src/base/random.js';
import { type Action, STARS } from '../actions.js';
import { type ClientName, REPLICAS, type ReplicaName } from '../cast.js';
import { cut, forget, open, rate, read } from '../script.js';

export function shuffled<Items extends readonly unknown[]>(
  random: Random,
  items: Items,
): { [At in keyof Items]: Items[number] } {
  const left = [...items];
  return items.flatMap(() => left.splice(random.below(left.length), 1)) as {
    [At in keyof Items]: Items[number];
  };
}

export const between = (random: Random, least: number, most: number): number =>
  least + random.below(most - least + 1);

/** Ann uses only fe-1, and Bob only fe-2. */
export const OWN_FRONTENDS: readonly Action[] = [cut('Ann', 'fe-2'), cut('Bob', 'fe-1')];

/** Lets a client's own front end reach exactly these replicas. */
export function route(client: ClientName, ...replicas: readonly ReplicaName[]): Action[] {
  const frontend = client === 'Ann' ? 'fe-1' : 'fe-2';
  return REPLICAS.map((replica) => (replicas.includes(replica) ? open : cut)(frontend, replica));
}

export const isolate = (replica: ReplicaName): Action[] =>
  REPLICAS.filter((peer) => peer !== replica).map((peer) => cut(replica, peer));

/** Lets Bob write records at one replica. They depend on no earlier record, so the replica fetches nothing. */
export function write(random: Random, replica: ReplicaName, count: number): Action[] {
  if (count === 0) return [];
  const ratings = Array.from({ length: count }, () => rate('Bob', random.pick(STARS)));
  return [...route('Bob', replica), ...ratings, forget('Bob')];
}

/** Writes up to `most` records at each replica. */
export const scatter = (random: Random, most: number): Action[] =>
  REPLICAS.flatMap((replica) => write(random, replica, between(random, 0, most)));

/** Lets Ann read at each replica in turn. A later replica then fetches the records of the earlier ones. */
export const visit = (...replicas: readonly ReplicaName[]): Action[] =>
  replicas.flatMap((replica) => [...route('Ann', replica), read('Ann')]);
