// An executable model of rule N3 in docs/internals/rules/recorded-writes.md.
//
// Retries through other builds have made several bodies of each call. Two replicas execute any of them in any order, beside
// removals. A number stands for a write time: its tens are the call, and its ones are the digest.
module secondBodies {
  pure val REPLICAS = Set("rm-1", "rm-2")
  pure val ROWS = Set("a", "b")

  // A body adds its amount to a row. The amount 0 stands for a removal of the row.
  type Body = { time: int, row: str, amount: int }
  pure val BODIES: Set[Body] = Set(
    { time: 11, row: "a", amount: 100 },
    { time: 12, row: "a", amount: 120 },
    { time: 13, row: "b", amount: 150 },
    { time: 20, row: "b", amount: 0 },
    { time: 31, row: "b", amount: 1 },
    { time: 32, row: "a", amount: 2 },
    { time: 40, row: "a", amount: 0 },
  )
  pure def isOutdone(x: Body, among: Set[Body]): bool = among.exists(y => y.time / 10 == x.time / 10 and y.time > x.time)
  pure def sumIn(bodies: Set[Body], row: str): int = bodies.filter(x => x.row == row).fold(0, (sum, x) => sum + x.amount)

  // `executed` serves only the invariant. All other fields are in the state, and so in every snapshot.
  type Replica = { executed: Set[Body], notes: Set[Body], additions: Set[Body], removedAt: str -> int, counts: str -> int }
  var replicas: str -> Replica

  pure def retract(r: Replica, bodies: Set[Body]): Replica = {
    val counted = bodies.intersect(r.additions)
    { ...r, additions: r.additions.exclude(bodies), counts: ROWS.mapBy(row => r.counts.get(row) - counted.sumIn(row)) }
  }

  pure def remove(r: Replica, x: Body): Replica =
    { ...r, removedAt: r.removedAt.set(x.row, x.time) }.retract(r.additions.filter(y => y.row == x.row and y.time < x.time))

  pure def add(r: Replica, x: Body): Replica = {
    val isVoid = x.time < r.removedAt.get(x.row)
    val added = if (isVoid) r else { ...r, additions: r.additions.union(Set(x)), counts: r.counts.setBy(x.row, n => n + x.amount) }
    val notes = r.notes.union(Set(x))
    { ...added, notes: notes }.retract(notes.filter(y => y.isOutdone(notes)))
  }

  action init = replicas' = REPLICAS.mapBy(_ =>
    { executed: Set(), notes: Set(), additions: Set(), removedAt: ROWS.mapBy(_ => 0), counts: ROWS.mapBy(_ => 0) })

  action step = {
    nondet name = REPLICAS.oneOf()
    nondet x = BODIES.oneOf()
    val r = replicas.get(name)
    val after = if (r.executed.contains(x)) r else if (x.amount == 0) r.remove(x) else r.add(x)
    replicas' = replicas.set(name, { ...after, executed: r.executed.union(Set(x)) })
  }

  // The counts follow from the executed bodies alone, so replicas with equal bodies agree. Each call counts at most once.
  val safe = REPLICAS.forall(name => {
    val r = replicas.get(name)
    val counting = r.executed.filter(x =>
      not(x.isOutdone(r.executed)) and not(r.executed.exists(y => y.amount == 0 and y.row == x.row and y.time > x.time)))
    ROWS.forall(row => r.counts.get(row) == counting.sumIn(row))
  })
}
