/** The rule behind each kind of step. If several apply to one step, the first in this list is shown. */

const RULES = {
  waits:
    'A replica serves a request only if its value timestamp covers the request’s prev: it must be at least as great in every column. Otherwise the client could read older data than it has seen.',
  unreachable:
    'The replica asks again and again, in steps that are hidden with the heartbeats. The request waits until the record arrives or its time runs out.',
  discards:
    'A replica discards a record if it has executed it, all peers have reported it, and a snapshot on disk includes its effect. Timestamps still count the record.',
  discardable:
    'A record may go once the replica has executed it and every row of the timestamp table covers it. No peer can then need it. It goes with the replica’s next snapshot.',
  early:
    'A record enters the log only after all records that it depends on. So no replica shows an effect without its cause.',
  duplicate:
    'Replicas remember the ids of updates. An update executes once, however often it arrives.',
  answers:
    'The value timestamp counts the records that the replica has executed. If it covers the query’s prev in every column, the replica answers at once.',
  resumes:
    'The wait ends because the value timestamp now covers the query’s prev in every column. So the answer includes all that the client has seen.',
  accepts:
    'A replica numbers each new update with the next count in its own column. It acknowledges the update only when the record is on disk.',
  elected:
    'A majority has elected this primary. Any two majorities share a replica, so the primary has every committed entry. It begins its view with an empty entry.',
  vote: 'A voter promises to ignore all lower views. It votes only for a candidate whose log is at least as advanced as its own.',
  'pre-vote':
    'A replica that hears no primary first asks whether its peers would vote for it. A peer refuses, for example, if it still hears a primary or has a more advanced log.',
  deposed:
    'A primary gives up if a later view begins, or if it hears no majority. Without a majority it could commit nothing. Ratings do not need a primary.',
  conflict:
    'Each update carries its write time, from its client’s estimate of the replicas’ clock. Of two writes to one value, every replica keeps the later write, whichever arrives first.',
  refused:
    'Every replica executes the sales in the same order, so all replicas refuse the same sale. No ticket is sold twice.',
  sale: 'The primary gives each sale the next entry of its log. The entry is committed once a majority has it on disk. Every replica executes the committed entries in order.',
  restart:
    'A restart goes through the primary’s log too. In these entries the replicas agree on the last record of the earlier start, and close its column.',
  view: 'A primary begins its view with an empty entry. Once a majority has that entry on disk, it is committed, and so are all earlier entries.',
  'catch-up':
    'A replica that lacks entries, or whose log is from an earlier view, copies the log of a peer. Committed entries never change.',
  entries:
    'The primary commits an entry once a majority has it on disk. Its commit number tells the other replicas, its backups, how far that holds.',
  forced:
    'A ticket must not be sold twice, so a sale is a forced update: the primary puts all sales in one order. Any other replica passes a sale on to the primary.',
  executes:
    'A replica executes a record once its value timestamp covers the record’s dependencies, which are its client’s prev. It then raises that timestamp by the record.',
  second:
    'Each replica that accepts an update writes its own record. To save bytes, a record travels as an alias, without the update’s body (its operation and arguments), if another record brings that body.',
  fetch:
    'A timestamp shows exactly which records are missing. The replica fetches them instead of waiting for gossip.',
  table:
    'The timestamp table has a row for each peer, with the records that the peer has reported. A replica keeps a record while any row lacks it, because that peer may still need the record.',
  gossip:
    'Gossip sends a peer the records that it may lack, until it reports them. A replica sends its own records at once, and those of others after a second or two.',
  retry:
    'A client whose connection breaks or stays silent cannot know whether its update has arrived. It retries with the same id.',
  restamp:
    'A new update must not be older than the data that the service has. The front end returns such an update, and the client gives it a later write time.',
  moves:
    'A front end keeps no state of a client. The client has its timestamp, so it can move to any front end.',
  either:
    'Either record brings the whole update, so the client’s timestamp counts only one, and its alternative counts the other. Needing both would block the client if a replica died before it gossiped.',
  unknown:
    'The client cannot know whether a replica has stored the update. So the update may still take effect.',
  fails:
    'The request has had no effect. A client gets an error rather than an answer that breaks its guarantee.',
  closed:
    'A client merges the timestamp of each reply into its own. A column of an earlier start leaves the timestamps once every replica has all its records.',
  learns:
    'A client merges the timestamp of each reply into its own, by taking the greater count in each column.',
  sharing:
    'If only one replica had a record that a client has seen, that replica’s death would block the client. So the front end delays the reply while a second replica can fetch the record.',
  fresh:
    'For a fresh read, two of the three replicas report what they have, with or without an answer. The front end asks until it has an answer that covers both reports.',
  declines:
    'A replica declines a request that it cannot serve in time. The front end can then ask another replica.',
  late: 'A front end asks again if a reply is late, or if a connection has changed. Ids make such repeats harmless.',
  needless: 'A front end often asks two replicas. It ignores a reply to a request that is over.',
  single:
    'A front end passes each request on to the replicas that it reaches. Here it has only one.',
  copies:
    'A front end sends an update to two replicas, and replies when both have it on disk. If one is slow, it asks a third. If it gets no second copy, it replies with one.',
  asks: 'A front end sends a query to two replicas, if it reaches two. Every answer covers the client’s prev, so one answer is enough.',
  prev: 'A client’s timestamp counts the records that it has seen from each replica. Each request carries this timestamp as prev.',
  queued:
    'A client needs a connection to a front end. It also sends its updates one at a time, so that each depends on the update before.',
  forget: 'Replicas keep no list of what a client has seen. Only the client’s timestamp says so.',
  hold: 'A held link keeps its messages in order, and neither end notices more than silence.',
  release: 'The held messages now arrive, in their order.',
  cut: 'Messages on a cut link are lost, and both ends see their connection close.',
  connect: 'The two ends connect again as soon as they need each other and both are running.',
  drop: 'Neither end notices a lost message. Only a missing reply or report can reveal the loss.',
  switch:
    'Without gossip, a replica gets a peer’s records only when it fetches them. Heartbeats go on.',
  kill: 'A killed replica loses its memory and its connections, and keeps its disk.',
  start:
    'Each start gets a new column, such as rm-1~2 for the second, so no two records share a name.',
  destroy: 'A destroyed replica never returns. Only the copies at other replicas remain.',
  snapshot:
    'A snapshot stores the state, so a restart does not need the records behind that state.',
  heartbeat:
    'A heartbeat is a small, regular message. It shows that a replica is alive, and reports the records on its disk.',
} as const;

