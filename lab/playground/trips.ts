/** Names the kinds of messages, and decides which of them a student sees by default. */

import type { ArrowKind } from '../../src/tools/page/diagram.js';
import type { MessageKind } from '../../src/wire/messages.js';
import type { Flight, Parcel } from '../cores/network.js';

/** The messages that a student follows. All other messages are routine, and hidden with the heartbeats. */
const FOLLOWED: { readonly [Kind in MessageKind]?: readonly [label: string, arrow: ArrowKind] } = {
  'client-update': ['update', 'request'],
  update: ['update', 'request'],
  'client-query': ['query', 'request'],
  query: ['query', 'request'],
  acknowledged: ['ack', 'answer'],
  updated: ['done', 'answer'],
  answer: ['answer', 'answer'],
  answered: ['answer', 'answer'],
  'forced-answered': ['result', 'answer'],
  restamp: ['restamp', 'answer'],
  declined: ['declined', 'answer'],
  failed: ['error', 'answer'],
  gossip: ['gossip', 'gossip'],
  fetch: ['fetch', 'fetch'],
  fetched: ['records', 'fetch'],
  forward: ['update', 'order'],
  forwarded: ['result', 'order'],
  'pre-vote': ['pre-vote', 'order'],
  vote: ['vote', 'order'],
  'vote-answered': ['reply', 'order'],
  prepare: ['prepare', 'order'],
  'prepare-ok': ['ok', 'order'],
  'get-state': ['get log', 'order'],
  state: ['log', 'order'],
};

const followed = (parcel: Parcel) =>
  parcel === null || parcel.kind === 'greeting' ? undefined : FOLLOWED[parcel.kind];

/** A parcel on its way, and whether it is hidden with the heartbeats. */
export interface Trip extends Flight {
  readonly isRoutine: boolean;
}

/** `cause` is the message that the sender has just received. A new fetch is added to `fetches`, and its repeats are routine. */
export function tripOf(flight: Flight, cause: Trip | null, fetches: Set<string>): Trip {
  const { from, to, parcel } = flight;
  if (parcel?.kind === 'fetch') {
    const key = JSON.stringify([from, to, parcel.ranges]);
    const isRoutine = fetches.has(key);
    fetches.add(key);
    return { ...flight, isRoutine };
  }
  // A backup answers each heartbeat with `prepare-ok`.
  const isEcho =
    (parcel?.kind === 'prepare-ok' && cause?.parcel?.kind === 'heartbeat') ||
    (isFruitless(parcel) && cause?.isRoutine === true);
  return { ...flight, isRoutine: isEcho || followed(parcel) === undefined };
}

export const isFruitless = (parcel: Parcel): boolean =>
  parcel?.kind === 'fetched' && parcel.records.length + parcel.entries.length === 0;

export const arrowOf = (parcel: Parcel): ArrowKind => followed(parcel)?.[1] ?? 'request';

export function labelOfParcel(parcel: Parcel): string {
  if (parcel === null) return 'close';
  return followed(parcel)?.[0] ?? (parcel.kind === 'greeting' ? 'hello' : parcel.kind);
}
