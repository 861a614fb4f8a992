/**
 * Multiplexes streams ("lanes") over one WebSocket, so the sessions of a program share system calls. Each lane is a
 * Connection with its own hello. A lane ends when both sides have closed it.
 */

import type { CloseReason, Connection } from '../ports/transport.js';
import { ForwardingConnection } from './forwarding-connection.js';
import {
  decodeEnd,
  encodeEnd,
  HEAD_BYTES,
  joinPieces,
  type Piece,
  PIECE,
  pieceAt,
} from './lane-format.js';
import { expectFits } from './limits.js';
import {
  CLOSE_CODES,
  describeOwnClose,
  describePeerClose,
  NO_ROOM,
} from '../runtime/network-errors.js';

/** The client requests lanes with this header, and a server that supports them echoes it. */
export const LANES_HEADER = 'hearsay-lanes';
export const LANES_VERSION = '1';

export const hasLanes = (headers: Readonly<Record<string, unknown>>): boolean =>
  headers[LANES_HEADER] === LANES_VERSION;

/** A longer frame is a message of its own, and not copied. */
const LONG_BYTES = 16 * 1024;

/** Pieces that wait go out when there are so many bytes of them. */
const MESSAGE_BYTES = 64 * 1024;

const NOTHING = new Uint8Array();

/** The underlying connection. */
export interface Cable extends Connection {
  readonly isOpen: boolean;
}

export interface LanesInit {
  readonly cable: Cable;
  readonly frameBytes: number;
  /** Lanes at the same time. */
  readonly most: number;
  /** Calls back once all that is to be sent in this turn has been. */
  readonly later: (run: () => void) => void;
  /** Runs when the underlying connection can no longer send. */
  readonly onEnded?: () => void;
}

export class Lanes {
  readonly #init: LanesInit;
  readonly #lanes = new Map<number, Lane>();
  /** Receives the lanes that the peer opens. Null if the peer may not open lanes. */
  #onLane: ((lane: Lane) => void) | null = null;
  #lastNumber = 0;
  #waiting: Piece[] = [];
  #waitingBytes = 0;
  /** The next message is a frame of this lane. */
  #longFor: Lane | null = null;
  #isLeft = false;

