/** Puts the messages that a process has received and sent into words. */

import { isAlias, numberOf, type TravellingRecord } from '../../src/log/record.js';
import type { ForcedEntry } from '../../src/log/forced-log.js';
import type { Outcome } from '../../src/wire/messages.js';
import type { Ratings } from './cinema.js';
import type { Clause, Moment } from './clause.js';
import { labelOfParcel, type Trip } from './trips.js';
import { listOf, ratingsText, recordsText, timestampText, vectorOf } from './notation.js';
import type { Scene } from './scene.js';

/** Returns null if the consequences of the message say enough. */
export function receiptClause(
  { host, after, sent }: Moment,
  { from, parcel, isRoutine }: Trip,
): Clause | null {
  if (parcel === null) return { text: `loses its connection to ${from}`, isRoutine: true };
  const hasSent = sent.some((trip) => !trip.isRoutine);
  switch (parcel.kind) {
    case 'greeting':
    case 'hello':
      if (after.clients.some(({ name }) => name === host))
        return { text: `connects to ${from}`, topic: 'moves' };
      return { text: `connects to ${from}`, isRoutine: true };
    case 'client-update':
    case 'client-query':
      return hasSent ? null : { text: `keeps ${from}’s request until it can ask a replica` };
    case 'update':
    case 'forward':
      return { text: `receives update ${numberOf(parcel)} from ${from}` };
    case 'query':
    case 'updated':
    case 'answered':
    case 'failed':
    case 'fetch':
      return null;
    case 'acknowledged':
      return { text: `receives the acknowledgement of ${from}`, topic: 'copies' };
    case 'answer':
      return { text: `receives the answer of ${from}`, topic: 'asks' };
    case 'forced-answered':
    case 'forwarded':
      return { text: `receives the result from ${from}`, topic: 'order' };
    case 'restamp':
      return { text: 'gives the update a later write time' };
    case 'declined':
      return { text: `learns that ${from} declines with ${parcel.code}` };
    case 'gossip':
      return { text: `receives ${cargoText(after, parcel.records)} by gossip`, topic: 'gossip' };
    case 'fetched':
      return {
        text: `receives ${recordsText(after, parcel.records)} from ${from}`,
        topic: 'fetch',
        isRoutine,
      };
    case 'pre-vote':
    case 'vote':
      return hasSent ? null : { text: `considers ${from} as primary`, topic: 'election' };
    case 'vote-answered': {
      const verb = parcel.to === 'vote' ? 'votes' : 'would vote';
      const text = `learns that ${from} ${verb} ${parcel.granted ? 'for' : 'against'} it`;
      return { text, topic: 'election' };
    }
    case 'prepare': {
      const last = parcel.entries.at(-1);
      if (last === undefined)
        return { text: `learns that ${from} has committed entry ${parcel.commit}`, topic: 'order' };
      return { text: `receives ${forcedText(last)} from ${from}`, topic: 'order' };
    }
    case 'prepare-ok': {
      const held = parcel.op === null ? 'the log of an earlier view' : `entry ${parcel.op}`;
      return { text: `learns that ${from} has ${held}`, topic: 'order', isRoutine };
    }
    case 'get-state':
      return { text: `learns that ${from} lacks entries`, topic: 'order' };
    case 'state':
      return { text: `receives the entries of ${from}`, topic: 'order' };
    case 'heartbeat':
      return { text: `receives a heartbeat from ${from}`, topic: 'heartbeat', isRoutine: true };
    default:
      return {
        text: `receives “${labelOfParcel(parcel)}” from ${from}`,
        isRoutine,
      };
  }
}

/** Returns one clause for all receivers of messages that read alike. */
export function sendingClauses({ host, after, sent }: Moment): Clause[] {
  const groups = new Map<string, { readonly first: Trip; readonly receivers: Set<string> }>();
  for (const trip of sent) {
    if (trip.from !== host || trip.parcel === null) continue;
    const { text } = sendingClause(after, trip, '');
    const group = groups.get(text) ?? { first: trip, receivers: new Set() };
    group.receivers.add(trip.to);
    groups.set(text, group);
  }
  return [...groups.values()].map(({ first, receivers }) =>
    sendingClause(after, first, listOf([...receivers])),
  );
}

