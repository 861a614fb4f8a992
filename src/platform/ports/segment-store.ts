/** Stores the segments of a replica's history or backlog by number. A segment never changes. Make one change at a time. */

export interface StoredSegment {
  readonly number: number;
  /** Null if it is damaged. */
  readonly head: Uint8Array | null;
  /** The size of the content. */
  readonly bytes: number;
}

export interface SegmentStore {
  /** Returns the heads of all segments, in ascending order. */
  list(): Promise<readonly StoredSegment[]>;
  /** Returns a segment's content, or null if it is missing or damaged. */
  read(number: number): Promise<Uint8Array | null>;
  /** Stores a segment atomically. It is durable once the promise resolves. */
  write(number: number, head: Uint8Array, content: Uint8Array): Promise<void>;
  /** A crash may bring the segment back. */
  remove(number: number): Promise<void>;
  /** Waits for the change in progress, and rejects all later changes. The next identity may use the same folder. */
  close(): Promise<void>;
}
