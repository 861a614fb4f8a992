/** Files for a plain client, which stores nothing: the program keeps a file until `uploadFile` has resolved. */

import { HearsayError } from '../base/errors.js';
import type { FileReference, ScopeKey } from '../base/file-reference.js';
import { show } from '../base/text/phrases.js';
import type { BackupClient, Client } from '../client/api.js';
import type { TransferOptions } from './api.js';
import { type Channel, hashOf, receiveFile, scopedFile, sendFile } from './pieces.js';

/** How long one piece is retried. */
const PATIENCE_MS = 10_000;
const AGAIN_MS = 200;

type AnyClient = Pick<Client, 'user' | 'frontend'>;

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

/** Returns the verified bytes of a file. Rejects with HearsayError UNAVAILABLE until they are uploaded. */
export async function downloadFile(
  client: AnyClient,
  file: FileReference,
  scope: string,
  key: ScopeKey,
  options: TransferOptions = {},
): Promise<Blob> {
  const result = await receiveFile(channelOf(client, options), scopedFile({ file, scope, key }));
  if (typeof result !== 'string') return result;
  if (result === 'unnamed') throw unnamed(scope);
  throw new HearsayError(
    'UNAVAILABLE',
    'no reachable member has the bytes of this file yet: try again after its upload',
  );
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
  async ask(request) {
    for (const untilMs = performance.now() + PATIENCE_MS; ; ) {
      signal?.throwIfAborted();
      try {
        return await (client as BackupClient).askFile(request);
      } catch (error) {
        if (!(error instanceof HearsayError && error.retriable) || performance.now() >= untilMs)
          throw error;
        await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
      }
    }
  },
});
