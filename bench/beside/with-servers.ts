/** Gives one measurement a folder and its servers, and removes them afterwards. */

import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { couchdb } from './couchdb.js';
import type { PeerInit } from './peer.js';
import { folderWith, foldersOnPath } from './programs.js';
import { Servers } from './servers.js';

const couchFolder = folderWith(couchdb.programs, [...foldersOnPath(), ...couchdb.folders()]);

/** Prints how to install CouchDB if it is missing. */
export function hasCouchdb(): boolean {
  if (couchFolder === null) process.stderr.write(`To compare with CouchDB, ${couchdb.install}.\n`);
  return couchFolder !== null;
}

export async function withServers<Result>(
  measure: (init: PeerInit) => Promise<Result>,
): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
  const stopped = new AbortController();
  const servers = new Servers({ folder, signal: stopped.signal });
  const stop = (): Promise<void> => {
    stopped.abort();
    return servers.stop('SIGKILL');
  };
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void stop());
  try {
    const program = (name: string): string => join(couchFolder ?? '', name);
    const password = randomBytes(12).toString('hex');
    return await measure({ folder, servers, program, password });
  } finally {
    await stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
