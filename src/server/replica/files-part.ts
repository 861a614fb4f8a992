/** What a replica's driver knows of files. The work is in `server/files`, which starts only if the replica has files to keep. */

import type { FilesPart, ReplicaContext } from './components.js';
import type { PeerLag } from '../../base/peer-lag.js';

export const FILE_KINDS = ['stored-file', 'file-reply', 'file-error'] as const;

const LISTS = new Set(['list', 'missing', 'unnamed', 'erased', 'moves']);

const EMPTY_LIST = {
  kind: 'file-reply',
  outcome: 'done',
  offset: 0,
  suffices: false,
  content: new Uint8Array(0),
} as const;

/** Answers the processes whose newer service has a file column. */
export const withoutFiles = ({ links, init }: ReplicaContext): FilesPart => ({
  kinds: FILE_KINDS,
  onMessage(link, request) {
    if (request.kind !== 'stored-file') return;
    const { action, requestId } = request;
    if (LISTS.has(action)) return links.send(link, { ...EMPTY_LIST, requestId });
    const message = `the service of ${init.name} has no file column: upgrade it`;
    links.send(link, {
      kind: 'file-error',
      requestId,
      code: 'UNAVAILABLE',
      message,
    });
  },
});

/** A replica that has left within a day has long known of each removal whose file is due for deletion. */
export const isLongAbsent = ({ absentSinceMs, oldestMs }: PeerLag, wallMs: number): boolean =>
  wallMs - Math.min(absentSinceMs ?? wallMs, oldestMs ?? wallMs) > 24 * 3_600_000;