export type Topic = keyof typeof RULES;

/** The rules for a student who has not met timestamps and records yet. */
const PLAIN_RULES: { readonly [Each in Topic]?: string } = {
  prev: 'A client sends each request to a front end. A query reads the data, and an update changes them. Ann:1 is Ann’s first update.',
  single: 'A front end keeps no data. It passes requests to a server, and replies to the client.',
  accepts: 'A server with a copy of the data is a replica (rm, for replica manager).',
  executes: 'A replica first writes an update to its disk, and then changes its data.',
  gossip: 'Replicas pass updates on to each other in the background. This is called gossip.',
  answers: 'A replica answers from its own copy, and asks no other replica.',
  learns: 'The client shows the reply to its user.',
  moves: 'If a client loses its front end, it connects to another.',
  hold: 'A held link is a very slow network: its messages wait until the link is open again.',
  fails: 'Without a replica, the service cannot answer.',
};

export const ruleOf = (topic: Topic, isPlain: boolean): string =>
  (isPlain ? PLAIN_RULES[topic] : undefined) ?? RULES[topic];

const TOPICS = Object.keys(RULES) as Topic[];

export const firstTopicOf = (topics: readonly (Topic | undefined)[]): Topic | null =>
  TOPICS.find((topic) => topics.includes(topic)) ?? null;
