/**
 * Paces one connection between servers (rule A36). Data that exceed the send window wait here, and leave in
 * slices. Heartbeats, votes and other short messages between replicas overtake them. The event log goes last.
 */

import { deflateSync } from 'fflate';
import { NEAR_MS, STALLED_MS } from '../../../base/distance.js';
import { LIMITS } from '../../../base/limits.js';
import type { Scheduler } from '../../../platform/ports/scheduler.js';
import type { Flow, LinkPacer, PacedLink } from '../../../platform/runtime/pacing.js';
import { decodeFrame } from '../../../wire/codec.js';
import { type Events, kindsSent, type Message, type MessageKind } from '../../../wire/messages.js';
import { DeflateGuard } from './deflate-guard.js';
import { SendWindow } from './send-window.js';
import { SliceReader } from './slice-reader.js';
import { WaitingEvents } from './waiting-events.js';

/** The kinds that keep their order in the queue. */
const DATA_KINDS = new Set([
  ...kindsSent('frontend > replica'),
  ...kindsSent('replica > frontend'),
  ...kindsSent('replica > joiner'),
  ...([
    'gossip',
    'offer',
    'fetched',
    'prepare',
    'state',
    'forward',
    'forwarded',
    'segment',
  ] satisfies MessageKind[]),
]);
DATA_KINDS.delete('heartbeat');
DATA_KINDS.delete('applied');
const isData = ({ kind }: Message): boolean => DATA_KINDS.has(kind);
const isEvents = (message: Message): message is Events => message.kind === 'events';

/**
 * The kinds that are compressed. A compressed length reveals how similar values are, even under TLS. So this omits
 * requests, answers and eager gossip, which a user could repeat beside another user's data.
 */
const BULK_KINDS = new Set<MessageKind>([
  'fetched',
  'state',
  'snapshot-part',
  'backup-part',
  'segment',
]);
const isBulk = ({ kind }: Message): boolean => BULK_KINDS.has(kind);

/** A near connection whose window has reached this size is not paced. */
const FAST_WINDOW_BYTES = 256 * 1024;
/** A near peer gets smaller frames without receipts. */
const NEAR_FRAME_BYTES = 4096;

/** Compression gains little on a smaller frame, and would slow a link with a larger window. */
const DEFLATED_FRAME_BYTES = 2048;
const DEFLATED_WINDOW_BYTES = 1024 * 1024;

/** A full slice and its headers fit into one packet. */
const LEAST_SLICE_BYTES = 1350;
/** A short first slice announces a transfer before the peer can request the same data elsewhere. */
const ANNOUNCING_BYTES = 64;

/** A batch fills this many windows, so the round trip of its request idles the link only briefly. */
const BATCH_WINDOWS = 4;
/** A batch is sized for at most this compression, because its data may differ from the last batch. */
const GREATEST_GAIN = 6;

interface Outgoing {
  rest: Uint8Array;
  index: number;
  readonly isDeflated: boolean;
  readonly isCompressible: boolean;
}

export class Pacer implements LinkPacer {
  readonly #link: PacedLink;
  readonly #scheduler: Scheduler;
  /** A front end's connection is paced only if it is distant. */
  readonly #hasFrontend: boolean;
  readonly #guard: DeflateGuard;
  readonly #window = new SendWindow();
  readonly #reader = new SliceReader();
  readonly #queue: Outgoing[] = [];
  readonly #events = new WaitingEvents();
  queuedBytes = 0;
  #isStarted: boolean;
  #isNear = false;
  /** The size of the latest large frame, divided by its size in the queue. */
  #gain = 1;
  /** The newest slice, until its receipt arrives. */
  #sliceInTransit: number | null = null;
  #receivesUntilMs = Number.NEGATIVE_INFINITY;

  constructor(
    link: PacedLink,
    scheduler: Scheduler,
    hasFrontend = false,
    guard = new DeflateGuard(),
  ) {
    this.#guard = guard;
    this.#hasFrontend = hasFrontend;
    this.#link = link;
    this.#scheduler = scheduler;
    this.#isStarted = !hasFrontend;
  }

