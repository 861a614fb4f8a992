/** Reads a view in aligned blocks, and keeps them. Single pages would cost the replica more than the query itself did. */

import { type ByteSource, joined } from '../../base/byte-source.js';

const BLOCK_BYTES = 128 * 1024;

/** Once the blocks fill `mostBytes`, other ranges are read as they are wanted. */
export function cachedView(view: ByteSource, mostBytes: number): ByteSource {
  const blocks = new Map<number, Uint8Array>();
  const blockAt = (start: number): Uint8Array | undefined => {
    if (!blocks.has(start) && blocks.size * BLOCK_BYTES < mostBytes)
      blocks.set(start, view.subarray(start, Math.min(start + BLOCK_BYTES, view.length)));
    return blocks.get(start);
  };
  return {
    length: view.length,
    subarray(start, wantedEnd) {
      const end = Math.min(wantedEnd, view.length);
      const pieces: Uint8Array[] = [];
      for (let at = start - (start % BLOCK_BYTES); at < end; at += BLOCK_BYTES) {
        const block = blockAt(at);
        if (block === undefined) return view.subarray(start, end);
        pieces.push(block.subarray(Math.max(start - at, 0), end - at));
      }
      return joined(pieces);
    },
  };
}
