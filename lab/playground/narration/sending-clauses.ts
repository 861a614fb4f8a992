/** Puts the messages that a process has sent into words. */

import { numberOf } from '../../../src/log/record.js';
import type { Query } from '../../../src/wire/messages.js';
import { type Listing, orderingOf } from '../cinema.js';
import { errorText, listingText, listOf, timestampText, vectorOf } from '../notation.js';
import { routineText, type Trip } from '../trips.js';
import {
  entriesText,
  fetchedText,
  gossipText,
  topicAt,
  topicOfEntry,
  updatesText,
} from './cargo.js';
import type { Clause, Moment } from './clause.js';
import { unlessLate, unlessSingle } from './frontend-topics.js';

/** Returns one clause for all receivers of messages that read alike. */
export function sendingClauses(moment: Moment): Clause[] {
  const groups = new Map<string, { readonly first: Trip; readonly receivers: Set<string> }>();
  for (const trip of moment.sent) {
    if (trip.from !== moment.host || trip.parcel === null) continue;
    const { text } = sendingClause(moment, trip, '');
    const group = groups.get(text) ?? { first: trip, receivers: new Set() };
    group.receivers.add(trip.to);
    groups.set(text, group);
  }
  return [...groups.values()].map(({ first, receivers }) =>
    sendingClause(moment, first, listOf([...receivers])),
  );
}

function sendingClause(moment: Moment, trip: Trip, to: string): Clause {
  const { parcel, isRoutine, isAboutCopy } = trip;
  const scene = moment.after;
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
      const text = `sends a query with ${prev} to ${to}`;
      return { text, plain: `sends a query to ${to}`, topic: 'prev', vectors };
    }
    case 'update': {
      const isForced = orderingOf(parcel.operation) === 'forced';
      const topic = isForced ? 'forced' : unlessLate(moment, unlessSingle(moment, 'copies'));
      return { text: `sends update ${numberOf(parcel)} to ${to}`, topic };
    }
    case 'query':
      if (!isAboutCopy) return queryClause(moment, parcel, to);
      return {
        text: `asks ${to} to make a second copy of ${timestampText(scene, parcel.prev)}`,
        topic: 'sharing',
      };
    case 'acknowledged':
      return { text: `sends an acknowledgement to ${to}` };
    case 'answer': {
      if (isAboutCopy) return { text: `confirms its copy to ${to}`, topic: 'sharing' };
      const { outcome } = parcel;
      const value = outcome.kind === 'value' ? listingText(outcome.value as Listing) : 'no value';
      return { text: `answers ${to} with “${value}”` };
    }
    case 'collected': {
      const text = `reports to ${to} that it has ${timestampText(scene, parcel.replicaTimestamp)}`;
      const vectors = [vectorOf(scene, 'replica timestamp', parcel.replicaTimestamp)];
      return { text, topic: 'fresh', vectors };
    }
    case 'updated': {
      const topic = typeof parcel.result === 'number' ? 'forced' : unlessSingle(moment, 'copies');
      return { text: `reports to ${to} that the update is done`, topic };
    }
    case 'answered':
      return {
        text: `passes “${listingText(parcel.value as Listing)}” on to ${to}`,
        topic: parcel.guarantee === 'fresh' ? 'fresh' : unlessSingle(moment, 'asks'),
      };
    case 'restamp':
      return { text: `returns the update to ${to} for a later write time`, topic: 'restamp' };
    case 'failed': {
      const topic = parcel.code === 'REFUSED' ? 'refused' : parcel.definite ? 'fails' : 'unknown';
      return { text: `reports “${errorText(parcel.code)}” to ${to}`, topic };
    }
    case 'declined':
      return {
        text: `declines the request of ${to} (${errorText(parcel.code)})`,
        topic: 'declines',
      };
    case 'gossip':
      return {
        text: `gossips ${gossipText(scene, parcel.records)} to ${to}`,
        plain: `passes ${updatesText(parcel.records)} on to ${to}`,
        topic: 'gossip',
      };
    case 'fetch':
      return { text: `asks ${to} for what it lacks`, topic: 'fetch', isRoutine };
    case 'fetched': {
      const text = `answers the fetch of ${to} with ${fetchedText(scene, parcel)}`;
      return { text, topic: 'fetch', isRoutine };
    }
    case 'forward':
      return { text: `passes update ${numberOf(parcel)} on to ${to}`, topic: 'forced' };
    case 'forced-answered':
    case 'forwarded':
      return { text: `sends the result to ${to}`, topic: 'forced' };
    case 'pre-vote':
      return {
        text: `asks whether ${to} would vote for it as the next primary`,
        topic: 'pre-vote',
      };
    case 'vote':
      return { text: `asks ${to} to elect it for view ${parcel.view.n}`, topic: 'vote' };
    case 'vote-answered': {
      const verb = parcel.to === 'vote' ? 'votes' : 'replies that it would vote';
      return { text: `${verb} ${parcel.granted ? 'for' : 'against'} ${to}`, topic: parcel.to };
    }
    case 'prepare': {
      const { entries, commit } = parcel;
      if (entries.length === 0)
        return { text: `sends its commit number to ${to}`, topic: topicAt(moment, commit) };
      return {
        text: `sends ${entriesText(entries)} to ${to}`,
        topic: topicOfEntry(entries.at(-1)),
      };
    }
    case 'prepare-ok':
      if (parcel.op === null)
        return {
          text: `tells ${to} that it still has the log of an earlier view`,
          topic: 'catch-up',
          isRoutine,
        };
      return {
        text: `confirms entry ${parcel.op} to ${to}`,
        topic: topicAt(moment, parcel.op),
        isRoutine,
      };
    case 'get-state':
      return { text: `asks ${to} for its log`, topic: 'catch-up' };
    case 'state':
      return { text: `sends its log to ${to}`, topic: 'catch-up' };
    case 'heartbeat':
      return { text: `sends a heartbeat to ${to}`, topic: 'heartbeat', isRoutine: true };
    default:
      return { text: `sends ${routineText(parcel)} to ${to}`, isRoutine };
  }
}

function queryClause(moment: Moment, { collect, tip, prev }: Query, to: string): Clause {
  if (collect)
    return { text: `sends the query to ${to} with a request for a report`, topic: 'fresh' };
  if (tip === undefined)
    return {
      text: `sends the query to ${to}`,
      topic: unlessLate(moment, unlessSingle(moment, 'asks')),
    };
  return {
    text: `sends the query to ${to} with both reports as its prev`,
    topic: 'fresh',
    vectors: [vectorOf(moment.after, 'prev of the query', prev)],
  };
}
