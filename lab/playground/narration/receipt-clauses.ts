/** Puts the message that a process has received into words. */

import { numberOf } from '../../../src/log/record.js';
import { orderingOf } from '../cinema.js';
import type { Awaited } from '../frontend-host.js';
import { errorText, vectorOf } from '../notation.js';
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

/** Returns null if the consequences of the message say enough. */
export function receiptClause(moment: Moment, trip: Trip): Clause | null {
  const { host, after, sent } = moment;
  const { from, parcel, isRoutine, isAboutCopy } = trip;
  if (parcel === null) return { text: `loses its connection to ${from}`, isRoutine: true };
  const hasSent = sent.some((each) => !each.isRoutine);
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
    case 'forward': {
      const text = `receives update ${numberOf(parcel)} from ${from}`;
      return orderingOf(parcel.operation) === 'forced' ? { text, topic: 'forced' } : { text };
    }
    case 'query':
    case 'updated':
    case 'answered':
    case 'failed':
    case 'fetch':
      return null;
    case 'acknowledged':
      return { text: `receives the acknowledgement of ${from}` };
    case 'answer':
      if (isAboutCopy) return { text: `learns that ${from} has a second copy`, topic: 'sharing' };
      return { text: `receives the answer of ${from}` };
    case 'collected': {
      const vectors = [vectorOf(after, `${from} has on disk`, parcel.replicaTimestamp)];
      return { text: `receives the report of ${from}`, topic: 'fresh', vectors };
    }
    case 'forced-answered':
    case 'forwarded':
      return { text: `receives the result from ${from}`, topic: 'forced' };
    case 'restamp':
      return { text: 'gives the update a later write time', topic: 'restamp' };
    case 'declined':
      return {
        text: `learns that ${from} declines (${errorText(parcel.code)})`,
        topic: 'declines',
      };
    case 'gossip':
      return {
        text: `receives ${gossipText(after, parcel.records)} from ${from} by gossip`,
        plain: `receives ${updatesText(parcel.records)} from ${from}`,
        topic: 'gossip',
      };
    case 'fetched':
      return {
        text: `receives ${fetchedText(after, parcel)} from ${from}`,
        topic: 'fetch',
        isRoutine,
      };
    case 'pre-vote':
    case 'vote':
      return hasSent ? null : { text: `considers ${from} as primary`, topic: parcel.kind };
    case 'vote-answered': {
      const verb = parcel.to === 'vote' ? 'votes' : 'would vote';
      const text = `learns that ${from} ${verb} ${parcel.granted ? 'for' : 'against'} it`;
      return { text, topic: parcel.to };
    }
    case 'prepare': {
      const { entries, commit } = parcel;
      if (entries.length === 0)
        return {
          text: `learns that ${from} has committed entry ${commit}`,
          topic: topicAt(moment, commit),
        };
      return {
        text: `receives ${entriesText(entries)} from ${from}`,
        topic: topicOfEntry(entries.at(-1)),
      };
    }
    case 'prepare-ok':
      if (parcel.op === null)
        return {
          text: `learns that ${from} has the log of an earlier view`,
          topic: 'catch-up',
          isRoutine,
        };
      return {
        text: `learns that ${from} has entry ${parcel.op}`,
        topic: topicAt(moment, parcel.op),
        isRoutine,
      };
    case 'get-state':
      return { text: `learns that ${from} wants its log`, topic: 'catch-up' };
    case 'state':
      return { text: `receives the log of ${from}`, topic: 'catch-up' };
    case 'heartbeat':
      return { text: `receives a heartbeat from ${from}`, topic: 'heartbeat', isRoutine: true };
    default:
      return { text: `receives ${routineText(parcel)} from ${from}`, isRoutine };
  }
}

const AWAITED: Readonly<Record<Awaited, Clause>> = {
  copy: { text: 'waits for a second copy', topic: 'copies' },
  sharing: { text: 'holds the reply back for a second copy of its records', topic: 'sharing' },
  reports: { text: 'waits for a second report', topic: 'fresh' },
  answer: { text: 'waits for another reply' },
};

/** Explains why a reply from a replica, or gossip, has had no effect. */
export function standstillClauses({ awaited }: Moment, { parcel, isAboutCopy }: Trip): Clause[] {
  if (parcel?.kind === 'gossip' || (parcel?.kind === 'fetched' && parcel.records.length > 0))
    return [{ text: 'executes nothing new' }];
  const replies = ['acknowledged', 'answer', 'collected', 'forced-answered'];
  if (isAboutCopy || !replies.includes(parcel?.kind ?? '')) return [];
  return [awaited === null ? { text: 'no longer needs it', topic: 'needless' } : AWAITED[awaited]];
}