function sendingClause(scene: Scene, { parcel, isRoutine }: Trip, to: string): Clause {
  switch (parcel?.kind) {
    case 'client-update': {
      const vectors = [vectorOf(scene, 'prev of the update', parcel.prev)];
      const update = `update ${numberOf(parcel)}`;
      return parcel.attempt === 1
        ? { text: `sends ${update} to ${to}`, topic: 'prev', vectors }
        : { text: `retries ${update} at ${to}`, topic: 'retry', vectors };
    }
    case 'client-query': {
      const prev =
        parcel.prev.size === 0 ? 'an empty prev' : `prev ${timestampText(scene, parcel.prev)}`;
      const vectors = [vectorOf(scene, 'prev of the query', parcel.prev)];
      return { text: `sends a query with ${prev} to ${to}`, topic: 'prev', vectors };
    }
    case 'update': {
      const topic = parcel.operation === 'rate' ? 'copies' : 'order';
      return { text: `sends update ${numberOf(parcel)} to ${to}`, topic };
    }
    case 'query':
      if (parcel.operation === 'ratings')
        return { text: `sends the query to ${to}`, topic: 'asks' };
      return { text: `asks ${to} to make a second copy of ${timestampText(scene, parcel.prev)}` };
    case 'acknowledged':
      return { text: `sends an acknowledgement to ${to}` };
    case 'answer':
      return { text: `answers ${to} with “${valueText(parcel.outcome)}”` };
    case 'updated':
      return { text: `reports to ${to} that the update is done` };
    case 'answered':
      return { text: `passes it to ${to}` };
    case 'restamp':
      return { text: `returns the update to ${to} for a later write time` };
    case 'failed':
      return { text: `reports ${parcel.code} to ${to}` };
    case 'declined':
      return { text: `declines the request of ${to} with ${parcel.code}` };
    case 'gossip':
      return { text: `gossips ${cargoText(scene, parcel.records)} to ${to}`, topic: 'gossip' };
    case 'fetch':
      return { text: `asks ${to} for what it lacks`, topic: 'fetch', isRoutine };
    case 'fetched': {
      const text = `answers the fetch of ${to} with ${recordsText(scene, parcel.records)}`;
      return { text, topic: 'fetch', isRoutine };
    }
    case 'forward':
      return { text: `passes the update to the primary, ${to}`, topic: 'order' };
    case 'forced-answered':
    case 'forwarded':
      return { text: `sends the result to ${to}`, topic: 'order' };
    case 'pre-vote':
      return {
        text: `asks whether ${to} would vote for it as the next primary`,
        topic: 'election',
      };
    case 'vote':
      return { text: `asks ${to} to elect it for view ${parcel.view.n}`, topic: 'election' };
    case 'vote-answered': {
      const verb = parcel.to === 'vote' ? 'votes' : 'replies that it would vote';
      return { text: `${verb} ${parcel.granted ? 'for' : 'against'} ${to}`, topic: 'election' };
    }
    case 'prepare': {
      const last = parcel.entries.at(-1);
      const news = last === undefined ? 'its commit number' : forcedText(last);
      return { text: `sends ${news} to ${to}`, topic: 'order' };
    }
    case 'prepare-ok':
      return { text: `replies to ${to}`, topic: 'order', isRoutine };
    case 'get-state':
      return { text: `asks ${to} for its entries`, topic: 'order' };
    case 'state':
      return { text: `sends its entries to ${to}`, topic: 'order' };
    case 'heartbeat':
      return { text: `sends a heartbeat to ${to}`, topic: 'heartbeat', isRoutine: true };
    default:
      return { text: `sends “${labelOfParcel(parcel)}” to ${to}`, isRoutine };
  }
}

function cargoText(scene: Scene, records: readonly TravellingRecord[]): string {
  const isBare = records.length > 0 && records.every(isAlias);
  return `${recordsText(scene, records)}${isBare ? ' (no body)' : ''}`;
}

const forcedText = ({ kind, seq }: ForcedEntry): string =>
  `${kind === 'no-op' ? 'the empty ' : ''}entry ${seq}`;

const valueText = (outcome: Outcome): string =>
  outcome.kind === 'value' ? ratingsText(outcome.value as Ratings) : outcome.kind;
