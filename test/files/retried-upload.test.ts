/** A retry that succeeds while an earlier upload still asks whether any row names its file. */

import { expect } from 'chai';
import type { FilesContext } from '../../src/files/context.js';
import { QueuedFiles } from '../../src/files/queued-files.js';
import { Uploads } from '../../src/files/uploads.js';

const file = { hash: 'a'.repeat(64), bytes: 0, type: 'image/png' };
const update = { id: 'store:1', operation: 'attach', args: { image: file } };

describe('the file of a retried update', () => {
  it('is sent at once, and does not count as unattached', async () => {
    const photo = { name: 'unsent', file, scope: 'all', key: {}, isSent: false, uses: 0 };
    let lists: object = { pending: [], failed: [update] };
    const calls: string[] = [];
    const held = {
      unsent: [photo],
      all: [],
      copiesOf: () => [photo],
      storage: {
        alone: (_: string, work: () => unknown) => work(),
        read: async () => new Blob([]),
      },
      mark: async () => void calls.push('mark'),
      cache: async () => void calls.push('cache'),
      delete: async () => void held.unsent.pop(),
    };
    let outcome = 'unnamed';
    const uploads: Uploads = new Uploads({
      ...{ held, user: 'ann', connect: () => true, isOnline: () => true, isClosed: () => false },
      ...{
        clusterId: () => 'cluster',
        onChange() {},
        scheduler: { monotonicMs: () => 0, wallMs: () => 0 },
      },
      queued: new QueuedFiles(
        () => lists as never,
        () => [],
      ),
      ask: async () => ({ outcome, offset: 0 }),
      async unnamedOf() {
        lists = { pending: [update], failed: [] };
        uploads.onRetry(update.id);
        [lists, outcome] = [{ pending: [], failed: [] }, 'done'];
        return [];
      },
    } as unknown as FilesContext);
    await uploads.advance();
    expect(calls).to.deep.equal(['cache']);
  });
});
