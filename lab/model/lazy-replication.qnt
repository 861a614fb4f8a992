// An executable model of docs/internals/rules/lazy-replication.md. Comments name its rules and invariants.
//
// Three replicas serve two sessions. Any message may be late, repeated or never delivered. The model omits restarts,
// so each replica is one origin (A1). It also omits aliases, digests, limits, and the wait for shared records (A16).
module lazyReplication {
  pure val REPLICAS = Set("rm-1", "rm-2", "rm-3")
  pure val SESSIONS = Set("ann", "bob")
  pure val MOST_UPDATES = 4
  pure val W = 2
  pure val R = REPLICAS.size() - W + 1

  // ---- Timestamps ----

  type Timestamp = str -> int
  pure val ZERO: Timestamp = REPLICAS.mapBy(_ => 0)
  pure def leq(a: Timestamp, b: Timestamp): bool = REPLICAS.forall(o => a.get(o) <= b.get(o))
  pure def merge(a: Timestamp, b: Timestamp): Timestamp =
    REPLICAS.mapBy(o => if (a.get(o) > b.get(o)) a.get(o) else b.get(o))

  // A7: a session's dependencies have two forms, and either form is enough.
  type Past = { prev: Timestamp, alternative: Timestamp }
  pure def isCovered(past: Past, by: Timestamp): bool = past.prev.leq(by) or past.alternative.leq(by)
  pure def learn(past: Past, first: Timestamp, second: Timestamp): Past =
    { prev: merge(past.prev, first), alternative: merge(past.alternative, second) }

  // ---- Records and messages ----

  type Id = { session: str, n: int }
  type Record = { origin: str, seq: int, prev: Timestamp, id: Id }
  pure def timestampOf(x: Record): Timestamp = x.prev.set(x.origin, x.seq)
  pure def names(t: Timestamp, x: Record): bool = x.seq <= t.get(x.origin)

  type Request = { id: Id, past: Past }
  type Acknowledgement = { id: Id, sender: str, timestamp: Timestamp }
  // A gossip message, or the answer to a fetch.
  type Batch = { sender: str, receiver: str, replicaTS: Timestamp, records: Set[Record] }

  type Event =
    | Update(Request)
    | Query(Past)
    | Receive(Batch)
    | Fetch({ sender: str, held: Timestamp })
    | Sync
    | Snapshot

  // ---- A replica: like the core, a function from a state and an event to a state and messages ----

  type Replica = {
    name: str,
    log: Set[Record],
    early: Set[Record],             // records that wait for their dependencies
    received: Timestamp,            // what the log has had, durable or not
    replicaTS: Timestamp,
    valueTS: Timestamp,
    applied: List[Id],              // the service's state, and also the executed table
    reports: Set[(str, Timestamp)], // each replicaTS that a peer has reported
    owed: Set[Id],                  // updates that await their acknowledgement
  }
  type Turn = { replica: Replica, batches: Set[Batch], acknowledgements: Set[Acknowledgement], answers: bool }

  pure def silent(r: Replica): Turn = { replica: r, batches: Set(), acknowledgements: Set(), answers: false }
  pure def peersOf(r: Replica): Set[str] = REPLICAS.exclude(Set(r.name))
  pure def stateOf(r: Replica): Set[Id] = r.applied.foldl(Set(), (ids, id) => ids.union(Set(id)))
  pure def recordsOf(r: Replica, id: Id): Set[Record] = r.log.filter(x => x.id == id)
  pure def store(r: Replica, x: Record): Replica =
    { ...r, log: r.log.union(Set(x)), received: r.received.set(x.origin, x.seq) }

  // A4, A5: the first record of an update has the effect. Every record advances valueTS.
  pure def execute(r: Replica, x: Record): Replica = {
    ...r,
    valueTS: r.valueTS.set(x.origin, x.seq),
    applied: if (stateOf(r).contains(x.id)) r.applied else r.applied.append(x.id),
  }