  constructor(init: LanesInit) {
    const { cable } = init;
    this.#init = init;
    cable.onFrame = (message) => this.#onMessage(message);
    cable.allowQuiet?.(() => this.#quietMs());
    cable.onClose = (error) => {
      for (const lane of this.#lanes.values()) lane.cut(error);
      this.#lanes.clear();
      init.onEnded?.();
    };
  }

  /** Another lane can be begun. */
  get isOpen(): boolean {
    return this.#init.cable.isOpen && !this.#isLeft && this.#lanes.size < this.#init.most;
  }

  /** Lanes that are not over yet. */
  get size(): number {
    return this.#lanes.size;
  }

  get frameBytes(): number {
    return this.#init.frameBytes;
  }

  /** Counts all lanes together, because a slow reader delays all of them. */
  get bufferedBytes(): number {
    return this.#init.cable.bufferedBytes + this.#waitingBytes;
  }

  /** Lets the peer open lanes, and keeps the connection open while there is no lane. */
  serve(onLane: (lane: Lane) => void): void {
    this.#onLane = onLane;
  }

  /** Begins a lane. */
  open(): Lane {
    const lane = this.#add(this.#lastNumber + 1);
    this.send(lane.number, PIECE.open, NOTHING);
    return lane;
  }

  /** A lane was given up because the peer did not answer. Opens no new lanes on this connection. */
  leave(): void {
    this.#isLeft = true;
  }

  send(lane: number, kind: number, bytes: Uint8Array): void {
    if (bytes.length > LONG_BYTES) {
      this.send(lane, PIECE.longFrame, NOTHING);
      this.#flush();
      this.#init.cable.send(bytes);
      return;
    }
    if (this.#waiting.push({ lane, kind, bytes }) === 1) this.#init.later(() => this.#flush());
    this.#waitingBytes += HEAD_BYTES + bytes.length;
    if (this.#waitingBytes > MESSAGE_BYTES) this.#flush();
  }

  /** Removes an ended lane. The dialling side closes the connection after its last lane. */
  forget(lane: Lane): void {
    this.#lanes.delete(lane.number);
    if (this.#lanes.size > 0 || this.#onLane !== null) return;
    this.#flush();
    this.#init.cable.close({ kind: 'normal', message: 'no lane is left' });
  }

  /** The connection may be quiet only as long as each of its lanes allows. */
  #quietMs(): number {
    let leastMs = this.#lanes.size === 0 ? 0 : Number.POSITIVE_INFINITY;
    for (const lane of this.#lanes.values()) leastMs = Math.min(leastMs, lane.quietMs());
    return leastMs;
  }

  #add(number: number): Lane {
    const lane = new Lane(this, this.#init.cable, number);
    this.#lanes.set(number, lane);
    this.#lastNumber = number;
    return lane;
  }

  #flush(): void {
    if (this.#waiting.length === 0) return;
    const message = joinPieces(this.#waiting, this.#waitingBytes);
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#init.cable.send(message);
  }

  #onMessage(message: Uint8Array): void {
    const lane = this.#longFor;
    this.#longFor = null;
    if (lane !== null) return lane.take(message);
    for (let at = 0; at < message.length && this.#init.cable.isOpen;) {
      const piece = pieceAt(message, at);
      const problem = piece === null ? 'a piece ends too early' : this.#takePiece(piece);
      if (piece === null || problem !== null) {
        const words = `broken lanes: ${problem}`;
        return this.#init.cable.close({ kind: 'protocol-error', message: words });
      }
      at += HEAD_BYTES + piece.bytes.length;
    }
  }

  /** Returns the protocol error in this piece, or null. */
  #takePiece({ lane: number, kind, bytes }: Piece): string | null {
    const onLane = this.#onLane;
    const { most } = this.#init;
    if (kind === PIECE.open) {
      if (onLane === null || number <= this.#lastNumber) return `no lane ${number} can begin`;
      if (this.#lanes.size >= most) return `more than ${most} at the same time`;
      onLane(this.#add(number));
      return null;
    }
    const lane = this.#lanes.get(number);
    if (lane === undefined) return `there is no lane ${number}`;
    if (kind === PIECE.frame) lane.take(bytes);
    else if (kind === PIECE.longFrame) this.#longFor = lane;
    else if (kind === PIECE.close) lane.onEnd(bytes);
    else return `there is no piece of kind ${kind}`;
    return null;
  }
}

/** A lane has the peer, the origin and the proxy of its underlying connection. */
export class Lane extends ForwardingConnection {
  readonly number: number;
  /** Admits a lane that the peer opened. Returns false if the listener is full. */
  admit: () => boolean = () => true;
  /** Receives the size of each frame that arrives before the lane is accepted. */
  onEarly: (bytes: number) => void = () => {};
  /** Runs after `onClose`. */
  onEnded: () => void = () => {};
  quietMs: () => number = () => 0;
  readonly #lanes: Lanes;
  /** The argument for `onClose` if this side closed first; undefined until then. */
  #verdict: string | null | undefined;
  #isAccepted = false;
  #isOver = false;

  constructor(lanes: Lanes, cable: Cable, number: number) {
    super(cable);
    this.#lanes = lanes;
    this.number = number;
  }

  override get bufferedBytes(): number {
    return this.#isOver ? 0 : this.#lanes.bufferedBytes;
  }

  override send(frame: Uint8Array): void {
    const { frameBytes } = this.#lanes;
    expectFits(frame, frameBytes);
    if (this.#verdict === undefined && !this.#isOver)
      this.#lanes.send(this.number, PIECE.frame, frame);
  }

  override accepted(): void {
    if (this.#isAccepted || this.#isOver) return;
    this.#isAccepted = this.admit();
    if (this.#isAccepted) return;
    this.close(NO_ROOM);
  }

  override allowQuiet(quietMs: () => number): void {
    this.quietMs = quietMs;
  }

  override close(reason: CloseReason): void {
    if (this.#verdict !== undefined || this.#isOver) return;
    this.#verdict = describeOwnClose(reason);
    if (reason.kind === 'going-away') this.#lanes.leave();
    const end = encodeEnd(CLOSE_CODES[reason.kind], reason.message);
    this.#lanes.send(this.number, PIECE.close, end);
  }

  /** Closes and does not wait for the peer's goodbye. */
  refuse(reason: CloseReason): void {
    this.close(reason);
    this.cut(reason.message);
  }

  /** Delivers a received frame. */
  take(frame: Uint8Array): void {
    if (this.#verdict !== undefined || this.#isOver) return;
    if (!this.#isAccepted) this.onEarly(frame.length);
    this.onFrame(frame);
  }

  /** Handles the peer's close. */
  onEnd(bytes: Uint8Array): void {
    const { code, words } = decodeEnd(bytes);
    if (this.#verdict === undefined)
      this.#lanes.send(this.number, PIECE.close, encodeEnd(code, words));
    this.#lanes.forget(this);
    this.cut(describePeerClose(code, words));
  }

  /** Ends the lane at once. `error` is the reason, unless this side closed first. */
  cut(error: string | null): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.onClose(this.#verdict === undefined ? error : this.#verdict);
    this.onEnded();
  }
}
