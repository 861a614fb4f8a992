// An executable model of the primary's trials and of migrations, rules N6 and N7 in docs/internals/rules/recorded-writes.md.
//
// It takes the forced log (rules B) as given: a change of view keeps the committed entries, and some prefix of the others.
// A state is the list of the calls that have taken effect. A decision is right only on the state that its trial saw.
module forcedTrials {
  pure val TTL = 10
  // The seat 0 stands for a migration that adds a unique index on seats. Late stamps make the early ones expire (B6).
  type Call = { id: int, stamp: int, seat: int }
  pure val CALLS: Set[Call] = Set(
    { id: 1, stamp: 1, seat: 1 },
    { id: 2, stamp: 2, seat: 1 },
    { id: 3, stamp: 9, seat: 0 },
    { id: 4, stamp: 12, seat: 2 },
    { id: 5, stamp: 15, seat: 2 },
  )

  type Entry = { call: Call, saw: List[Call], isRefused: bool }
  type State = { rows: List[Call], results: Set[int], latest: int, isSound: bool }

  var log: List[Entry]
  // The primary has executed this many entries, which are committed. Later entries may be uncommitted.
  var executed: int
  var committed: int
  var waiting: List[Call]

  pure def fits(rows: List[Call]): bool =
    rows.select(x => x.seat == 0).length() == 0 or
      rows.indices().forall(i => rows.select(x => x.seat == rows[i].seat).length() == 1)

  pure def later(a: int, b: int): int = if (a > b) a else b

  // B4, B6: a repeated or expired entry has no effect.
  pure def execute(s: State, e: Entry): State =
    if (s.results.contains(e.call.id) or e.call.stamp < s.latest - TTL) s
    else {
      // N7: a migration has no trial. Each replica decides it here.
      rows: if (e.isRefused or (e.call.seat == 0 and not(s.rows.append(e.call).fits()))) s.rows else s.rows.append(e.call),
      results: s.results.union(Set(e.call.id)),
      latest: later(s.latest, e.call.stamp),
      isSound: s.isSound and (e.call.seat == 0 or e.saw == s.rows),
    }

  pure def stateAfter(entries: List[Entry], count: int): State =
    range(0, count).foldl({ rows: [], results: Set(), latest: 0, isSound: true }, (s, i) => s.execute(entries[i]))

  // The driver tries each call after the earlier ones.
  pure def tried(rows: List[Call], calls: List[Call]): List[Entry] =
    calls.foldl({ rows: rows, entries: [] }, (t, x) => {
      val isRefused = not(t.rows.append(x).fits())
      { rows: if (isRefused) t.rows else t.rows.append(x), entries: t.entries.append({ call: x, saw: t.rows, isRefused: isRefused }) }
    }).entries

  // The core appends decisions up to the first that would not execute, or that the log declines.
  pure def appended(s: State, entries: List[Entry], declined: int): List[Entry] =
    entries.foldl({ entries: [], ids: s.results, latest: s.latest, hasEnded: false }, (t, e) =>
      if (t.hasEnded or e.call.id == declined or t.ids.contains(e.call.id) or e.call.stamp < t.latest - TTL)
        { ...t, hasEnded: true }
      else
        { ...t, entries: t.entries.append(e), ids: t.ids.union(Set(e.call.id)), latest: later(t.latest, e.call.stamp) }
    ).entries

  action init = all { log' = [], executed' = 0, committed' = 0, waiting' = [] }

  // A first attempt, or a retry.
  action request = {
    nondet x = CALLS.oneOf()
    all {
      waiting' = if (x.seat == 0) waiting else waiting.append(x),
      log' = if (x.seat == 0) log.append({ call: x, saw: [], isRefused: false }) else log,
      executed' = executed, committed' = committed,
    }
  }

  action trial = {
    nondet declined = 0.to(8).oneOf()
    val s = log.stateAfter(executed)
    all {
      executed == log.length(),
      log' = log.concat(s.appended(s.rows.tried(waiting), declined)),
      waiting' = [], executed' = executed, committed' = committed,
    }
  }

  action advance = {
    nondet upTo = committed.to(log.length()).oneOf()
    all { committed' = upTo, executed' = upTo, log' = log, waiting' = waiting }
  }

  // The next primary may have executed less.
  action changeView = {
    nondet kept = committed.to(log.length()).oneOf()
    nondet known = 0.to(committed).oneOf()
    all {
      log' = range(0, kept).foldl([], (entries, i) => entries.append(log[i])),
      executed' = known, committed' = committed, waiting' = waiting,
    }
  }

  action step = any { request, request, trial, advance, changeView }

  // Each committed decision has run on the state of its trial, and no seat is sold twice under the index.
  val safe = {
    val s = log.stateAfter(committed)
    s.isSound and s.rows.fits()
  }
}
