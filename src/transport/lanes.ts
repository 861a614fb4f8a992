/**
 * Several connections over one: the sessions of a program share a WebSocket to their front end, so what they say at
 * the same time goes in one system call. Each lane is a connection of its own, with its own hello and its own end.
 * Each side ends a lane once, and says nothing on it afterwards; the lane is over when both have.
 */

import type { CloseReason, Connection } from '../ports/transport.js';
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
import { CLOSE_CODES, NO_ROOM, ownCloseWords, peerCloseWords } from './words.js';

/** Who asks for lanes says so in a header of its request; who has them answers with the same one. */
export const LANES_HEADER = 'hearsay-lanes';
export const LANES_VERSION = '1';

/** A longer frame is a message of its own, and not copied. */
const LONG_BYTES = 16 * 1024;

/** Pieces that wait go out when there are so many bytes of them. */
const MESSAGE_BYTES = 64 * 1024;

const NOTHING = new Uint8Array();

/** What is needed of the connection below. */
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
  /** Nothing can be sent any more. */
  readonly onEnded?: () => void;
}

export class Lanes {
  readonly #init: LanesInit;
  readonly #lanes = new Map<number, Lane>();
  /** Told of the lanes that the other side begins; null: it may begin none. */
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

  get remote(): string {
    return this.#init.cable.remote;
  }

  get frameBytes(): number {
    return this.#init.frameBytes;
  }

  /** Of all lanes together: who reads too slowly does so for all of them. */
  get bufferedBytes(): number {
    return this.#init.cable.bufferedBytes + this.#waitingBytes;
  }

  /** From now on the other side begins lanes, and there may be none for a while. */
  serve(onLane: (lane: Lane) => void): void {
    this.#onLane = onLane;
  }

  /** Begins a lane. */
  open(): Lane {
    const lane = this.#add(this.#lastNumber + 1);
    this.send(lane.number, PIECE.open, NOTHING);
    return lane;
  }

  /** Whoever gives up a lane got no answers on it: others that begin anew had better not begin here. */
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

  /** A lane is over. With the last one goes what is below, unless the other side may begin others. */
  forget(lane: Lane): void {
    this.#lanes.delete(lane.number);
    if (this.#lanes.size > 0 || this.#onLane !== null) return;
    this.#flush();
    this.#init.cable.close({ kind: 'normal', message: 'no lane is left' });
  }

  #add(number: number): Lane {
    const lane = new Lane(this, number);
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
    for (let at = 0; at < message.length && this.#init.cable.isOpen; ) {
      const piece = pieceAt(message, at);
      const trouble = piece === null ? 'a piece ends too early' : this.#takePiece(piece);
      if (piece === null || trouble !== null) {
        const words = `broken lanes: ${trouble}`;
        return this.#init.cable.close({ kind: 'protocol-error', message: words });
      }
      at += HEAD_BYTES + piece.bytes.length;
    }
  }

  /** Answers what is wrong with it, or null. */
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

export class Lane implements Connection {
  readonly number: number;
  onFrame: (frame: Uint8Array) => void = () => {};
  onClose: (error: string | null) => void = () => {};
  /** Makes room for a lane that the other side began; false when there is none. */
  admit: () => boolean = () => true;
  /** Told of each frame that comes before the lane was accepted. */
  onEarly: (bytes: number) => void = () => {};
  /** Called when the owner was told the end. */
  onEnded: () => void = () => {};
  readonly #lanes: Lanes;
  /** Why this side ended it, as `onClose` will be told; undefined while it has not. */
  #verdict: string | null | undefined;
  #isAccepted = false;
  #isOver = false;

  constructor(lanes: Lanes, number: number) {
    this.#lanes = lanes;
    this.number = number;
  }

  get remote(): string {
    return this.#lanes.remote;
  }

  get bufferedBytes(): number {
    return this.#isOver ? 0 : this.#lanes.bufferedBytes;
  }

  send(frame: Uint8Array): void {
    const { frameBytes } = this.#lanes;
    expectFits(frame, frameBytes);
    if (this.#verdict === undefined && !this.#isOver)
      this.#lanes.send(this.number, PIECE.frame, frame);
  }

  accepted(): void {
    if (this.#isAccepted || this.#isOver) return;
    this.#isAccepted = this.admit();
    if (this.#isAccepted) return;
    this.close(NO_ROOM);
  }

  close(reason: CloseReason): void {
    if (this.#verdict !== undefined || this.#isOver) return;
    this.#verdict = ownCloseWords(reason);
    if (reason.kind === 'going-away') this.#lanes.leave();
    const end = encodeEnd(CLOSE_CODES[reason.kind], reason.message);
    this.#lanes.send(this.number, PIECE.close, end);
  }

  /** Closes and does not wait for the peer's goodbye. */
  turnAway(reason: CloseReason): void {
    this.close(reason);
    this.cut(reason.message);
  }

  /** A frame came. */
  take(frame: Uint8Array): void {
    if (this.#verdict !== undefined || this.#isOver) return;
    if (!this.#isAccepted) this.onEarly(frame.length);
    this.onFrame(frame);
  }

  /** The other side has ended it, first or as well. */
  onEnd(bytes: Uint8Array): void {
    const { code, words } = decodeEnd(bytes);
    if (this.#verdict === undefined)
      this.#lanes.send(this.number, PIECE.close, encodeEnd(code, words));
    this.#lanes.forget(this);
    this.cut(peerCloseWords(code, words));
  }

  /** It is over at once; `error` says why, where this side has not ended it. */
  cut(error: string | null): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.onClose(this.#verdict === undefined ? error : this.#verdict);
    this.onEnded();
  }
}
