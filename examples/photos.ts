/**
 * A file column. An offline store attaches, shows, keeps and moves a photo, and a plain client shares, uploads and downloads one.
 *
 *     node dist/examples/photos.js
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  connect,
  defineService,
  describeFile,
  downloadFile,
  file,
  startCluster,
  uploadFile,
} from 'hearsay';
import { addFile, fileUrl, keepFile, openStore, watchFile, withFiles } from 'hearsay/offline';
import { z } from 'zod';

const key = { team: z.string(), id: z.string() };
const columns = { image: file({ maxBytes: 20e6, types: ['image/*'] }) };

const service = defineService({
  name: 'photos',
  tables: {
    photos: { key, columns },
    posts: { key, columns: { image: file({ maxBytes: 20e6, acceptsCopies: true }) } },
  },
  scopes: {
    ofTeam: {
      by: ['team'],
      tables: ['photos', 'posts'],
      queries: [],
      allow: (_db, _args, { user }) => user === 'ann',
    },
  },
  queries: {},
  updates: {
    attach: {
      ordering: 'causal',
      args: z.object({ ...key, ...columns }),
      apply: (db, row) => db.put('photos', row),
    },
    move: {
      ordering: 'causal',
      args: z.object({ ...key, ...columns, to: z.string() }),
      apply(db, { team, id, image, to }) {
        db.remove('photos', { team, id });
        db.put('photos', { team: to, id, image });
      },
    },
    post: {
      ordering: 'causal',
      args: z.object({ ...key, ...columns }),
      apply: (db, row) => db.put('posts', row),
    },
  },
});

const cluster = await startCluster({ service });
const storage = await mkdtemp(join(tmpdir(), 'photos-'));
const [team, id] = ['north', 'roof'];
const blob = new Blob([new Uint8Array(1e6)], { type: 'image/jpeg' });

const store = await openStore(cluster.frontends, { storage, user: 'ann', files: withFiles() });
const image = await addFile(store, blob, 'ofTeam', { team });
await store.update('attach', { team, id, image });

let onSent = (): void => {};
const isSent = new Promise<void>((resolve) => (onSent = resolve));
function show(state: string, url: string | undefined): void {
  if (state === 'ready' && url !== undefined) onSent();
}

const stop = watchFile(store, image, 'ofTeam', { team }).subscribe(({ state, url }) => {
  show(state, url); // in a page: img.src = url
});
await isSent;
stop();

await keepFile(store, image, 'ofTeam', { team }); // resolves once the device has the bytes

const link = await fileUrl(store, image, 'ofTeam', { team }); // in a page: video.src = link
const start = await fetch(link, { headers: { Range: 'bytes=0-999' } });
console.log(start.status, (await start.blob()).size);

const move = await store.update('move', { team, id, image, to: 'south' });
await store.outcome(move);

const client = await connect<typeof service>(cluster.frontends, { user: 'ann' });
const moved = await downloadFile(client, image, 'ofTeam', { team: 'south' });
console.log(moved.size, moved.type);

await client.update('post', { team: 'west', id, image });
const shared = await downloadFile(client, image, 'ofTeam', { team: 'west' });
console.log(shared.size, shared.type);

const scan = new Blob([new Uint8Array(5000)], { type: 'image/png' });

const reference = await describeFile(scan);
await client.update('attach', { team, id: 'plan', image: reference });
await uploadFile(client, scan, 'ofTeam', { team }); // resolves once the file is durable
const copy = await downloadFile(client, reference, 'ofTeam', { team });

console.log(copy.size, copy.type);
await Promise.all([store.close(), client.close()]);
await cluster.close();
await rm(storage, { recursive: true });
