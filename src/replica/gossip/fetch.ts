/**
 * Fetches records on demand (rule A12). A replica requests exactly the records that it lacks from a peer that has
 * them, and tries another peer after a timeout. One fetch serves all waiting requests.
 */

import { NEAR_MS } from '../../base/distance.js';
import { trace } from '../../base/followed-requests.js';
import { memberOf, type Name, type Origin } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { MissingRange, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { withoutVoid } from './membership/closed-origins.js';
import { awaitsRoom } from './compaction.js';
import { isBranch, isBranchPeer } from './branches/roles.js';
import { isDistant, type OutstandingFetch, type Peer } from './state.js';
import { heldOf, isReceiving, isUnderWay } from './links/transfers.js';
import { describeRanges, messageId, send, type Turn, wakeBy } from './turn.js';

/** After this long, plus the round trip to a distant peer, a fetch tries another peer. */
const FETCH_TIMEOUT_MS = 100;

/** While a distant peer is asked, the near peers are asked this often. A received record is durable by then. */
const ASK_NEAR_MS = 25;

function lateAtMs({ state }: Turn, fetch: OutstandingFetch): number {
  const peer = fetch.peer === null ? undefined : state.peers.get(fetch.peer);
  const roundTripMs = peer === undefined ? 0 : distanceMs(peer);
  return fetch.askedAtMs + FETCH_TIMEOUT_MS + Math.max(2 * state.delayMs, roundTripMs);
}

const distanceMs = (peer: Peer): number => (isDistant(peer) ? (peer.roundTripMs ?? 0) : 0);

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
        askNearAtMs: Number.POSITIVE_INFINITY,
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
  const byPeer = new Map<Peer, OutstandingFetch[]>();
  for (const fetch of fetches) {
    const peer = choosePeer(turn, fetch);
    fetch.askedAtMs = turn.nowMs;
    fetch.askNearAtMs = Number.POSITIVE_INFINITY;
    // A thin link must not carry the same records twice (rule A36).
    const waits =
      peer !== null &&
      (isDistant(peer) || isReceiving(turn, peer)) &&
      isUnderWay(turn, fetch.origin);
    fetch.peer = waits ? null : (peer?.name ?? null);
    wakeBy(turn, lateAtMs(turn, fetch));
    if (peer === null) continue;
    fetch.tried.push(peer.name);
    if (waits) continue;
    const asked = byPeer.get(peer) ?? [];
    asked.push(fetch);
    byPeer.set(peer, asked);
  }
  for (const [peer, asked] of byPeer) {
    sendFetch(turn, peer, asked);
    if (isDistant(peer)) askNearPeers(turn, asked);
  }
}

/**
 * Also asks the near peers, which may hold the records without having reported them. A session often learns of a
 * record from a near peer, and must not wait for a distant link that has just failed.
 */
function askNearPeers(turn: Turn, fetches: readonly OutstandingFetch[]): void {
  if (fetches.length === 0) return;
  const near = [...turn.state.membersAndLearners.values()].filter(
    (peer) => peer.link !== null && !isDistant(peer),
  );
  const againAtMs = near.length === 0 ? Number.POSITIVE_INFINITY : turn.nowMs + ASK_NEAR_MS;
  for (const fetch of fetches) fetch.askNearAtMs = againAtMs;
  wakeBy(turn, againAtMs);
  for (const peer of near) {
    // A known holder was asked first and is slow. Each repeated request would cost it a full answer.
    const unreported = fetches.filter(
      (fetch) => !(fetch.tried.includes(peer.name) && isAhead(turn, peer, fetch)),
    );
    if (unreported.length > 0) sendFetch(turn, peer, unreported);
  }
}

/** Returns the serial of the request, or null if none was sent. */
export function sendFetch(
  turn: Turn,
  peer: Peer,
  fetches: readonly Pick<MissingRange, 'origin' | 'to'>[],
  isPull = false,
): number | null {
  const { state } = turn;
  if (peer.link === null || awaitsRoom(state) || state.branches.outdated !== null) return null;
  const ranges = fetches.map(({ origin, to }) => ({ origin, from: heldOf(turn, origin) + 1, to }));
  const serial = state.nextFetchSerial++;
  trace(turn, () => ({
    event: 'fetch sent',
    id: messageId(state.self.origin, serial),
    to: peer.name,
    before: state.durable.value(),
    detail: `asks for ${describeRanges(ranges)}`,
  }));
  const pull = isBranch(state) ? { isPull, held: state.received.value() } : { isPull };
  send(turn, peer.link, { kind: 'fetch', serial, ranges, ...(isPull && pull) });
  return serial;
}

/** Whether a peer has reported some of the missing records. */
const isAhead = (turn: Turn, peer: Peer, { origin }: OutstandingFetch): boolean =>
  peer.timestamp.get(origin) > heldOf(turn, origin);

/**
 * Chooses an untried peer among the nearest that hold some of the range or created it: the peer known to hold most,
 * else the creator. `to` may be forged, so a peer with only part of the range may still have what other requests need.
 */
function choosePeer(turn: Turn, fetch: OutstandingFetch): Peer | null {
  const { origin, to } = fetch;
  const isCreator = (peer: Peer): boolean => peer.memberId === memberOf(origin);
  // A branch has few records that its relay lacks.
  const mayHelp = (peer: Peer): boolean =>
    !isBranchPeer(peer) || isCreator(peer) || isAhead(turn, peer, fetch);
  const reachable = [...turn.state.peers.values()].filter(
    (peer) => peer.link !== null && mayHelp(peer),
  );
  let untried = reachable.filter((peer) => !fetch.tried.includes(peer.name));
  if (untried.length === 0) {
    fetch.tried = [];
    untried = reachable;
  }
  const holders = untried.filter((peer) => isCreator(peer) || isAhead(turn, peer, fetch));
  const nearest = nearestOf(holders.length > 0 ? holders : untried);
  const held = (peer: Peer): number => Math.min(peer.timestamp.get(origin), to);
  return nearest.reduce<Peer | null>(
    (best, peer) => (best === null || held(peer) > held(best) ? peer : best),
    nearest.find(isCreator) ?? null,
  );
}

function nearestOf(peers: readonly Peer[]): Peer[] {
  const reachMs = Math.min(...peers.map(distanceMs)) + NEAR_MS;
  return peers.filter((peer) => distanceMs(peer) <= reachMs);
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
  const distant: OutstandingFetch[] = [];
  for (const fetch of turn.state.fetches.values()) {
    if (isOver(turn, fetch)) continue;
    const atMs = lateAtMs(turn, fetch);
    if (turn.nowMs >= atMs) {
      late.push(fetch);
      continue;
    }
    wakeBy(turn, atMs);
    if (turn.nowMs >= fetch.askNearAtMs) distant.push(fetch);
    else wakeBy(turn, fetch.askNearAtMs);
  }
  ask(turn, late);
  askNearPeers(turn, distant);
}

/** Moves the fetches of a disconnected peer to other peers. */
export function refetchFrom(turn: Turn, gone: Name): void {
  ask(
    turn,
    // A cut may have shortened the range, or the records may have arrived by another route.
    [...turn.state.fetches.values()].filter((fetch) => fetch.peer === gone && !isOver(turn, fetch)),
  );
}

function isOver(turn: Turn, fetch: OutstandingFetch): boolean {
  const done = heldOf(turn, fetch.origin) >= fetch.to;
  if (!done && turn.nowMs < fetch.giveUpAtMs) return false;
  turn.state.fetches.delete(fetch.origin);
  return true;
}
