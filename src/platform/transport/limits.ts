/**
 * The bounds that both transports keep. Tests set smaller ones; processes and simulations run with
 * those of src/base/limits.ts, where each is explained.
 */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';

export interface TransportLimits {
  readonly frameBytes: number;
  readonly bufferedBytes: number;
  readonly connections: number;
  readonly addressConnections: number;
  readonly socketLanes: number;
  readonly handshakes: number;
  readonly newcomers: number;
  readonly helloMs: number;
  readonly helloBytes: number;
  readonly httpIdleMs: number;
  readonly deadPeerMs: number;
  readonly lookupMs: number;
  readonly dialMs: number;
  readonly closeMs: number;
}

/** All bounds: the given ones, else those of LIMITS. */
export function withDefaults(init: Partial<TransportLimits>): TransportLimits {
  return { ...LIMITS, ...init };
}

/** Throws HearsayError TOO_LARGE for a frame that the other side would not read. */
export function expectFits({ length }: Uint8Array, frameBytes: number): void {
  if (length <= frameBytes) return;
  const message = `a frame of ${length} bytes exceeds the limit of ${frameBytes}: split it`;
  throw new HearsayError('TOO_LARGE', message);
}
