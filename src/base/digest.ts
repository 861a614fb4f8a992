/**
 * SHA-256, without I/O: it runs in the protocol core as well as under the simulator. Every replica takes one of each
 * update, so Node's own is used where there is one: it is ten times as fast as any in JavaScript, which browsers get.
 */

import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';

export const DIGEST_DIGITS = 32;

/** Node refuses to hash 2 GiB in one call. */
const SLICE_BYTES = 2 ** 30;

interface Running {
  update(bytes: Uint8Array): unknown;
  digest(form: 'hex'): string;
}

/** The part of Node's module that is used here. */
interface Hashing {
  hash(algorithm: 'sha256', input: Uint8Array | string, form: 'hex'): string;
  createHash(algorithm: 'sha256'): Running;
}

/** For browsers, whose own SHA-256 answers later. */
export const IN_JAVASCRIPT: Hashing = {
  hash: (_, input) => bytesToHex(sha256(typeof input === 'string' ? utf8ToBytes(input) : input)),
  createHash() {
    const running = sha256.create();
    return {
      update: (bytes) => running.update(bytes),
      digest: () => bytesToHex(running.digest()),
    };
  },
};

const { process } = globalThis as {
  process?: { getBuiltinModule?: (name: string) => Hashing | undefined };
};

const hashing = process?.getBuiltinModule?.('node:crypto') ?? IN_JAVASCRIPT;

/** The first 16 bytes of SHA-256 over bytes or a text, as 32 hexadecimal digits (rule A6). */
export const digestOf = (input: Uint8Array | string): string =>
  hashing.hash('sha256', input, 'hex').slice(0, DIGEST_DIGITS);

/** SHA-256 over many pieces, in full: 64 hexadecimal digits. */
export class RunningHash {
  readonly #running = hashing.createHash('sha256');

  update(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
      this.#running.update(bytes.subarray(at, at + SLICE_BYTES));
    }
  }

  finish(): string {
    return this.#running.digest('hex');
  }
}

/** A running digest over many pieces, as of a whole table; same form as {@link digestOf}. */
export class RunningDigest extends RunningHash {
  override finish(): string {
    return super.finish().slice(0, DIGEST_DIGITS);
  }
}