  get flow(): Flow {
    const batchBytes = Math.floor(BATCH_WINDOWS * this.#window.bytes * this.#gain);
    return {
      batchBytes: this.#isPaced ? batchBytes : null,
      isSending: this.#queue.length > 0 || this.#sliceInTransit !== null,
      isReceiving: this.#scheduler.monotonicMs() < this.#receivesUntilMs,
    };
  }

  get #isPaced(): boolean {
    if (!this.#isNear) return this.#isStarted;
    return !this.#hasFrontend && this.#window.bytes < FAST_WINDOW_BYTES;
  }

  onRoundTrip(roundTripMs: number): void {
    this.#isNear = roundTripMs <= NEAR_MS;
    if (this.#isNear || this.#isStarted) return;
    // A replica does not measure its front ends. It starts pacing at their first mark.
    this.#isStarted = true;
    this.#sendMark();
  }

  take(messages: readonly Message[], frames: readonly Uint8Array[]): readonly Message[] | null {
    const isIdle = this.#queue.length === 0;
    if (isIdle && !this.#isPaced) return null;
    let bytes = 0;
    for (const frame of frames) bytes += frame.length;
    if ((isIdle && this.#isNear && bytes < NEAR_FRAME_BYTES) || !messages.some(isData)) return null;
    const nowMs = this.#scheduler.monotonicMs();
    this.#window.age(nowMs);
    const deflates = this.#deflates(bytes) && messages.some(isBulk);
    if (isIdle && bytes <= this.#window.room && !deflates) {
      this.#window.add(bytes, nowMs);
      return null;
    }
    const urgent = messages.filter((message) => !isData(message));
    for (const message of messages.filter(isEvents)) this.#events.add(message);
    const data = messages.filter((message) => isData(message) && !isEvents(message));
    if (data.length === 0) return urgent;
    for (const part of deflates ? data.map((message) => [message]) : [data]) {
      const encoded = part.length === messages.length ? frames : this.#link.encode(part);
      for (const frame of encoded) this.#enqueue(frame, deflates && part.every(isBulk));
    }
    return urgent;
  }

  pump(): void {
    const window = this.#window;
    while (this.#hasQueue() && window.room > 0) this.#sendSlice(this.#nextSliceBytes());
    if (2 * window.unmarkedBytes >= window.bytes) this.#sendMark();
    const sinceMs = window.awaitsSinceMs;
    if (sinceMs === undefined || this.#scheduler.monotonicMs() - sinceMs < STALLED_MS) return;
    // The receipts may be lost. A mark between the slices of a frame would look like a missing slice.
    if (this.#queue.length > 0) this.#sendSlice(ANNOUNCING_BYTES);
    else this.#sendMark();
  }

  drain(): void {
    while (this.#queue.length > 0) this.#sendSlice(LIMITS.sliceBytes);
  }

  receive(messages: readonly Message[]): readonly Message[] | null {
    if (messages.length !== 1) return null;
    const message = messages[0] as Message;
    if (message.kind === 'receipt') return this.#onReceipt(message.serial);
    if (message.kind !== 'slice' && message.kind !== 'mark') return null;
    this.#isStarted = true;
    this.#send({ kind: 'receipt', serial: message.serial });
    if (message.kind === 'mark') return [];
    this.#receivesUntilMs = this.#scheduler.monotonicMs() + (message.hasMore ? STALLED_MS : 0);
    const frame = this.#reader.read(message);
    return frame === null ? [] : decodeFrame(frame);
  }

  /** Refills an empty queue with one message of the event log, so later data wait only for that message. */
  #hasQueue(): boolean {
    if (this.#queue.length === 0 && !this.#events.isEmpty)
      for (const frame of this.#link.encode(this.#events.next())) this.#enqueue(frame, false);
    return this.#queue.length > 0;
  }

  #onReceipt(serial: number): [] {
    const window = this.#window;
    const beforeMs = window.shortestTripMs;
    window.onReceipt(serial, this.#scheduler.monotonicMs());
    this.#guard.onReceipt(serial);
    if (window.shortestTripMs <= NEAR_MS && beforeMs > NEAR_MS) this.#isNear = true;
    if (serial >= (this.#sliceInTransit ?? 0)) this.#sliceInTransit = null;
    this.pump();
    return [];
  }

  #deflates(bytes: number): boolean {
    if (this.#isNear || bytes < DEFLATED_FRAME_BYTES) return false;
    return this.#window.bytes < DEFLATED_WINDOW_BYTES;
  }

  #enqueue(frame: Uint8Array, isCompressible: boolean): void {
    const deflates = isCompressible && this.#guard.allowsDeflate;
    if (isCompressible) this.#guard.onQueued(frame.length);
    // Unlike Node's zlib, fflate has the same output on every processor, which simulations need.
    const deflated = deflates ? deflateSync(frame, { level: 3 }) : frame;
    const isDeflated = deflated.length < frame.length;
    const rest = isDeflated ? deflated : frame;
    if (frame.length >= DEFLATED_FRAME_BYTES)
      this.#gain = Math.min(GREATEST_GAIN, frame.length / rest.length);
    this.#queue.push({ rest, index: 0, isDeflated, isCompressible });
    this.queuedBytes += rest.length;
  }

  #nextSliceBytes(): number {
    const { bytes, room } = this.#window;
    if (this.#sliceInTransit === null && this.#queue[0]?.index === 0 && this.queuedBytes > room)
      return ANNOUNCING_BYTES;
    return Math.min(Math.max(bytes >> 3, LEAST_SLICE_BYTES), LIMITS.sliceBytes);
  }

  #sendSlice(mostBytes: number): void {
    const outgoing = this.#queue[0] as Outgoing;
    const { rest, index, isDeflated } = outgoing;
    const bytes = rest.subarray(0, mostBytes);
    const isLast = bytes.length === rest.length;
    outgoing.rest = rest.subarray(mostBytes);
    outgoing.index++;
    if (isLast) this.#queue.shift();
    this.queuedBytes -= bytes.length;
    const nowMs = this.#scheduler.monotonicMs();
    this.#window.add(bytes.length, nowMs);
    const serial = this.#window.mark(nowMs);
    this.#sliceInTransit = serial;
    if (isLast && outgoing.isCompressible) this.#guard.onSent(serial);
    const hasMore = this.#queue.length > 0;
    this.#send({ kind: 'slice', serial, index, isLast, isDeflated, hasMore, bytes });
  }

  #sendMark(): void {
    this.#send({ kind: 'mark', serial: this.#window.mark(this.#scheduler.monotonicMs()) });
  }

  #send(message: Message): void {
    for (const frame of this.#link.encode([message])) this.#link.send(frame);
  }
}
