/**
 * Fetches records on demand (rule A12). A replica requests exactly the records that it lacks from a peer that has
 * them, and tries another peer after a timeout. One fetch serves all waiting requests.
 */

import { trace } from '../../base/followed-requests.js';
import { isReservedOrigin, memberOf, type Name, type Origin } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { MissingRange, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { withoutVoid } from './closed-origins.js';
import type { OutstandingFetch, Peer } from './state.js';
import { describeRanges, messageId, send, type Turn, wakeBy } from './turn.js';

/** After this long, plus twice the artificial delay, a fetch tries another peer. */
const FETCH_TIMEOUT_MS = 100;

const timeoutOf = ({ state }: Turn): number => FETCH_TIMEOUT_MS + 2 * state.delayMs;

/** Bounds the origins being fetched. One request waits for at most `timestampEntries` origins. */
const FETCHES_MAX = 4 * LIMITS.timestampEntries;

/** Origins that no peer has named may be forged, so they must leave room for real origins. */
const UNHEARD_FETCHES_MAX = FETCHES_MAX / 2;

/** Fetches the parts of `ranges` that are not requested yet, until `giveUpAtMs`. */
export function fetchMissing(
  turn: Turn,
  ranges: readonly MissingRange[],
  giveUpAtMs: number,
): void {
  const { fetches } = turn.state;
  const wanted: OutstandingFetch[] = [];
  for (const { origin, to } of withoutVoid(turn.state, ranges)) {
    const known = fetches.get(origin);
    if (known !== undefined) {
      known.giveUpAtMs = Math.max(known.giveUpAtMs, giveUpAtMs);
      // Each origin has one request at a time. The rest is requested after the answer.
      known.to = Math.max(known.to, to);
    } else if (fetches.size < (isHeardOf(turn, origin) ? FETCHES_MAX : UNHEARD_FETCHES_MAX)) {
      const fetch: OutstandingFetch = {
        origin,
        to,
        peer: null,
        tried: [],
        askedAtMs: turn.nowMs,
        giveUpAtMs,
      };
      fetches.set(origin, fetch);
      wanted.push(fetch);
    }
  }
  ask(turn, wanted);
}

function isHeardOf(turn: Turn, origin: Origin): boolean {
  for (const peer of turn.state.peers.values()) if (peer.timestamp.get(origin) > 0) return true;
  return false;
}

/** Sends one request to each peer that is best placed for some of these fetches. */
function ask(turn: Turn, fetches: readonly OutstandingFetch[]): void {
  const { state } = turn;
  const rangesByPeer = new Map<Peer, MissingRange[]>();
  for (const fetch of fetches) {
    const peer = choosePeer(turn, fetch);
    fetch.askedAtMs = turn.nowMs;
    fetch.peer = peer?.name ?? null;
    if (peer === null) continue;
    fetch.tried.push(peer.name);
    const from = heldOf(turn, fetch.origin) + 1;
    const ranges = rangesByPeer.get(peer) ?? [];
    ranges.push({ origin: fetch.origin, from, to: fetch.to });
    rangesByPeer.set(peer, ranges);
  }
  for (const [peer, ranges] of rangesByPeer) {
    if (peer.link === null) continue;
    const serial = state.nextFetchSerial++;
    trace(turn, () => ({
      event: 'fetch sent',
      id: messageId(state.self.origin, serial),
      to: peer.name,
      before: state.durable.value(),
      detail: `asks for ${describeRanges(ranges)}`,
    }));
    send(turn, peer.link, { kind: 'fetch', serial, ranges });
  }
  if (fetches.length > 0) wakeBy(turn, turn.nowMs + timeoutOf(turn));
}

/**
 * Chooses an untried peer: the peer known to hold most of the range, else the records' creator, else any peer. `to`
 * may be forged, so a peer with only part of the range may still have what other requests need.
 */
function choosePeer(turn: Turn, fetch: OutstandingFetch): Peer | null {
  const reachable = [...turn.state.peers.values()].filter((peer) => peer.link !== null);
  let untried = reachable.filter((peer) => !fetch.tried.includes(peer.name));
  if (untried.length === 0) {
    fetch.tried = [];
    untried = reachable;
  }
  const { origin, to } = fetch;
  const held = (peer: Peer): number => Math.min(peer.timestamp.get(origin), to);
  const made = untried.find((peer) => peer.memberId === memberOf(origin)) ?? untried[0];
  return untried.reduce<Peer | null>(
    (best, peer) => (best === null || held(peer) > held(best) ? peer : best),
    made ?? null,
  );
}

/** Asks a peer that has answered for the remaining records. `before` is what the log held before the answer. */
export function goOnFetching(turn: Turn, peer: Peer, before: VectorTimestamp): void {
  const { state } = turn;
  const open: OutstandingFetch[] = [];
  for (const fetch of state.fetches.values()) {
    if (fetch.peer !== peer.name || isOver(turn, fetch)) continue;
    // The answer had nothing that could be stored. The next tick tries another peer.
    if (state.received.get(fetch.origin) === before.get(fetch.origin)) continue;
    // The answer was cut short by its size: the same peer has the rest.
    fetch.tried = [];
    open.push(fetch);
  }
  ask(turn, open);
}

/** Drops fetches that are done or given up, and asks elsewhere for those that take too long. */
export function retryFetches(turn: Turn): void {
  const late: OutstandingFetch[] = [];
  for (const fetch of turn.state.fetches.values()) {
    if (isOver(turn, fetch)) continue;
    if (turn.nowMs - fetch.askedAtMs >= timeoutOf(turn)) late.push(fetch);
    else wakeBy(turn, fetch.askedAtMs + timeoutOf(turn));
  }
  ask(turn, late);
}

/** Moves the fetches of a disconnected peer to other peers. */
export function refetchFrom(turn: Turn, gone: Name): void {
  ask(
    turn,
    // A cut may have shortened the range, or the records may have arrived by another route.
    [...turn.state.fetches.values()].filter((fetch) => fetch.peer === gone && !isOver(turn, fetch)),
  );
}

/** Returns how many records of an origin are here. For the forced log this includes no-ops, unlike timestamps. */
function heldOf({ state }: Turn, origin: Origin): number {
  return isReservedOrigin(origin) ? state.forced.log.commit : state.received.get(origin);
}

function isOver(turn: Turn, fetch: OutstandingFetch): boolean {
  const done = heldOf(turn, fetch.origin) >= fetch.to;
  if (!done && turn.nowMs < fetch.giveUpAtMs) return false;
  turn.state.fetches.delete(fetch.origin);
  return true;
}
