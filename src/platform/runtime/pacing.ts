/** What a link needs of its pacer (rule A36). Only servers have pacers, so a browser's bundle lacks that code. */

import type { Message } from '../../wire/messages.js';

/** The state of the transfers on one connection. */
export interface Flow {
  /** The encoded bytes that cross in a few seconds. Null if the connection is not paced. */
  readonly batchBytes: number | null;
  /** Slices wait here, or are in transit to the peer. */
  readonly isSending: boolean;
  /** A slice has arrived lately, and has announced further slices. */
  readonly isReceiving: boolean;
}

export const UNPACED: Flow = { batchBytes: null, isSending: false, isReceiving: false };

export interface LinkPacer {
  readonly flow: Flow;
  readonly queuedBytes: number;
  /** Queues the messages that must wait, and returns the others. Returns null if `frames` may leave as they are. */
  take(messages: readonly Message[], frames: readonly Uint8Array[]): readonly Message[] | null;
  /** Sends what the window allows. */
  pump(): void;
  /** Sends all queued frames, before an orderly close. */
  drain(): void;
  /** Returns the messages that a slice completes, or null if the frame is not about pacing. Throws HearsayError. */
  receive(frame: readonly Message[]): readonly Message[] | null;
  onRoundTrip(roundTripMs: number): void;
}

export interface PacedLink {
  encode(messages: readonly Message[]): readonly Uint8Array[];
  send(frame: Uint8Array): void;
}
