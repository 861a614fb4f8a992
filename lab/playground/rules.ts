/** The rule behind each kind of step. If several apply to one step, the first in this list is shown. */

export const RULES = {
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
  election:
    'Only tickets need a primary, and ratings go on without one. A majority elects the primary. Any two majorities share a replica, so no committed entry is lost.',
  order:
    'Only tickets need this order. Each new primary writes one empty entry (the first wrote entry 1), and then an entry for each sale. An entry is committed once a majority has it on disk.',
  executes:
    'A replica executes a record once its value timestamp covers the record’s dependencies. It then raises that timestamp by the record.',
  second:
    'Both replicas that accept an update write a record. To save bytes, a record travels without the body (operation and arguments) if the receiver has the body or gets it from the other replica.',
  fetch:
    'A timestamp shows exactly which records are missing. The replica fetches them instead of waiting for gossip.',
  table:
    'The timestamp table has a row for each peer, with the records that the peer has reported. A replica keeps a record while any row lacks it, because that peer may still need the record.',
  gossip: 'Replicas send each other the records that the receiver may lack.',
  retry:
    'A client without an answer cannot know whether its update has arrived. It retries with the same id.',
  moves:
    'A front end keeps no state of a client. The client has its timestamp, so it can move to any front end.',
  either:
    'Either record brings the whole update, so the client’s timestamp counts only one, and its alternative counts the other. Needing both would block the client if a replica died before it gossiped.',
  fails:
    'A client gets an error rather than data older than it has seen. An update that timed out may still take effect.',
  learns:
    'A client merges the timestamp of each reply into its own, by taking the greater count in each column.',
  copies:
    'A front end sends an update to two replicas, and replies when both have it on disk. If it reaches only one replica, one copy is enough.',
  asks: 'A front end sends a query to two replicas, if it reaches two, and returns the first answer.',
  prev: 'A client’s timestamp counts the records that it has seen from each replica. Each request carries this timestamp as prev.',
  forget: 'Replicas keep no list of what a client has seen. Only the client’s timestamp says so.',
  hold: 'A held link keeps its messages in order, and neither end notices more than silence.',
  release: 'The connection never closed, so the held messages now arrive, in their order.',
  cut: 'Messages on a cut link are lost, and both ends see their connection close.',
  connect:
    'The two ends can connect again. Two replicas then exchange timestamps and send what the other lacks.',
  crash:
    'A killed replica keeps only its disk. Each start gets a new column, such as rm-1~2 for the second, so no two records share a name.',
  snapshot:
    'A snapshot stores the state, so a restart does not need the records behind that state.',
  heartbeat: 'Heartbeats show that a replica is alive, and report the records on its disk.',
} as const;

export type Topic = keyof typeof RULES;

const TOPICS = Object.keys(RULES) as Topic[];

export const firstTopicOf = (topics: readonly (Topic | undefined)[]): Topic | null =>
  TOPICS.find((topic) => topics.includes(topic)) ?? null;