  // A2: an update is acknowledged once a record of it is durable. For a peer's record, the model returns all of
  // replicaTS, and the core only that record's timestamp.
  pure def acknowledge(r: Replica): Turn = {
    val due = r.owed.filter(id => recordsOf(r, id) == Set() or recordsOf(r, id).exists(x => r.replicaTS.names(x)))
    pure def timestampFor(id) = recordsOf(r, id).filter(x => x.origin == r.name).fold(r.replicaTS, (_, x) => timestampOf(x))
    { ...silent({ ...r, owed: r.owed.exclude(due) }),
      acknowledgements: due.map(id => { id: id, sender: r.name, timestamp: timestampFor(id) }) }
  }

  // A2: a known update gets no further record. A new update is declined until its dependencies have executed.
  pure def onUpdate(r: Replica, request: Request): Turn = {
    val owing = { ...r, owed: r.owed.union(Set(request.id)) }
    val prev = if (request.past.prev.leq(r.valueTS)) request.past.prev else request.past.alternative
    if (recordsOf(r, request.id) != Set() or stateOf(r).contains(request.id)) acknowledge(owing)
    else if (not(request.past.isCovered(r.valueTS))) silent(r)
    else silent(owing.store({ origin: r.name, seq: r.received.get(r.name) + 1, prev: prev, id: request.id }))
  }

  // A2, A11: once its own records are durable, a replica executes, acknowledges and gossips them.
  pure def onSync(r: Replica): Turn = {
    val own = r.log.filter(x => x.origin == r.name and not(r.replicaTS.names(x)))
    val executed = range(r.replicaTS.get(r.name), r.received.get(r.name))
      .foldl(r, (s, last) => own.filter(x => x.seq == last + 1).fold(s, execute))
    val receivers = if (own == Set()) Set() else peersOf(r)
    { ...acknowledge({ ...executed, replicaTS: r.received }),
      batches: receivers.map(p => { sender: r.name, receiver: p, replicaTS: r.received, records: own }) }
  }

  // A3: a record enters the log after its predecessor and its dependencies. It is durable at its origin, and so
  // executes at once (A2).
  pure def isReady(r: Replica, x: Record): bool = x.seq == r.received.get(x.origin) + 1 and x.prev.leq(r.received)
  pure def storeReady(r: Replica): Replica =
    r.early.filter(x => isReady(r, x)).fold(r, (s, x) => { ...s, early: s.early.exclude(Set(x)) }.store(x).execute(x))

  pure def onReceive(r: Replica, batch: Batch): Turn = {
    val early = r.early.union(batch.records.filter(x => not(r.received.names(x))))
    val heard = { ...r, early: early, reports: r.reports.union(Set((batch.sender, batch.replicaTS))) }
    silent(early.fold(heard, (s, _) => storeReady(s)))
  }

  // A12: a peer returns its durable records. Anti-entropy (A11) sends such records unasked.
  pure def onFetch(r: Replica, sender: str, held: Timestamp): Turn = {
    val records = r.log.filter(x => r.replicaTS.names(x) and not(held.names(x)))
    { ...silent(r), batches: Set({ sender: r.name, receiver: sender, replicaTS: r.replicaTS, records: records }) }
  }

  // A13: every peer has reported the record, in a timestamp that the local state covers.
  pure def mayDiscard(r: Replica, x: Record): bool = r.valueTS.names(x) and
    peersOf(r).forall(p => r.reports.exists(((sender, t)) => sender == p and t.names(x) and t.leq(r.valueTS)))

  pure def handle(r: Replica, event: Event): Turn = match event {
    | Update(request) => onUpdate(r, request)
    | Query(past) => { ...silent(r), answers: past.isCovered(r.valueTS) } // A10
    | Receive(batch) => onReceive(r, batch)
    | Fetch(fetch) => onFetch(r, fetch.sender, fetch.held)
    | Sync => onSync(r)
    | Snapshot => silent({ ...r, log: r.log.filter(x => not(mayDiscard(r, x))) })
  }

  // ---- Sessions, each with its front end ----

