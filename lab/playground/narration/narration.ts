/** Describes each step in words, from what the cores have received, sent and changed. */

import type { Action, ClientAction } from '../actions.js';
import { type Link, linkIndexOf, type ReplicaName } from '../cast.js';
import { FILM } from '../cinema.js';
import { listOf, type Vector } from '../notation.js';
import { isPlain } from '../script.js';
import { labelOfTrip } from '../trips.js';
import type { Clause, Moment } from './clause.js';
import { clientClauses } from './client-clauses.js';
import { receiptClause, standstillClauses } from './receipt-clauses.js';
import { replicaClauses, snapshotClause } from './replica-clauses.js';
import { firstTopicOf, type Topic } from './rules.js';
import { sendingClauses } from './sending-clauses.js';

export interface Narration {
  readonly sentence: string;
  /** Selects the rule that explains the step. */
  readonly topic: Topic | null;
  readonly vectors: readonly Vector[];
  readonly isRoutine: boolean;
}

/**
 * Returns null if nothing has happened that a student could see. Links count the steps, so a change of words must
 * change neither that result nor `isRoutine`.
 */
export function narrate(moment: Moment): Narration | null {
  const clauses = clausesOf(moment);
  if (clauses.length === 0) return null;
  const { host, situation, received, sent } = moment;
  const narration = narrationOf(host, clauses, isPlain(situation));
  const trips = received === null ? sent : [received, ...sent];
  const isRepeat =
    trips.some((trip) => trip.isRepeatedRead) && trips.every((trip) => trip.isRoutine);
  return isRepeat ? { ...narration, isRoutine: true } : narration;
}

function clausesOf(moment: Moment): Clause[] {
  const { host, received, before, after } = moment;
  const [old, replica] = [before, after].map(({ replicas }) => replicas[host as ReplicaName]);
  const inside = old && replica ? replicaClauses(moment, old, replica) : clientClauses(moment);
  const receipt = received === null ? diskClause(moment) : receiptClause(moment, received);
  // The clause of a request that waits is a whole sentence.
  const opening = receipt === null || inside[0]?.topic === 'waits' ? [] : [receipt];
  const sending = sendingClauses(moment);
  const isNews = ({ isRoutine }: Clause): boolean => isRoutine !== true;
  const news = [...opening, ...inside, ...sending].some(isNews) ? sending.filter(isNews) : sending;
  if (received !== null && !received.isRoutine && inside.length + news.length === 0) {
    const text = `receives the ${labelOfTrip(received)} of ${received.from}`;
    return [receipt ?? { text }, ...standstillClauses(moment, received)];
  }
  return [...opening, ...inside, ...news];
}

/** Without a message, only a disk write lets a replica execute a causal update. */
function diskClause({ traces }: Moment): Clause | null {
  const hasExecuted = traces.some(({ event }) => /^(executed (rate|schedule)|merged)/.test(event));
  return hasExecuted ? { text: 'has its record on disk', plain: 'has the update on disk' } : null;
}

function narrationOf(subject: string, clauses: readonly Clause[], inPlainWords = false): Narration {
  const topic = firstTopicOf(clauses.map((clause) => clause.topic));
  const worded = clauses.map(({ text, plain = text }) => (inPlainWords ? plain : text));
  const [first = '', ...rest] = new Set(worded.filter((text) => text !== ''));
  const sentences =
    clauses[0]?.topic === 'waits' && rest.length > 0
      ? [`${subject} ${first}`, `It ${listOf(rest)}`]
      : [`${subject} ${listOf([first, ...rest])}`];
  const remarks = new Set(clauses.flatMap(({ remark }) => remark ?? []));
  const vectors = clauses.find((clause) => clause.topic === topic && clause.vectors)?.vectors;
  return {
    sentence: [...sentences, ...remarks].map((sentence) => `${sentence}.`).join(' '),
    topic,
    vectors: inPlainWords ? [] : (vectors ?? []),
    isRoutine: clauses.every(({ isRoutine }) => isRoutine === true),
  };
}

const say = (subject: string, text: string, topic?: Topic): Narration =>
  narrationOf(subject, [topic === undefined ? { text } : { text, topic }]);

type Change = Omit<Moment, 'host'>;

export function narrateAction(action: Action, change: Change): Narration {
  if ('link' in action) return narrateLink(action.link, change);
  if ('client' in action) return narrateCall(action, change);
  if (action.verb === 'gossip') return say('Gossip', `is switched ${action.value}`, 'switch');
  const { before, after } = change;
  if (action.verb === 'drop') {
    const trip = before.trips.find(({ id }) => id === action.message);
    if (trip === undefined || after.trips.includes(trip)) return say('No message', 'is lost');
    return say(
      `The message “${labelOfTrip(trip)}” from ${trip.from} to ${trip.to}`,
      'is lost',
      'drop',
    );
  }
  const { replica, verb } = action;
  if (verb === 'destroy') return say(replica, 'is destroyed, with its disk', 'destroy');
  const [old, running] = [before.replicas[replica], after.replicas[replica]];
  if (!running) return old ? say(replica, 'is killed', 'kill') : say(replica, 'is down');
  if (!old) return say(replica, 'starts from its disk', 'start');
  if (verb === 'start') return say(replica, 'is running already');
  return narrationOf(replica, [snapshotClause(after, running.inspection)]);
}

function narrateLink([from, to]: Link, { before, after }: Change): Narration {
  const link = `The link between ${from} and ${to}`;
  const [old, state] = [before, after].map(({ links }) => links[linkIndexOf({ from, to })]);
  if (old === state) return say(link, 'stays as it is');
  if (state === 'held') return say(link, 'holds its messages', 'hold');
  if (state === 'cut') return say(link, 'is cut', 'cut');
  return say(link, 'is open', old === 'held' ? 'release' : 'connect');
}

const CALLS = {
  read: 'asks for the ratings',
  fresh: 'asks for fresh ratings',
  take: 'asks for a ticket',
};

function narrateCall(action: ClientAction, change: Change): Narration {
  const { client } = action;
  if (action.verb === 'forget') return say(client, 'forgets the timestamp', 'forget');
  const text =
    action.verb === 'rate'
      ? `gives ${FILM} ${action.stars}★`
      : action.verb === 'schedule'
        ? `sets the show to ${action.hour} pm`
        : CALLS[action.verb];
  const effects = clausesOf({ ...change, host: client });
  const waiting: Clause = {
    text: 'has to wait for a connection or an earlier update',
    topic: 'queued',
  };
  const clauses = [{ text }, ...(effects.length > 0 ? effects : [waiting])];
  return narrationOf(client, clauses, isPlain(change.situation));
}
