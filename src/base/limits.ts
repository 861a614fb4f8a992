/** All limits, each with its reason and any formula. A test checks that docs/reference/limits.md has a row for each. */

export const LIMITS = {
  /** One WebSocket message. Larger ones are refused by their header, before they are read. */
  frameBytes: 4 * 1024 * 1024,
  /** One encoded protocol message; several fit into a frame. */
  messageBytes: 1024 * 1024,
  /** Messages in one frame: bounds what one frame can cost to handle. */
  frameMessages: 4096,
  /** Any text in a message other than arguments: user, operation name, address, error message. */
  stringLength: 1024,
  /** A client token. Identity providers add kilobytes of claims. */
  tokenLength: 16 * 1024,
  /** The claims that a service sees, as JSON. They travel with each query, and fit into a token in base64. */
  claimsBytes: 8 * 1024,
  /** Tokens whose signature a front end remembers as correct. */
  verifiedTokens: 4096,
  /** Arguments of one operation, encoded: kv values are 64 KiB, plus key and shape. */
  argumentBytes: 128 * 1024,
  /** A line piped to a client. It fits the largest arguments with every character escaped. */
  lineBytes: 1024 * 1024,
  /** A forced update's result as JSON, in UTF-16 units. Replicas keep and resend it until the client confirms it. */
  resultLength: 256 * 1024,
  /** Entries of a timestamp: enough for three members with 341 restarts each. Closing origins frees entries. */
  timestampEntries: 1024,
  /** Front ends announced to other processes. They fit into one message even with the longest names and addresses. */
  frontendsTold: 256,
  /** Nesting depth of lists and maps in arguments. */
  nesting: 64,
  /** Nesting depth in a frame. An answer may wrap stored arguments a few times, and a frame wraps the answer. */
  frameNesting: 128,
  /** Causal updates that share one message and one record, and the memory of their arguments. */
  groupUpdates: 256,
  groupBytes: 128 * 1024,
  /** Records in one gossip or fetch message. */
  gossipRecords: 2000,
  /** Encoded size at which a gossip message is full, whatever its number of records. */
  gossipBytes: 512 * 1024,
  /** A piece of a snapshot that a new replica is sent: one message. */
  snapshotPartBytes: 512 * 1024,
  /** A replica returns the free pages of its state once they take this much. */
  reclaimedBytes: 4 * 1024 * 1024,
  /** The free disk space that a replica keeps for its journal, besides the space for its state. */
  diskMarginBytes: 256 * 1024 * 1024,
  /** On Windows, a rename is retried this long while another program has the file open. */
  renameRetryMs: 10_000,
  /** Out-of-order records that wait in memory. Further records are dropped, and fetched later. */
  earlyRecords: 20_000,
  /**
   * Updates in the update log, once for each record. Beyond this, the primary retires the members that lack the
   * oldest records. At twice as many, the replica rejects new updates as OVERLOADED.
   */
  logRecords: 250_000,
  /**
   * Like `logRecords`, for the arguments in the update log and the forced log together. A replica with a heap of
   * less than 2 GiB uses an eighth of its heap instead.
   */
  logBytes: 256 * 1024 * 1024,
  /** Compacted logs that a member keeps in a temporary file for a joiner. A larger state allows its own size. */
  archiveBytes: 1024 * 1024 * 1024,
  /** The default size of the history that a replica keeps for the change feed. */
  historyBytes: 1024 * 1024 * 1024,
  /** A cursor of the change feed. It fits a timestamp with all its entries. */
  cursorLength: 256 * 1024,
  /** The memory of the row keys that the feed lists for one record; beyond, it names only the tables. */
  changeKeyBytes: 4 * 1024 * 1024,
  /** How long the cluster awaits the updates of a member that was retired at a log's limit (rule D10). */
  absenceMs: 7 * 24 * 3_600_000,
  /** The default quota of a state in memory; beyond, updates that add data are TOO_LARGE. */
  quotaBytes: 2 * 1024 * 1024 * 1024,
  /** The largest such quota. A snapshot is one buffer of at most 4 GiB, which also holds log entries and results. */
  quotaBytesMax: 3 * 1024 * 1024 * 1024,
  /** State hashes that a replica keeps of itself and of each member, until the other side has the same position. */
  stateHashes: 8,
  /** Results of forced updates that are kept for retries; beyond, a retry of the oldest is EXPIRED. */
  resultsBytes: 64 * 1024 * 1024,
  /** Arguments or answers in any one queue. Less than `bufferedBytes`, so that a full queue closes no connection. */
  queueBytes: 16 * 1024 * 1024,
  /** Requests that wait at a replica for an update they depend on; beyond: OVERLOADED. */
  waitingRequests: 10_000,
  /** Open requests beyond which an OVERLOADED replica rejects queries. Twice the threshold for OVERLOADED. */
  queueForQueries: 2000,
  /** Aborted recoveries that a replica reports to each connecting peer. Only one recovery runs at a time. */
  plansGivenUp: 16,
  /** Forced updates that a replica was asked for and has not answered; beyond: OVERLOADED. */
  pendingForced: 10_000,
  /** Forced updates that wait at the primary for their dependencies; beyond: OVERLOADED. */
  parkedForced: 1000,
  /** Forced updates that are ordered and not committed: together they fit into one message. */
  uncommittedEntries: 256,
  uncommittedBytes: 256 * 1024,
  /** Requests a front end has under way; beyond: OVERLOADED. */
  frontendRequests: 20_000,
  /**
   * Requests one client connection has under way; beyond: OVERLOADED. One whose timestamp has n entries
   * counts as 1 + n / 16, rounded down, since all of them are kept until it ends: 4 MiB a connection.
   */
  connectionRequests: 4096,
  /** Arguments of those requests. A request counts as one more for each 2 KiB. */
  connectionBytes: 8 * 1024 * 1024,
  /** Updates that a session has in flight without the option `pipeline` (rule A27). Later calls wait. */
  burstUpdates: 1024,
  /** Pending and failed updates of a store, and their arguments as JSON; beyond, `update` is TOO_LARGE. */
  outboxUpdates: 10_000,
  outboxBytes: 16 * 1024 * 1024,
  /** Updates that a store sends at once. An outage of over a day can leave so many with an unknown outcome. */
  outboxBatch: 64,
  /** Done updates that a store keeps for a day. A restore may list them all as failed, so they fill half an outbox. */
  doneUpdates: 5000,
  doneBytes: 8 * 1024 * 1024,
  /** Updates of which one query can ask whether its answer includes them (rule A28). */
  soughtUpdates: 256,
  /** Answers that a store keeps, and their size as JSON; beyond, it drops the oldest. */
  cachedAnswers: 1000,
  cachedBytes: 32 * 1024 * 1024,
  /** Queries that share one quorum read. Further queries of the turn form another group. */
  groupQueries: 256,
  /** Arguments of such a group, and answers to it. Queries beyond either limit form further groups. */
  groupQueryBytes: 256 * 1024,
  /** Watches of one client connection, and of a front end. A watch counts once for each 2 KiB of arguments. */
  connectionWatches: 4096,
  frontendWatches: 100_000,
  /** Watched queries that a front end runs at once, so that a burst of them leaves room for other requests. */
  watchRuns: 256,
  /** Answers that a front end keeps for watches, as JSON. */
  watchedBytes: 64 * 1024 * 1024,
  /** Memory of the answers that watches hold, from which a front end computes differences. */
  baseBytes: 128 * 1024 * 1024,
  /** Ranges and tables that are tracked for one watched query. */
  watchedTables: 256,
  /** Ranges that a front end follows. */
  followedRanges: 200_000,
  /** Rows that a replica reads to find the ranges of one watched query's joins. */
  joinedRows: 2048,
  /** Rows that a replica reads to find the changed ranges for one notice, and the ranges that it then lists. */
  changedRows: 8192,
  /** Wildcards in a LIKE or GLOB pattern. Each takes a level of the stack, which ends after about 4,000. */
  patternWildcards: 1000,
  /** Statements for which a replica warns that edition 2 would correct them. */
  editionWarnings: 256,
  /** Lookups outside the cluster that a front end has under way; beyond: OVERLOADED. */
  lookups: 64,
  /** Lookups of one client connection. A lookup takes seconds, and an update needs only one. */
  connectionLookups: 8,
  /** Connections of a listener. At the limit, the oldest connection without a hello is closed first. */
  connections: 16_384,
  /** Accepted connections from one address. A proxy needs many, but one machine must not lock other machines out. */
  addressConnections: 12_288,
  /** Lanes of one WebSocket. Released peers close a WebSocket with more. */
  socketLanes: 2048,
  /** Connections of a listener that owe their hello, and likewise their TLS handshake. Beyond, the oldest is closed. */
  handshakes: 4096,
  /** A connection without hello is closed after this long. */
  helloMs: 5000,
  /** Slots reserved for health checks and for connections that have not sent a hello yet. */
  newcomers: 64,
  /** Bytes a connection may send before its hello is accepted: a hello with a full timestamp, doubled. */
  helloBytes: 128 * 1024,
  /** A service's signature, deflated. Three fit into a hello; a larger signature leaves its schemas out. */
  signatureBytes: 16 * 1024,
  /** Replicas whose signatures a process remembers: as many as a hello lists members. */
  signedReplicas: 64,
  /** Header of one HTTP request: a session's timestamp in it may have all its entries, in both forms. */
  httpHeaderBytes: 64 * 1024,
  /** Body of one HTTP request. It fits the largest arguments with every character escaped. */
  httpBodyBytes: 1024 * 1024,
  /** An idle HTTP connection is closed after this long. A proxy must close first, and Google's waits for 600 s. */
  httpIdleMs: 620_000,
  /** Unanswered requests on one HTTP connection; beyond, the connection is closed. */
  httpPipelinedRequests: 16,
  /** Users whose idempotency keys one of a front end's 16 HTTP slots numbers; beyond, the lane starts new sessions. */
  issuerSessions: 4096,
  /** Pieces that one WebSocket message may come in: frameBytes / 4 KiB, what some libraries write at once. */
  frameFragments: 1024,
  /** A peer that sends nothing for this long, not even a pong, counts as dead. */
  deadPeerMs: 10_000,
  /** A dialled peer that has not finished the handshake by then counts as unreachable. */
  dialMs: 5000,
  /** How long a closing connection waits for the peer's close frame. */
  closeMs: 2000,
  /** How long a stopping front end waits for its open HTTP requests. */
  httpDrainMs: 3000,
  /** The shortest and the longest pause before a lost connection is dialled again. */
  reconnectMinMs: 100,
  reconnectMaxMs: 2000,
  /** Bytes a slow reader may leave unread before its connection is closed. */
  bufferedBytes: 32 * 1024 * 1024,
  /**
   * Names, keywords and operators in an administrator's statement. Each can take 200 bytes of SQLite's stack, and
   * beyond 512 KiB the build for pages overwrites its own data without an error.
   */
  sqlTokens: 2000,
  /** Rows of its answer, and their encoded size. Further rows are left out. */
  sqlRows: 10_000,
  sqlBytes: 512 * 1024,
  /** How long a query or check may run. It blocks its replica meanwhile (rule A25). */
  queryMs: 2000,
  /** Replaces `queryMs` for a caller whose query has recently overrun. */
  probationQueryMs: 100,
  /** Such callers that a replica remembers. */
  probationCallers: 1000,
  /** Memory that a query may take. A replica with a heap of less than 1 GiB allows half of its heap instead. */
  queryBytes: 512 * 1024 * 1024,
  /** How long an `apply` may run before the members decide its fate (rule A26). Less than `deadPeerMs`. */
  applyMs: 8000,
  /** Like `queryBytes`, for an `apply`. SQLite itself ends at 2 GiB. */
  applyBytes: 1024 * 1024 * 1024,
  /** Slow and overrunning updates whose fate a replica remembers. A snapshot soon makes the oldest needless. */
  overrunUpdates: 1000,
  /** An operation that blocks its replica for this long is logged and counted. */
  slowMs: 250,
  /** Longest deadline a request may name. */
  timeoutMs: 60_000,
  /** A stamp this far ahead of the replica's clock is refused (rule A8). */
  stampAheadMs: 60_000,
} as const;

/** The space that stays free for a replica's journal. It takes at most a quarter of a small disk. */
export const diskMarginOf = (sizeBytes: number): number =>
  Math.min(LIMITS.diskMarginBytes, sizeBytes / 4);