  type Session = {
    past: Past,
    n: int,
    isUpdating: bool,
    reports: str -> Timestamp, // A10: the replicaTS that each replica has reported to the open quorum read
    seen: Set[Id],             // only for invariants: the updates that the session has made or read
    due: Set[Id],              // only for invariants: the updates with w copies when the quorum read began
  }
  pure def targetOf(s: Session): Timestamp = s.reports.keys().fold(ZERO, (t, r) => merge(t, s.reports.get(r)))
  pure def hasQuorum(s: Session): bool = s.reports.keys().size() >= R

  var replicas: str -> Replica
  var sessions: str -> Session
  var requests: Set[Request]
  var acknowledgements: Set[Acknowledgement]
  var batches: Set[Batch]
  // Only for invariants: each record that was ever created, and what each update's session had seen before it.
  var created: Set[Record]
  var causes: Id -> Set[Id]
  // Only for the replay on the cores: the latest event at a replica, and its outcome.
  var last: List[{ event: Event, turn: Turn }]

  action init = all {
    replicas' = REPLICAS.mapBy(name => { name: name, log: Set(), early: Set(), received: ZERO, replicaTS: ZERO,
      valueTS: ZERO, applied: List(), reports: Set(), owed: Set() }),
    sessions' = SESSIONS.mapBy(_ => { past: { prev: ZERO, alternative: ZERO }, n: 0, isUpdating: false,
      reports: Map(), seen: Set(), due: Set() }),
    requests' = Set(), acknowledgements' = Set(), batches' = Set(), created' = Set(), causes' = Map(), last' = List(),
  }

  // Lets a replica handle an event. The batches in `gone` leave the network.
  action happen(name: str, event: Event, gone: Set[Batch]): bool = {
    val turn = handle(replicas.get(name), event)
    all {
      replicas' = replicas.set(name, turn.replica),
      acknowledgements' = acknowledgements.union(turn.acknowledgements),
      batches' = batches.exclude(gone).union(turn.batches),
      created' = created.union(turn.replica.log),
      last' = List({ event: event, turn: turn }),
      requests' = requests, causes' = causes,
    }
  }
  action atReplica(name: str, event: Event, gone: Set[Batch]): bool = all { happen(name, event, gone), sessions' = sessions }
  action atSession(name: str, s: Session): bool = all {
    sessions' = sessions.set(name, s), last' = List(),
    replicas' = replicas, acknowledgements' = acknowledgements, batches' = batches, created' = created,
  }
  action onlyAtSession(name: str, s: Session): bool = all { atSession(name, s), requests' = requests, causes' = causes }

  // A request stays in the network for ever, so any replica may get it any number of times.
  action beginUpdate(name: str): bool = {
    val s = sessions.get(name)
    val id = { session: name, n: s.n + 1 }
    all {
      not(s.isUpdating), s.n < MOST_UPDATES,
      atSession(name, { ...s, n: id.n, isUpdating: true }),
      requests' = requests.union(Set({ id: id, past: s.past })),
      causes' = causes.put(id, s.seen),
    }
  }

  // A7: each form gets the timestamp of one acknowledgement. If both are the same, the update has one copy.
  action endUpdate(name: str): bool = {
    val s = sessions.get(name)
    val id = { session: name, n: s.n }
    val own = acknowledgements.filter(a => a.id == id)
    all {
      s.isUpdating, own != Set(),
      nondet first = own.oneOf()
      nondet second = own.oneOf()
      onlyAtSession(name, { ...s, isUpdating: false, seen: s.seen.union(Set(id)),
        past: s.past.learn(first.timestamp, second.timestamp) }),
    }
  }

  // A10: a quorum read collects the replicaTS of R replicas, one after the other.
  action report(name: str, r: Replica): bool = {
    val s = sessions.get(name)
    val durable = causes.keys().filter(id => acknowledgements.filter(a => a.id == id).map(a => a.sender).size() >= W)
    all {
      not(hasQuorum(s)), not(s.reports.keys().contains(r.name)),
      onlyAtSession(name, { ...s, reports: s.reports.put(r.name, r.replicaTS), due: if (s.reports == Map()) durable else s.due }),
    }
  }

  // A10: a query with a target is fresh, and any other query is causal. The answer's valueTS enters both forms.
  action query(name: str, r: Replica): bool = {
    val s = sessions.get(name)
    val past = if (hasQuorum(s)) s.past.learn(targetOf(s), targetOf(s)) else s.past
    val answered = { ...s, past: s.past.learn(r.valueTS, r.valueTS), seen: s.seen.union(stateOf(r)),
      reports: if (hasQuorum(s)) Map() else s.reports }
    all {
      not(s.isUpdating),
      happen(r.name, Query(past), Set()),
      sessions' = if (handle(r, Query(past)).answers) sessions.set(name, answered) else sessions,
    }
  }

  action step = {
    nondet name = REPLICAS.oneOf()
    nondet session = SESSIONS.oneOf()
    val r = replicas.get(name)
    val arriving = batches.filter(b => b.receiver == name)
    val open = requests.filter(x => x.id.n == sessions.get(x.id.session).n and sessions.get(x.id.session).isUpdating)
    any {
      beginUpdate(session), endUpdate(session), report(session, r), query(session, r),
      // Open requests and deliveries have two chances each, so that random runs make progress.
      all { open != Set(), nondet x = open.oneOf() atReplica(name, Update(x), Set()) },
      all { requests != Set(), nondet x = requests.oneOf() atReplica(name, Update(x), Set()) },
      all { arriving != Set(), nondet b = arriving.oneOf() atReplica(name, Receive(b), Set(b)) },
      all { arriving != Set(), nondet b = arriving.oneOf() any { atReplica(name, Receive(b), Set(b)), atReplica(name, Receive(b), Set()) } },
      nondet peer = peersOf(r).oneOf() atReplica(name, Fetch({ sender: peer, held: replicas.get(peer).received }), Set()),
      all { r.received != r.replicaTS, atReplica(name, Sync, Set()) },
      // A14: a snapshot waits until the log covers valueTS durably.
      all { r.valueTS.leq(r.replicaTS), r.log != Set(), r.reports != Set(), atReplica(name, Snapshot, Set()) },
    }
  }

  // ---- Invariants ----

  val everyReplica = REPLICAS.map(name => replicas.get(name))
  val everySession = SESSIONS.map(name => sessions.get(name))

  // No origin and seq name two records.
  val I1 = created.map(x => (x.origin, x.seq)).size() == created.size()
  // A log has had each origin's records without gaps, and the dependencies of its records.
  val I3 = everyReplica.forall(r => r.log.forall(x => x.prev.leq(r.received)) and
    created.filter(x => r.received.names(x)).forall(x => r.log.contains(x) or r.valueTS.names(x)))
  // A replica executes its own record only once the record is durable.
  val I5 = everyReplica.forall(r => r.replicaTS.leq(r.received) and r.valueTS.leq(r.received) and
    r.valueTS.get(r.name) <= r.replicaTS.get(r.name))
  // An update takes effect at most once.
  val I6 = everyReplica.forall(r => stateOf(r).size() == r.applied.length())
  // Every replica that may answer a session has all that the session has seen. No update executes before its causes.
  val I7 = everyReplica.forall(r => stateOf(r).forall(id => causes.get(id).subseteq(stateOf(r))) and
    everySession.forall(s => s.past.isCovered(r.valueTS) implies s.seen.subseteq(stateOf(r))))
  // Every replica that may answer a fresh query has each update that had w copies before the query.
  val I8 = everyReplica.forall(r =>
    everySession.forall(s => (hasQuorum(s) and targetOf(s).leq(r.valueTS)) implies s.due.subseteq(stateOf(r))))
  // valueTS determines the state.
  val I9 = everyReplica.forall(r => stateOf(r) == created.filter(x => r.valueTS.names(x)).map(x => x.id))
  // No peer needs a discarded record, and no further record of its update can arrive.
  val A13 = everyReplica.forall(r => created.filter(x => r.received.names(x)).exclude(r.log).forall(x =>
    everyReplica.forall(peer => peer.replicaTS.names(x)) and created.forall(y => y.id == x.id implies r.received.names(y))))

  val safe = I1 and I3 and I5 and I6 and I7 and I8 and I9 and A13
}
