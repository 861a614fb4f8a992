/** Fits a listener's limits to the files that the process may open, so that clients cannot take those of the journal. */

import { readFileSync } from 'node:fs';
import { LIMITS } from '../../../base/limits.js';
import type { TransportLimits } from '../limits.js';

/** The journal, snapshots, logs and peers. */
const OWN_FILES = 1024;

/** Lanes count as connections but need no file, so even a process with few files accepts this many. */
const LEAST_CONNECTIONS = 4096;

/** Returns Infinity if the system does not report a limit. Node.js has raised the soft limit to the hard limit. */
export function openFilesAllowed(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'latin1');
    return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}

export function connectionLimitsFor(
  openFiles: number,
): Pick<TransportLimits, 'connections' | 'addressConnections'> {
  const room = Math.max(LEAST_CONNECTIONS, openFiles - OWN_FILES - LIMITS.handshakes);
  const connections = Math.min(LIMITS.connections, room);
  const addressShare = LIMITS.addressConnections / LIMITS.connections;
  return { connections, addressConnections: Math.floor(connections * addressShare) };
}
