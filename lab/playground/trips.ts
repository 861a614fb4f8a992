/** Names the kinds of messages, and decides which of them a student sees by default. */

import { NOW } from '../../src/base/operation-description.js';
import type { MessageKind } from '../../src/wire/messages.js';
import type { Flight, Parcel } from '../cores/network.js';

export type ArrowKind = 'request' | 'gossip' | 'fetch' | 'order' | 'routine';

/** The messages that a student follows. All other messages are routine, and hidden with the heartbeats. */
const FOLLOWED: { readonly [Kind in MessageKind]?: readonly [label: string, arrow: ArrowKind] } = {
  'client-update': ['update', 'request'],
  update: ['update', 'request'],
  'client-query': ['query', 'request'],
  query: ['query', 'request'],
  acknowledged: ['ack', 'request'],
  updated: ['done', 'request'],
  answer: ['answer', 'request'],
  answered: ['answer', 'request'],
  collected: ['report', 'request'],
  'forced-answered': ['result', 'request'],
  restamp: ['too old', 'request'],
  declined: ['declined', 'request'],
  failed: ['error', 'request'],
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

/** The routine messages, with their label on the map and their words in a sentence. */
const ROUTINE: Readonly<Record<string, readonly [label: string, words: string]>> = {
  heartbeat: ['heartbeat', 'a heartbeat'],
  hello: ['hello', 'a greeting'],
  greeting: ['hello', 'a greeting'],
  cancel: ['cancel', 'the cancellation of a request'],
  configuration: ['members', 'the list of members'],
  'gossip-acknowledged': ['receipt', 'a receipt for gossip'],
  'claim-granted': ['welcome', 'the approval of a start'],
  frozen: ['last count', 'the last count of an earlier start'],
  nack: ['new view', 'the news of a later view'],
};
const UPKEEP = ['upkeep', 'a routine message'] as const;

const followed = (parcel: Parcel) =>
  parcel === null || parcel.kind === 'greeting' ? undefined : FOLLOWED[parcel.kind];

/** A parcel on its way. */
export interface Trip extends Flight {
  /** The trip is hidden with the heartbeats. */
  readonly isRoutine: boolean;
  /** The parcel is a front end's request for a second copy (rule A16), or a reply to that request. */
  readonly isAboutCopy: boolean;
  /** The parcel belongs to a further attempt of a fresh read. */
  readonly isRepeatedRead: boolean;
}

/** Classifies the parcels of one run, in the order in which they are sent. */
export class TripBook {
  readonly #asked = new Set<string>();
  readonly #copyRequests = new Set<number>();

  /** The repeats of a fetch or a fresh read are routine, until the student changes something. */
  forgetRepeats(): void {
    this.#asked.clear();
  }

  /** `cause` is the message that the sender has just received. */
  tripOf(flight: Flight, cause: Trip | null): Trip {
    const { from, to, parcel } = flight;
    if (parcel?.kind === 'query' && parcel.operation === NOW.name)
      this.#copyRequests.add(parcel.requestId);
    const isAboutCopy =
      (parcel?.kind === 'query' || parcel?.kind === 'answer' || parcel?.kind === 'declined') &&
      this.#copyRequests.has(parcel.requestId);
    const isRepeatedRead =
      parcel?.kind === 'query' && parcel.collect
        ? this.#isRepeat(from, to) && cause?.parcel?.kind !== 'client-query'
        : (parcel?.kind === 'answer' || parcel?.kind === 'collected') &&
          cause?.isRepeatedRead === true;
    // A backup answers each heartbeat with `prepare-ok`.
    const isEcho =
      (parcel?.kind === 'prepare-ok' && cause?.parcel?.kind === 'heartbeat') ||
      (isFruitless(parcel) && cause?.isRoutine === true) ||
      (parcel?.kind === 'fetch' && this.#isRepeat(from, to, parcel.ranges));
    const isRoutine = isEcho || isRepeatedRead || followed(parcel) === undefined;
    return { ...flight, isRoutine, isAboutCopy, isRepeatedRead };
  }

  #isRepeat(...request: readonly unknown[]): boolean {
    const key = JSON.stringify(request);
    const isKnown = this.#asked.has(key);
    this.#asked.add(key);
    return isKnown;
  }
}

export const isFruitless = (parcel: Parcel): boolean =>
  parcel?.kind === 'fetched' && parcel.records.length + parcel.entries.length === 0;

export const arrowOf = (parcel: Parcel): ArrowKind => followed(parcel)?.[1] ?? 'routine';

export function labelOfTrip({ parcel, isAboutCopy }: Trip): string {
  if (parcel === null) return 'close';
  if (isAboutCopy && parcel.kind !== 'declined')
    return parcel.kind === 'query' ? 'copy?' : 'copied';
  return (followed(parcel) ?? ROUTINE[parcel.kind] ?? UPKEEP)[0];
}

export const routineText = (parcel: Parcel): string => (ROUTINE[parcel?.kind ?? ''] ?? UPKEEP)[1];
