/**
 * All limits, those that users meet first. `npm run docs` turns the groups and comments into the tables of
 * docs/reference/limits.md. A comment covers the limits up to the next comment, and "Beyond:" starts the consequence.
 */

export const LIMITS = {
  // Requests and answers

  /** Encoded arguments of one operation. Beyond: TOO_LARGE. */
  argumentBytes: 128 * 1024,
  /** The encoded arguments and recorded writes of one update. The primary compresses long writes. During a release or a cut, a `put` may count twice. Beyond: TOO_LARGE. */
  recordedBytes: 440 * 1024,
  /** A recorded `apply`, whatever its `applyMs`, because it blocks a front end or the primary. Beyond: the update is refused. */
  recordingMs: 2000,
  /** Depth of lists and maps in arguments. Beyond: TOO_LARGE. */
  nesting: 64,
  /** Depth of parentheses and `CASE` in the `USING` of a conversion; SQLite may refuse less. Beyond: the service does not load. */
  conversionNesting: 1000,
  /** One encoded message, such as a query's answer. Beyond: TOO_LARGE. */
  messageBytes: 1024 * 1024,
  /** A forced update's result as JSON. Beyond: the update fails. */
  resultLength: 256 * 1024,
  /** Any text outside arguments, such as a user's name. Beyond: INVALID. */
  stringLength: 1024,
  /** A datetime in a column, also inside an object or a list. Beyond: the update is refused. */
  datetimeLength: 64,
  /** The timeout of any request but a query. Beyond: INVALID. */
  timeoutMs: 60_000,
  /** A query's timeout, and its `queryMs`. Beyond: INVALID. */
  queryTimeoutMs: 600_000,
  /** Long queries that run at one replica, at most one of each user. Beyond: another replica runs the query, or OVERLOADED. */
  readers: 2,
  /** A write time's lead over the members' median clock. Beyond: INVALID. */
  stampAheadMs: 60_000,
  /**
   * The downtime or sleep that a replica believes while it hears no member; `--max-downtime` sets it. Beyond: the replica
   * rejects updates as INVALID.
   */
  downtimeMs: 35 * 86_400_000,
  /** A token. Identity providers add kilobytes of claims. Beyond: rejected. */
  tokenLength: 16 * 1024,
  /** Age of an identity provider's stored keys (rule M8). Beyond: users wait for the provider. */
  storedProviderKeysMs: 30 * 86_400_000,
  /** A user's claims as JSON. They travel with each query. Beyond: TOO_LARGE. */
  claimsBytes: 8 * 1024,
  /** An HTTP body. It fits the largest arguments, fully escaped. Beyond: TOO_LARGE. */
  httpBodyBytes: 1024 * 1024,
  /** A line piped to a client. Beyond: TOO_LARGE. */
  lineBytes: 1024 * 1024,
  /** Row keys that the feed lists for one record. Beyond: it names only tables. */
  changeKeyBytes: 4 * 1024 * 1024,
  /** An answer of `hearsay sql`. Beyond: `truncated`. */
  sqlRows: 10_000,
  sqlBytes: 512 * 1024,
  /** One row of an imported text file. Beyond: the import is refused. */
  importRowBytes: 16 * 1024 * 1024,
  /** The columns of an imported CSV file, or the fields of a line of JSON. Beyond: the import is refused. */
  importColumns: 16_384,
  /** The imported tables whose progress the cluster remembers. Beyond: a repeat of the oldest adds its removed rows again. */
  importsRemembered: 1000,
  /**
   * Names, keywords and operators in its statement. Each can take 200 bytes of SQLite's stack, whose overflow at 512
   * KiB is silent. Beyond: TOO_LARGE.
   */
  sqlTokens: 2000,
  /** Characters in the words of one search. Beyond: TOO_LARGE. */
  searchLength: 1000,
  /**
   * Wildcards in a LIKE or GLOB pattern, on a longer text. The stack ends after about 4,000. Beyond: the statement
   * fails.
   */
  patternWildcards: 1000,

  // Jobs

  /** The arguments of a job, as JSON. Beyond: the scheduling update fails. */
  jobArgumentBytes: 64 * 1024,
  /** The key of a job. Beyond: the scheduling update fails. */
  jobKeyLength: 500,
  /** The jobs that one update schedules. Beyond: the update fails. */
  jobsPerUpdate: 1000,
  /** The highest `concurrency`. Beyond: the service does not load. */
  jobConcurrency: 1000,
  /** The silence of a front end that runs a job. Beyond: the job runs again. */
  jobLeaseMs: 15_000,
  /** The wait of a due job. Beyond: `hearsay status` reports it. */
  jobOverdueMs: 60_000,

  // Internal: service code, whose defaults the page explains

  /** A query or `check`, by default. Beyond: TOO_LARGE. */
  queryMs: 2000,
  queryBytes: 512 * 1024 * 1024,
  /**
   * An `apply`, by default. The time is less than `deadPeerMs`, and SQLite ends at 2 GiB. Beyond: the members decide.
   */
  applyMs: 8000,
  applyBytes: 1024 * 1024 * 1024,
  /** An operation's time. Beyond: logged as slow. */
  slowMs: 250,
  /** CPU time on the replica's thread, for a query. Beyond: it starts again in a reader. */
  sliceMs: 200,
  /** Long queries that wait for a reader at one replica. Beyond: OVERLOADED. */
  waitingLongQueries: 1000,
  /** Callers, and the arguments of one query, that a replica remembers as long. Beyond: the oldest is forgotten. */
  longCalls: 1000,
  /** The pages that a reader keeps of a state on disk or in PostgreSQL. Beyond: it asks the replica again. */
  readerCacheBytes: 64 * 1024 * 1024,

  // Data

  /** Default quota of a state in memory. Beyond: TOO_LARGE. */
  quotaBytes: 2 * 1024 * 1024 * 1024,
  /**
   * The largest such quota. A snapshot, with its logs, is one buffer of at most 4 GiB.
   * Beyond: the replica does not start.
   */
  quotaBytesMax: 3 * 1024 * 1024 * 1024,
  /**
   * Updates of the logs in memory, once for each record, and their arguments (at most an eighth of the heap).
   * Beyond: from half the limit, they wait on disk; at twice the limit, OVERLOADED.
   */
  logRecords: 250_000,
  logBytes: 256 * 1024 * 1024,
  /** Starts with updates that an absent member has not confirmed (rule D11). Beyond: OVERLOADED after a restart. */
  openOrigins: 1280,
  /** Branches of a cluster (rule K1). Beyond: a further branch cannot join. */
  branches: 50,
  /** Valid credentials of branches (rule M3). Beyond: `hearsay enrol` refuses. */
  credentials: 200,
  /** Rotations of the cluster key that a closed branch may miss (rule M7). Beyond: the branch needs a new credential. */
  keySuccessions: 100,
  /** Default size of the change feed's history. Beyond: the oldest is dropped. */
  historyBytes: 1024 * 1024 * 1024,
  /** The highest size limit of a file column. */
  fileBytes: 2 * 1024 * 1024 * 1024,
  /** All files, unless `--file-quota` is given. Beyond: REFUSED, and devices keep their files. */
  fileQuotaBytes: 64 * 1024 * 1024 * 1024,
  /** A file that no row names. It outlasts `storeMemoryMs`, because an absent store may name it again. Beyond: it is deleted. */
  unnamedFileMs: 110 * 24 * 3_600_000,
  /** Moved files, and removed files, whose scopes a replica remembers. Beyond: the oldest bytes do not follow their row. */
  recentFileMoves: 20_000,
  /** The scopes that name one file. Beyond: a copy into a further scope needs an upload. */
  copiedFileScopes: 256,
  /** The rows that name one file. Beyond: a copy into a further scope needs an upload. */
  copiedFileRows: 4096,
  /** Moved files whose bytes have not arrived. Beyond: the oldest need a new upload. */
  openFileMoves: 100_000,
  /** The lifetime of a file's URL. Beyond: INVALID. */
  fileUrlMs: 12 * 3_600_000,
  /** A pause in an upload. Beyond: the upload begins again. */
  partialFileMs: 7 * 24 * 3_600_000,
  /** Default duration of a branch's history, which refills a restored office (rule L6). Beyond: the oldest is dropped. */
  branchHistoryMs: 8 * 24 * 3_600_000,
  /** Least wait of a refilled cluster for branches that opened after its backup (rule L6). Beyond: their old updates are unsettled or lost. */
  refillMs: 35 * 24 * 3_600_000,
  /** Characters in the name of a home (rule Q1). Beyond: INVALID. */
  homeLength: 256,
  /** Clocks of a branch's latest clients, which count if its own clock is behind its data (rule K10). Beyond: the oldest is dropped. */
  clientClocks: 64,
  /** Forced results kept for retries. Beyond: a retry of the oldest large result is EXPIRED. */
  resultsBytes: 64 * 1024 * 1024,

  // Offline stores

  /** Pending and failed updates, and their arguments as JSON. Beyond: TOO_LARGE. */
  outboxUpdates: 10_000,
  outboxBytes: 16 * 1024 * 1024,
  /**
   * Done updates, kept for a day. A restore may fail them all, so they fill half an outbox. Beyond: the oldest is
   * dropped, once no queued edit needs a provisional key.
   */
  doneUpdates: 5000,
  doneBytes: 8 * 1024 * 1024,
  /** Writes that a predicted update reports to its device (rule N12). Beyond: the edit of a further numbered row fails. */
  reportedRows: 256,
  /** Runs of consecutive ids that a store keeps of earlier done updates. Beyond: a loss of the oldest is not reported. */
  doneRuns: 1000,
  /** Time for which replicas remember an idle store (rule A39). Beyond: its unanswered updates are unknown. */
  storeMemoryMs: 100 * 24 * 3_600_000,
  /** Ids of forgotten sessions, about 70 bytes a session (rule D14). Beyond: older unsettled updates may be in effect. */
  idArchiveBytes: 4 * 1024 * 1024,
  /** Stores of one user that replicas remember for that time. Beyond: further stores are remembered for a day. */
  userStores: 100_000,
  /** Unconfirmed forced results of one store, as JSON. Beyond: after a day a value is null, and a refusal unknown. */
  storeResultsBytes: 4096,
  /** Cached answers, as JSON. Beyond: the oldest is dropped. */
  cachedAnswers: 1000,
  cachedBytes: 32 * 1024 * 1024,
  /** Rows of one scope, and their values as JSON. Beyond: the cluster answers its queries. */
  scopeRows: 100_000,
  scopeBytes: 64 * 1024 * 1024,
  /** Sides of all ORs in one scope's statements. A subquery counts the sides that it reads again. Beyond: the start is refused. */
  scopeConditions: 256,
  /** Scopes that one local query reads, and their rows together. Beyond: as for a scope that is too large. */
  neededScopes: 64,
  neededRows: 200_000,
  /**
   * Rows that a store keeps on the device. Each scope counts 16 KiB more. Beyond: the scopes that were unused for longest
   * are dropped, but none that a tab has subscribed to in the last ten minutes.
   */
  storedRowBytes: 256 * 1024 * 1024,
  /** Sent and downloaded files on a device, apart from kept and open files. Beyond: the least recently used are deleted. */
  cachedFileBytes: 256 * 1024 * 1024,

  // Load

  /**
   * Connections to one port, with one for each session of a shared socket. Beyond: the oldest without a hello is
   * closed, or HTTP 503.
   */
  connections: 16_384,
  /** Those from one address. A proxy needs many, but must leave room for other machines. Beyond: HTTP 503. */
  addressConnections: 12_288,
  /**
   * Open requests of a connection, and their arguments. Each 2 KiB, and each 16 timestamp entries, count as one more
   * request. The library delays updates at half of the bytes.
   * Beyond: OVERLOADED, definite.
   */
  connectionRequests: 4096,
  connectionBytes: 8 * 1024 * 1024,
  /** Open updates of a session without `pipeline` (rule A27). Beyond: later calls wait. */
  burstUpdates: 1024,
  /** Open requests of a front end. Half may wait for an earlier check. Beyond: OVERLOADED, definite. */
  frontendRequests: 20_000,
  /** Watches of a connection. Each 2 KiB of arguments count as one. Beyond: TOO_LARGE. */
  connectionWatches: 4096,
  /** Watches of a front end. Beyond: OVERLOADED. */
  frontendWatches: 100_000,
  /** Requests a second of all guests at a front end, unless `--guest-rate` is given. Beyond: OVERLOADED. */
  guestRate: 1000,
  /** Their sockets and open HTTP requests, their watches, and their queries that wait for replicas. Beyond: OVERLOADED. */
  guestConnections: 4000,
  guestWatches: 10_000,
  guestRequests: 500,
  /** One address gets one of so many shares of each limit for guests. Beyond: OVERLOADED. */
  guestShares: 10,
  /** Time for which front ends believe the result of a lookup (rule A50). Beyond: the lookup runs again, and must find the same. */
  foundMs: 24 * 3_600_000,
  /** Open lookups of a connection, and of a front end. Each takes seconds. Beyond: OVERLOADED, definite. */
  connectionLookups: 8,
  lookups: 64,
  /** HTTP headers. They fit a full timestamp in both forms. Beyond: HTTP 431. */
  httpHeaderBytes: 64 * 1024,
  /** Open requests of an HTTP connection. Beyond: closed. */
  httpPipelinedRequests: 16,
  /** An idle HTTP connection. A proxy must close first, and Google's waits 600 s. Beyond: closed. */
  httpIdleMs: 620_000,
  /** Wait of a stopping front end for HTTP requests. Beyond: UNAVAILABLE. */
  httpDrainMs: 3000,

  // Internal: batches, caches and reports
  /** The `issues` of one INVALID error. Beyond: omitted. */
  argumentIssues: 64,
  /** The rows in one update of `hearsay import`, unless they form a cycle. Beyond: another update. */
  importRows: 500,
  /** The jobs that one claim leases. Beyond: another claim. */
  claimedJobs: 128,
  claimedJobBytes: 192 * 1024,
  /** The faults that an import names. Beyond: it counts them. */
  importFaults: 20,
  /** Wait of a started branch for the office's verdict on its disk (rule Q8). Beyond: it decides the updates of its home. */
  verdictMs: 3000,
  /** Sent updates of unknown outcome (rule A28). Beyond: later ones wait. */
  soughtUpdates: 256,
  /** Spans of the times that a store's calls had, which a corrected clock skips. Beyond: close spans are joined. */
  callTimeSpans: 128,
  /** Scopes that one tab watches. Beyond: it asks for further scopes once a minute. */
  watchedScopes: 2048,
  /** Results of lookups that a front end remembers, for updates without a proof. Beyond: the lookup runs again. */
  foundResults: 10_000,

  /**
   * A look inside a replica: the rows of each list, the origins, and the characters of a call. Beyond: counted or
   * cut.
   */
  inspectedRows: 20,
  inspectedOrigins: 64,
  inspectedLength: 120,
  /** Time of one trial that checks the updates of a burst. Beyond: the remaining updates wait for the next trial. */
  rehearsalMs: 25,
  /** Time of one `apply` or check in such a trial. Beyond: the operation's updates are checked singly for a minute. */
  rehearsedCallMs: 1000,
  /** SQL writes that all runs of one logged call may skip before it is logged (rule N9). Beyond: a trial runs them. */
  skippedStatements: 10_000,
  /** Characters of a branch's rejection or refusal that a member keeps (rule K11). Beyond: cut off. */
  rejectionLength: 300,
  /** Operators' requests that a branch has not answered (rule K12). Beyond: OVERLOADED. */
  branchQuestions: 16,
  /** Pages of unsettled or failed updates that one command reads from a branch. Beyond: a warning. */
  branchPages: 100,
  /** Free pages of a state. Beyond: the replica returns them. */
  reclaimedBytes: 4 * 1024 * 1024,
  /** Updates sent at once. Beyond: later ones wait. */
  outboxBatch: 64,
  /** Local queries of one tab that the cluster answers during a download. Beyond: a query waits for its rows. */
  earlyQueries: 64,
  /** Scopes whose digests a store caches, beside `cachedAnswers`. Beyond: the oldest is dropped. */
  cachedScopes: 20_000,
  /** Rows of all scopes whose ids a replica keeps in memory. Beyond: the least used ids wait in a temporary file. */
  cachedRowIds: 110_000,
  /** Scopes whose ids a replica keeps. Beyond: it reads the smallest and least used scopes again when asked. */
  indexedScopes: 20_000,
  /** Written rows of those scopes that no device has asked for yet. Beyond: it reads the most written scopes again when asked. */
  notedKeys: 250_000,
  /** Cells of a device's sketch (rule A41), enough for 1,400 changed rows. Beyond: the device sends all its ids. */
  sketchCells: 4096,
  /** Different errors of service code that a process keeps for the console. Beyond: the oldest is dropped. */
  serviceFaults: 50,
  /** `queryMs` for a caller who recently exceeded it. Beyond: TOO_LARGE. */
  probationQueryMs: 100,
  /** Disk space reserved for the write-ahead log, at most a quarter of the disk. Beyond: TOO_LARGE. */
  diskMarginBytes: 256 * 1024 * 1024,
  /** A cursor of the change feed. Beyond: INVALID. */
  cursorLength: 256 * 1024,

  // Internal: connections

  /** One WebSocket message, checked before it is read. Beyond: closed (1009). */
  frameBytes: 4 * 1024 * 1024,
  /** Its fragments. Some libraries write 4 KiB at once. Beyond: closed (1008). */
  frameFragments: 1024,
  /** Messages in a frame. Beyond: closed with TOO_LARGE. */
  frameMessages: 4096,
  /** A frame that one server sends to another as a delta. Beyond: sent whole. */
  deltaBytes: 64 * 1024,
  /** The shapes of recorded writes that a link remembers. Beyond: it begins again. */
  shapeBytes: 2048,
  /** Depth in a frame, which wraps answers and arguments. Beyond: closed with TOO_LARGE. */
  frameNesting: 128,
  /**
   * Entries of a timestamp: `openOrigins`, and room for the other side of a cut. Beyond: closed with
   * TOO_LARGE.
   */
  timestampEntries: 2048,
  /** Streams on a WebSocket. Beyond: closed. */
  socketLanes: 2048,
  /** Connections that owe their hello, and likewise their TLS handshake. Beyond: the oldest is closed. */
  handshakes: 4096,
  /** Slots reserved for handshakes and health checks. */
  newcomers: 64,
  /** Time and input before a hello is accepted: twice a hello with a full timestamp. Beyond: closed. */
  helloMs: 5000,
  helloBytes: 192 * 1024,
  /** Time to look up a name. A resolver waits 5 s for each silent name server. Beyond: dialled again. */
  lookupMs: 30_000,
  /** Time to connect, after the lookup. Beyond: dialled again. */
  dialMs: 5000,
  /** Time for one of a name's addresses to answer. Beyond: the next address is tried. */
  addressAttemptMs: 1500,
  /** A peer's silence, despite pings. Beyond: closed. */
  deadPeerMs: 10_000,
  /** Further silence on an idle link of a branch, or of a client in a crowd. Beyond: pinged. */
  quietMs: 30_000,
  /** Clients of a front end that keep their usual pings. From a fifth more on, they are a crowd. Beyond: rarer pings. */
  pingedClients: 1000,
  /** Wait for the peer's close frame. Beyond: dropped. */
  closeMs: 2000,
  /** The random pause before a redial. Servers pause at most 200 ms in the first 5 s. */
  reconnectMinMs: 100,
  reconnectMaxMs: 2000,
  /** The most by which a branch lengthens that pause in a long outage. */
  branchRedialMs: 30_000,
  /** Output that a peer has not read. Beyond: closed. */
  bufferedBytes: 32 * 1024 * 1024,
  /** One slice of a frame between servers. Beyond: another slice. */
  sliceBytes: 64 * 1024,
  /** Messages of the event log that wait for a thin link, with ten lines each. Beyond: the oldest are left out. */
  waitingEventMessages: 500,
  /** Announced front ends. They fit into one message. Beyond: omitted. */
  frontendsTold: 256,
  /** A service's deflated signature. Three fit into a hello. Beyond: schemas are omitted. */
  signatureBytes: 16 * 1024,
  /** Signatures that a process keeps. Beyond: the oldest is dropped. */
  signedReplicas: 64,
  /** Tokens remembered as correct. Beyond: verified again. */
  verifiedTokens: 4096,
  /** Users with idempotency keys in each of 16 HTTP slots. Beyond: new sessions start. */
  issuerSessions: 4096,

  // Internal: replicas

  /** Causal updates that share a record, and their arguments. Beyond: another group. */
  groupUpdates: 256,
  groupBytes: 128 * 1024,
  /** Queries that share a quorum read, and their arguments or answers. Beyond: another group. */
  groupQueries: 256,
  groupQueryBytes: 256 * 1024,
  /** One gossip or fetch message. Beyond: another message. */
  gossipRecords: 2000,
  gossipBytes: 448 * 1024,
  /** Second bodies that a replica's status lists. Beyond: only its log names the older ones. */
  listedSecondBodies: 100,
  /** Unsettled updates in one message. Beyond: another message. */
  unsettledBatch: 1000,
  /** One piece of a snapshot. Beyond: another message. */
  snapshotPartBytes: 512 * 1024,
  /** One piece of a file. */
  filePieceBytes: 256 * 1024,
  /** Pieces of files that a front end passes on at once. Beyond: they wait. */
  filePieces: 8,
  /** Pieces that wait there, apart from those of HTTP downloads. Beyond: OVERLOADED. */
  waitingFilePieces: 256,
  /** HTTP downloads that wait for the cluster's bytes at a front end. Beyond: new downloads wait for their turn. */
  readingDownloads: 64,
  /** The wait of an HTTP download for its turn and its first bytes. A proxy must wait longer. Beyond: OVERLOADED or TIMEOUT. */
  downloadStartMs: 60_000,
  /** Paused downloads from S3 that a member keeps open. Beyond: the oldest needs a new request. */
  openObjects: 256,
  /** Files whose rows a device asks for at once. Beyond: it asks again. */
  reviewedFiles: 200,
  /** Out-of-order records in memory. Beyond: fetched later. */
  earlyRecords: 20_000,
  /**
   * Any one queue of requests, answers or records. Less than `bufferedBytes`, so a full queue closes no connection.
   * Beyond: OVERLOADED.
   */
  queueBytes: 16 * 1024 * 1024,
  /** Requests that wait for dependencies. Beyond: OVERLOADED. */
  waitingRequests: 10_000,
  /** Open requests of an OVERLOADED replica: twice that status's threshold. Beyond: queries are rejected. */
  queueForQueries: 2000,
  /** Unanswered forced updates. Beyond: OVERLOADED. */
  pendingForced: 10_000,
  /** Forced updates that wait for dependencies at the primary. Beyond: OVERLOADED. */
  parkedForced: 1000,
  /** Ordered but uncommitted forced updates. They fit into one message. Beyond: later ones wait. */
  uncommittedEntries: 256,
  uncommittedBytes: 256 * 1024,
  /** A segment of the backlog for absent members. Beyond: the next segment begins. */
  backlogSegmentUpdates: 16_384,
  backlogSegmentBytes: 4 * 1024 * 1024,
  /** Such segments in memory, while members catch up. Beyond: the oldest is read again. */
  backlogSegmentsRead: 4,
  /** Fetches that wait for such a segment. Beyond: the peer retries. */
  backlogFetches: 256,
  /** Uncompared state hashes for each member. Beyond: the oldest is dropped. */
  stateHashes: 8,
  /** Aborted recoveries reported to peers. Beyond: the oldest is dropped. */
  plansGivenUp: 16,
  /** Callers under `probationQueryMs`. Beyond: the oldest is dropped. */
  probationCallers: 1000,
  /** Outcomes of slow updates, kept until a snapshot. Beyond: the oldest is dropped. */
  overrunUpdates: 1000,
  /** Warnings about mistakes in statements. Beyond: omitted. */
  statementWarnings: 256,
  /** Retries on Windows to rename an open file. Beyond: the write fails. */
  renameRetryMs: 10_000,

  // Internal: live queries

  /** Watched queries that a front end runs at once, to leave room for other requests. Beyond: later ones wait. */
  watchRuns: 256,
  /** Answers kept for watches, as JSON. Beyond: queries run again. */
  watchedBytes: 64 * 1024 * 1024,
  /** Answers from which differences are computed. Beyond: whole answers are sent. */
  baseBytes: 128 * 1024 * 1024,
  /** Ranges and tables tracked for one query. Beyond: it follows wider ones. */
  watchedTables: 256,
  /** Ranges that a front end follows. Beyond: queries follow whole tables. */
  followedRanges: 200_000,
  /** Rows read to find the ranges of one query's joins. Beyond: it follows the whole table. */
  joinedRows: 2048,
  /** Rows read, and ranges listed, for one change notice. Beyond: all queries on those columns run again. */
  changedRows: 8192,
} as const;

/** The space that stays free for a replica's journal. It takes at most a quarter of a small disk. */
export const diskMarginOf = (sizeBytes: number): number =>
  Math.min(LIMITS.diskMarginBytes, sizeBytes / 4);
