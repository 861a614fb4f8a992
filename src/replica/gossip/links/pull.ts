/** Fetches offered records in batches, from one peer at a time for each origin (rule A36). */

import { NEAR_MS, STALLED_MS } from '../../../base/distance.js';
import { isReservedOrigin } from '../../../base/ids.js';
import { type MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { withoutVoid } from '../membership/closed-origins.js';
import { sendFetch } from '../fetch.js';
import { isBranchLink } from '../branches/roles.js';
import { isDistant, type Peer } from '../state.js';
import { awaitsUpdate, heldOf, isReceiving, maySupply } from './transfers.js';
import { send, type Turn, wakeBy } from '../turn.js';

/** How often a replica looks for new records at a neighbour that is pulling them. */
const LOOK_AGAIN_MS = 100;

/** How often a replica repeats the announcement of its pulls. */
const ANNOUNCE_MS = 2000;

/** After its last batch, a neighbour needs this long to store and report the records. */
const REPORT_MS = 500;

export function onOffer(turn: Turn, { transfers }: Peer, upTo: VectorTimestamp): void {
  transfers.offer = transfers.offer?.merge(upTo) ?? upTo;
  pullOffers(turn);
}

export function onPulling(turn: Turn, { transfers }: Peer, upTo: VectorTimestamp): void {
  const { pulling } = transfers;
  if (upTo.size > 0) transfers.pulling = { upTo, untilMs: turn.nowMs + 2 * ANNOUNCE_MS };
  else if (pulling !== null)
    transfers.pulling = { upTo: pulling.upTo, untilMs: turn.nowMs + REPORT_MS };
  pullOffers(turn);
}

/** Continues after an answer. A peer whose answer was useless must repeat its offer. */
export function onPulled(turn: Turn, peer: Peer, serial: number, wasUseful: boolean): void {
  const { transfers } = peer;
  if (transfers.pull?.serial !== serial) return;
  transfers.pull = null;
  if (!wasUseful) transfers.offer = null;
  pullOffers(turn);
}

/** Ends stalled pulls, and starts the pulls that have become possible. */
export function tendPulls(turn: Turn): void {
  const { state, nowMs } = turn;
  for (const peer of state.peers.values()) {
    const { transfers } = peer;
    const { pull, pulling } = transfers;
    if (pulling !== null && nowMs >= pulling.untilMs) transfers.pulling = null;
    if (pull === null) continue;
    pull.untilMs = Math.max(pull.untilMs, transfers.receivesUntilMs);
    if (nowMs < pull.untilMs) wakeBy(turn, pull.untilMs);
    else transfers.pull = transfers.offer = null;
  }
  pullOffers(turn);
}

function pullOffers(turn: Turn): void {
  const peers = [...turn.state.peers.values()];
  let offering = peers.filter(
    ({ transfers }) => transfers.offer !== null && transfers.pull === null,
  );
  while (offering.length > 0) {
    const best = bestOf(offering);
    pullFrom(turn, best, peers);
    offering = offering.filter((peer) => peer !== best);
  }
  announcePulls(turn, peers);
}

/** Names decide among peers at similar distances, so that a pull stays on the connection whose window has grown. */
const bestOf = (peers: readonly Peer[]): Peer =>
  peers
    .filter((peer) => !peers.some((other) => isMuchNearer(other, peer)))
    .reduce((best, peer) => (peer.name < best.name ? peer : best));

const isMuchNearer = (peer: Peer, than: Peer): boolean =>
  peer.roundTripMs !== null &&
  1.75 * peer.roundTripMs + NEAR_MS < (than.roundTripMs ?? Number.POSITIVE_INFINITY);

function pullFrom(turn: Turn, peer: Peer, peers: readonly Peer[]): void {
  const { transfers } = peer;
  if (transfers.pull !== null) return;
  const ranges = wantedOf(turn, peer);
  if (ranges.length === 0) {
    transfers.offer = null;
    return;
  }
  const busy = peers.filter((other) => other !== peer && isRival(turn, other, peer));
  const isTaken = ({ origin }: MissingRange): boolean =>
    awaitsUpdate(turn, origin) || busy.some((other) => maySupply(turn, other, origin));
  if (ranges.some(isTaken)) return;
  const neighbour = peers.find((other) => isMuchNearer(other, peer) && pullsAny(other, ranges));
  if (neighbour !== undefined) {
    wakeBy(turn, turn.nowMs + LOOK_AGAIN_MS);
    neighbour.transfers.offer ??= neighbour.timestamp;
    return pullFrom(turn, neighbour, peers);
  }
  const serial = sendFetch(turn, peer, ranges, true);
  if (serial === null) return;
  const untilMs = turn.nowMs + STALLED_MS + (peer.roundTripMs ?? 0);
  transfers.pull = { serial, untilMs };
  wakeBy(turn, untilMs);
}

/** Whether a pull from `peer` must not overlap what `other` supplies. A repeat from a near peer is cheap. */
function isRival(turn: Turn, other: Peer, peer: Peer): boolean {
  const { pull } = other.transfers;
  if (pull === null) return isReceiving(turn, other);
  return !isDistant(other) || peer.roundTripMs === null || isDistant(peer);
}

const pullsAny = ({ transfers }: Peer, ranges: readonly MissingRange[]): boolean =>
  ranges.some(({ origin, from }) => from <= (transfers.pulling?.upTo.get(origin) ?? 0));

/** Announces the pulls from distant peers to all peers that lack those records too, and later their end. */
function announcePulls(turn: Turn, peers: readonly Peer[]): void {
  let upTo = VectorTimestamp.zero;
  // A body that a distant front end is sending counts like a pull.
  for (const [origin, { seq }] of turn.state.missingBodies)
    if (awaitsUpdate(turn, origin)) upTo = upTo.with(origin, seq);
  for (const peer of peers) {
    if (peer.transfers.pull === null || (peer.roundTripMs !== null && !isDistant(peer))) continue;
    for (const { origin, to } of wantedOf(turn, peer)) upTo = upTo.with(origin, to);
  }
  for (const peer of peers) {
    const { link, timestamp, transfers } = peer;
    if (link === null || !transfers.takesOffers || transfers.pull !== null) continue;
    if (isBranchLink(peer)) continue;
    const { announcedAtMs } = transfers;
    const lacks = !upTo.leq(timestamp);
    const isDue =
      announcedAtMs === null ? lacks : !lacks || turn.nowMs - announcedAtMs >= ANNOUNCE_MS;
    if (!isDue) continue;
    transfers.announcedAtMs = lacks ? turn.nowMs : null;
    send(turn, link, { kind: 'pulling', upTo: lacks ? upTo : VectorTimestamp.zero });
  }
}

function wantedOf(turn: Turn, { transfers }: Peer): readonly MissingRange[] {
  const { state } = turn;
  const ranges: MissingRange[] = [];
  for (const [origin, to] of transfers.offer ?? []) {
    if (isReservedOrigin(origin) && origin !== state.membership.order) continue;
    const from = heldOf(turn, origin) + 1;
    if (from <= to) ranges.push({ origin, from, to });
  }
  return withoutVoid(state, ranges);
}
