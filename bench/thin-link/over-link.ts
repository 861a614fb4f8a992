/** Gives one measurement a folder, a link and its servers, and removes all of them afterwards. */

import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { couchdb } from '../beside/couchdb.js';
import type { PeerInit } from '../beside/peer.js';
import { folderWith, foldersOnPath } from '../beside/programs.js';
import { Servers } from '../beside/servers.js';
import { type Shape, ShapedLink } from './shaped-link.js';

const couchFolder = folderWith(couchdb.programs, [...foldersOnPath(), ...couchdb.folders()]);

/** Prints how to install CouchDB if it is missing. */
export function hasCouchdb(): boolean {
  if (couchFolder === null) process.stderr.write(`To compare with CouchDB, ${couchdb.install}.\n`);
  return couchFolder !== null;
}

export async function overLink<Result>(
  shape: Shape,
  measure: (init: PeerInit, link: ShapedLink) => Promise<Result>,
): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-link-'));
  const stopped = new AbortController();
  const servers = new Servers({ folder, signal: stopped.signal });
  const link = new ShapedLink(shape);
  const stop = (): Promise<void> => {
    stopped.abort();
    return servers.stop('SIGKILL');
  };
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void stop());
  try {
    const program = (name: string): string => join(couchFolder ?? '', name);
    const password = randomBytes(12).toString('hex');
    return await measure({ folder, servers, program, password }, link);
  } finally {
    await stop();
    link.close();
    rmSync(folder, { recursive: true, force: true });
  }
}
