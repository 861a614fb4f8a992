/** Marks the frames of the cluster key exchange (access/proof.ts), which precede the first message. */

import { pack } from './msgpack.js';

/** The first item in each frame of the exchange. */
export const KEY_EXCHANGE_MARK = 'hearsay-cluster-key-1';

/** Recognises the exchange without cryptography. The mark follows the one-byte header of a list. */
export const isKeyExchange = (frame: Uint8Array): boolean =>
  pack(KEY_EXCHANGE_MARK).every((byte, at) => frame[at + 1] === byte);
