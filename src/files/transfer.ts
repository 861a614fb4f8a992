/** Files for a plain client, which stores nothing: the program keeps a file until `uploadFile` has resolved. */

import { HearsayError } from '../base/errors.js';
import { FILE_URL_MS, type FileReference, type ScopeKey } from '../base/file-reference.js';
import { LIMITS } from '../base/limits.js';
import { show } from '../base/text/phrases.js';
import type { BackupClient, Client } from '../client/api.js';
import type { FileUrlOptions, ScopedFile, TransferOptions } from './api.js';
import { type Channel, hashOf, receiveFile, requestFor, scopedFile, sendFile } from './pieces.js';

/** How long one piece is retried. */
const PATIENCE_MS = 10_000;
const AGAIN_MS = 200;

export type AnyClient = Pick<Client, 'user' | 'frontend'>;

/** Each client's latest broken download. */
const broken = new WeakMap<AnyClient, { readonly hash: string; readonly pieces: Blob[] }>();

/** Returns the reference that a row holds of a Blob or a File. */
export async function describeFile(blob: Blob): Promise<FileReference> {
  if (typeof blob?.arrayBuffer !== 'function')
    throw new HearsayError('INVALID', `a file must be a Blob or a File, not ${show(blob)}`);
  const type = blob.type.split(';')[0]?.trim() || 'application/octet-stream';
  const { name } = blob as { readonly name?: string };
  return { hash: await hashOf(blob), bytes: blob.size, type, ...(name ? { name } : {}) };
}

/**
 * Sends the bytes of a file that a row of the scope already names, and resolves once they are durable. After a
 * rejection, another call continues the upload.
 */
export async function uploadFile(
  client: AnyClient,
  blob: Blob,
  scope: string,
  key: ScopeKey,
  options: TransferOptions = {},
): Promise<void> {
  const target = scopedFile({ file: await describeFile(blob), scope, key });
  if ((await sendFile(channelOf(client, options), target, blob)) === 'unnamed')
    throw unnamed(scope);
}

/**
 * Returns the verified bytes of a file. Rejects with HearsayError UNAVAILABLE until they are uploaded. After a rejection,
 * another call continues the download.
 */
export async function downloadFile(
  client: AnyClient,
  file: FileReference,
  scope: string,
  key: ScopeKey,
  options: TransferOptions = {},
): Promise<Blob> {
  const source = scopedFile({ file, scope, key });
  const earlier = broken.get(client);
  const pieces = earlier?.hash === file.hash && broken.delete(client) ? earlier.pieces : [];
  const result = await receiveFile(channelOf(client, options), source, pieces).finally(() => {
    if (pieces.length > 0) broken.set(client, { hash: file.hash, pieces });
  });
  if (typeof result !== 'string') return result;
  if (result === 'unnamed') throw unnamed(scope);
  throw new HearsayError(
    'UNAVAILABLE',
    'no reachable member has the bytes of this file yet: try again after its upload',
  );
}

/** `httpUrl` returns the URL of the front end in use. */
export async function urlOf(
  { user, ask }: Pick<Channel, 'user' | 'ask'>,
  httpUrl: () => string | null,
  given: ScopedFile,
  { validMs = FILE_URL_MS, signal }: FileUrlOptions,
): Promise<string> {
  if (!Number.isInteger(validMs) || validMs < 1 || validMs > LIMITS.fileUrlMs)
    throw new HearsayError(
      'INVALID',
      `validMs must be a whole number from 1 to ${LIMITS.fileUrlMs}, not ${show(validMs)}`,
    );
  const request = requestFor(user, scopedFile(given), { action: 'url', length: validMs });
  const { outcome, content } = await patiently(ask, signal)(request);
  if (outcome === 'unnamed') throw unnamed(given.scope);
  const frontend = httpUrl();
  if (frontend === null) throw new HearsayError('UNAVAILABLE', 'no front end is connected');
  return `${frontend}${new TextDecoder().decode(content)}`;
}

const unnamed = (scope: string): HearsayError =>
  new HearsayError(
    'INVALID',
    `no row of the scope ${scope} names the file: check the key, and send the update first`,
  );

const channelOf = (
  client: AnyClient,
  { onProgress = () => {}, signal }: TransferOptions,
): Channel => ({
  user: client.user,
  onProgress,
  ask: patiently((request) => (client as BackupClient).askFile(request), signal),
});

const patiently =
  (ask: Channel['ask'], signal: AbortSignal | undefined): Channel['ask'] =>
  async (request) => {
    for (const untilMs = performance.now() + PATIENCE_MS; ;) {
      signal?.throwIfAborted();
      try {
        return await ask(request);
      } catch (error) {
        if (!(error instanceof HearsayError && error.retriable) || performance.now() >= untilMs)
          throw error;
        await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
      }
    }
  };
