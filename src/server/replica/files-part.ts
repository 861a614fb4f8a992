/** What a replica's driver knows of files. The work is in `server/files`, which only a service with a file column starts. */

import type { FilesPart, ReplicaContext } from './components.js';
import { replyOf } from '../files/pieces.js';
import type { PeerLag } from '../../base/peer-lag.js';

export const FILE_KINDS = ['stored-file', 'file-reply', 'file-error'] as const;

/** Answers the processes whose newer service has a file column. */
export const withoutFiles = ({ links, init }: ReplicaContext): FilesPart => ({
  kinds: FILE_KINDS,
  onMessage(link, request) {
    if (request.kind !== 'stored-file') return;
    if (request.action === 'list' || request.action === 'missing')
      return void links.send(link, { ...replyOf('done'), requestId: request.requestId });
    const message = `the service of ${init.name} has no file column: upgrade it`;
    links.send(link, {
      kind: 'file-error',
      requestId: request.requestId,
      code: 'UNAVAILABLE',
      message,
    });
  },
});

/** A replica that has left within a day has long known of each removal whose file is due for deletion. */
export const isLongAbsent = ({ absentSinceMs, oldestMs }: PeerLag, wallMs: number): boolean =>
  wallMs - Math.min(absentSinceMs ?? wallMs, oldestMs ?? wallMs) > 24 * 3_600_000;
