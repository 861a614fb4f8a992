/** Describes each step in one sentence, from what the cores have received, sent and changed. */

import type { Action } from './actions.js';
import type { ReplicaName } from './cast.js';
import { FILM } from './cinema.js';
import type { Clause, Moment } from './clause.js';
import { receiptClause, sendingClauses } from './message-clauses.js';
import { listOf, outcomeText, timestampText, type Vector, vectorOf } from './notation.js';
import { replicaClauses, snapshotClause } from './replica-clauses.js';
import { firstTopicOf, type Topic } from './rules.js';
import { linkIndexOf } from './scene.js';

export interface Narration {
  readonly sentence: string;
  /** Selects the rule that explains the step. */
  readonly topic: Topic | null;
  readonly vectors: readonly Vector[];
  readonly isRoutine: boolean;
}

/** Returns null if nothing has happened that a student could see. */
export function narrate(moment: Moment): Narration | null {
  const clauses = clausesOf(moment);
  return clauses.length === 0 ? null : narrationOf(moment.host, clauses);
}

function clausesOf(moment: Moment): Clause[] {
  const { host, received, before, after } = moment;
  const [old, replica] = [before, after].map(({ replicas }) => replicas[host as ReplicaName]);
  const inside =
    old && replica
      ? replicaClauses(moment, old.inspection, replica.inspection)
      : clientClauses(moment);
  const receipt = received === null ? diskClause(moment) : receiptClause(moment, received);
  // The clause of a request that waits is a whole sentence.
  const opening = receipt === null || inside[0]?.topic === 'waits' ? [] : [receipt];
  const sending = sendingClauses(moment);
  const isPlain = ({ isRoutine }: Clause): boolean => isRoutine !== true;
  const news = [...opening, ...inside, ...sending].some(isPlain)
    ? sending.filter(isPlain)
    : sending;
  if (received !== null && !received.isRoutine && inside.length + news.length === 0)
    return [
      receipt ?? { text: `has no use for the message of ${received.from}` },
      ...standstill(moment),
    ];
  return [...opening, ...inside, ...news];
}

/** Without a message, only a disk write lets a replica execute a causal update. */
function diskClause({ traces }: Moment): Clause | null {
  const hasExecuted = traces.some(({ event }) => /^(executed rate|merged)/.test(event));
  return hasExecuted ? { text: 'has its record on disk' } : null;
}

/** Explains why a reply from a replica, or gossip, has had no effect. */
function standstill({ received, isPending }: Moment): Clause[] {
  const parcel = received?.parcel;
  if (parcel?.kind === 'gossip' || (parcel?.kind === 'fetched' && parcel.records.length > 0))
    return [{ text: 'learns nothing new' }];
  if (
    parcel?.kind !== 'acknowledged' &&
    parcel?.kind !== 'answer' &&
    parcel?.kind !== 'forced-answered'
  )
    return [];
  return [{ text: isPending ? 'waits for a second copy' : 'has already replied to the client' }];
}

function clientClauses({ host, before, after, outcomes }: Moment): Clause[] {
  const [old, client] = [before, after].map(({ clients }) =>
    clients.find(({ name }) => name === host),
  );
  if (old === undefined || client === undefined) return [];
  return outcomes.map((outcome): Clause => {
    if (outcome.kind === 'failed')
      return { text: `gets the error “${outcomeText(outcome)}”`, topic: 'fails' };
    const vectors = [
      vectorOf(after, `${host}’s timestamp before`, old.prev),
      vectorOf(after, 'timestamp of the reply', outcome.message.timestamp),
      vectorOf(after, `${host}’s timestamp after`, client.prev, old.prev),
    ];
    const verb = outcome.kind === 'answered' ? 'reads' : 'gets the reply';
    const text = `${verb} “${outcomeText(outcome)}”`;
    const other = outcome.kind === 'updated' ? outcome.message.alternative : undefined;
    if (other === undefined || client.alternative.equals(client.prev))
      return { text, topic: 'learns', vectors };
    const forms = [client.prev, client.alternative].map((form) => timestampText(after, form));
    return {
      text: `${text}, so the next request needs either ${forms.join(' or ')}`,
      topic: 'either',
      vectors: [
        ...vectors.slice(1),
        vectorOf(after, 'its alternative', client.alternative, old.alternative),
      ],
    };
  });
}

function narrationOf(subject: string, clauses: readonly Clause[]): Narration {
  const topic = firstTopicOf(clauses.map((clause) => clause.topic));
  const texts = [...new Set(clauses.map(({ text }) => text))];
  const [first, ...rest] = texts;
  const predicate =
    topic === 'waits' && rest.length > 0 ? `${first}, so it ${listOf(rest)}` : listOf(texts);
  return {
    sentence: `${subject} ${predicate}.`,
    topic,
    vectors: clauses.find((clause) => clause.topic === topic && clause.vectors)?.vectors ?? [],
    isRoutine: clauses.every(({ isRoutine }) => isRoutine === true),
  };
}

export function narrateAction(action: Action, moment: Omit<Moment, 'host'>): Narration {
  const say = (subject: string, text: string, topic: Topic): Narration =>
    narrationOf(subject, [{ text, topic }]);
  if ('link' in action) {
    const link = `The link between ${action.link.join(' and ')}`;
    const isSame = moment.before.links.join() === moment.after.links.join();
    if (isSame) return narrationOf(link, [{ text: 'stays as it is' }]);
    if (action.verb === 'hold') return say(link, 'holds its messages', 'hold');
    if (action.verb === 'cut') return say(link, 'is cut', 'cut');
    const wasHeld =
      moment.before.links[linkIndexOf({ from: action.link[0], to: action.link[1] })] === 'held';
    return say(link, 'is open', wasHeld ? 'release' : 'connect');
  }
  if ('replica' in action) {
    const { replica, verb } = action;
    const wasRunning = moment.before.replicas[replica] !== null;
    if (wasRunning === (verb === 'start'))
      return say(replica, wasRunning ? 'is running already' : 'is down', 'crash');
    const inspection = moment.after.replicas[replica]?.inspection;
    if (verb === 'snapshot' && inspection !== undefined)
      return narrationOf(replica, [snapshotClause(moment.after, inspection)]);
    return say(replica, verb === 'kill' ? 'is killed' : 'starts from its disk', 'crash');
  }
  if (action.verb === 'gossip') return say('Gossip', `is switched ${action.value}`, 'gossip');
  const { client } = action;
  if (action.verb === 'forget') return say(client, 'forgets the timestamp', 'forget');
  const deeds = { read: 'asks for the ratings', take: 'asks for a ticket' };
  const text = action.verb === 'rate' ? `gives ${FILM} ${action.stars}★` : deeds[action.verb];
  const effects = clausesOf({ ...moment, host: client });
  const waiting = { text: 'has to wait for a connection or an earlier update' };
  return narrationOf(client, [{ text }, ...(effects.length > 0 ? effects : [waiting])]);
}
