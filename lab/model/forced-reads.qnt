// An executable model of forced updates that read causal tables, rule N10 in docs/internals/rules/recorded-writes.md.
//
// It takes the order of entries as given (forced-trials.qnt), and any replica may be the next primary.
// A causal write is named by its write time. Those are even, so "directly after" is the next odd number.
module forcedReads {
  pure val REPLICAS = Set(0, 1, 2)
  pure val MAJORITIES = Set(Set(0, 1), Set(0, 2), Set(1, 2))
  pure val WRITES = Set(2, 4, 6)

  // `acknowledged` has the writes that two replicas held when the call began.
  type Call = { stamp: int, acknowledged: Set[int], prev: Set[int] }
  type Entry = { call: Call, saw: Set[int], prev: Set[int], writeTime: int }

  var held: int -> Set[int]
  var calls: Set[Call]
  var log: List[Entry]
  var executed: int -> int

  pure def latestOf(times: Set[int]): int = times.fold(0, (a, b) => if (a > b) a else b)
  def isAtMajority(writes: Set[int]): bool = MAJORITIES.exists(m => m.forall(r => writes.subseteq(held.get(r))))

  action init = all { held' = REPLICAS.mapBy(_ => Set()), calls' = Set(), log' = [], executed' = REPLICAS.mapBy(_ => 0) }

  // From a front end, by gossip or by a fetch.
  action receive = {
    nondet r = REPLICAS.oneOf()
    nondet w = WRITES.oneOf()
    all { held' = held.setBy(r, own => own.union(Set(w))), calls' = calls, log' = log, executed' = executed }
  }

  // The front end adds a quorum read to the dependencies.
  action request = {
    nondet stamp = Set(1, 3, 7).oneOf()
    nondet asked = MAJORITIES.oneOf()
    val read = asked.map(r => held.get(r)).flatten()
    all {
      calls' = calls.union(Set({ stamp: stamp, acknowledged: WRITES.filter(w => isAtMajority(Set(w))), prev: read })),
      held' = held, log' = log, executed' = executed,
    }
  }

  // The primary tries a call on its whole state. B3: each backup of the majority fetches the entry's dependencies.
  action commit = all {
    calls.size() > 0,
    nondet x = calls.oneOf()
    nondet holders = MAJORITIES.oneOf()
    nondet primary = holders.oneOf()
    val saw = held.get(primary)
    val entry = { call: x, saw: saw, prev: x.prev.union(saw), writeTime: latestOf(Set(x.stamp, latestOf(saw) + 1)) }
    all {
      x.prev.subseteq(saw) and executed.get(primary) == log.length(),
      log' = log.append(entry), calls' = calls.exclude(Set(x)), executed' = executed,
      held' = REPLICAS.mapBy(r => if (holders.contains(r)) held.get(r).union(entry.prev) else held.get(r)),
    }
  }

  action execute = {
    nondet r = REPLICAS.oneOf()
    all {
      executed.get(r) < log.length() and log[executed.get(r)].prev.subseteq(held.get(r)),
      executed' = executed.setBy(r, n => n + 1), held' = held, calls' = calls, log' = log,
    }
  }

  action step = any { receive, request, commit, execute }

  val safe = log.indices().forall(i => {
    val e = log[i]
    and {
      // The read was fresh, and the update's writes win over all that it has seen.
      e.call.acknowledged.subseteq(e.saw),
      e.saw.forall(w => w < e.writeTime),
      // What it has seen survives the loss of the primary, and shows wherever the update shows.
      isAtMajority(e.saw),
      REPLICAS.forall(r => executed.get(r) > i implies e.saw.subseteq(held.get(r))),
    }
  })
}
