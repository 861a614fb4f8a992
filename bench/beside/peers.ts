/** The peers by name, and which of them are installed. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { PACKAGE } from '../../src/tools/cli/package.js';
import type { BesideName, PeerName } from '../plan.js';
import { couchdb } from './couchdb.js';
import { etcd } from './etcd.js';
import type { PeerServers } from './peer.js';
import { postgres } from './postgres.js';
import { folderWith, foldersOnPath } from './programs.js';
import { redis } from './redis.js';

export const PEERS: Readonly<Record<PeerName, PeerServers>> = { redis, postgres, etcd, couchdb };

export const titleOf = (name: BesideName): string =>
  name === 'merged' ? 'merged table' : PEERS[name].title;

/** The paths of a peer's programs, by their names; null when it is not installed. */
export function programsOf(name: PeerName): ((program: string) => string) | null {
  const { programs, folders, clientPackage } = PEERS[name];
  if (clientPackage && !existsSync(join(PACKAGE, 'node_modules', clientPackage))) return null;
  const folder = folderWith(programs, [...foldersOnPath(), ...folders()]);
  return folder === null ? null : (program) => join(folder, program);
}
