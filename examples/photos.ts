/**
 * A file column, with a plain client that uploads and downloads a file.
 *
 *     node dist/examples/photos.js
 */

import {
  connect,
  defineService,
  describeFile,
  downloadFile,
  file,
  startCluster,
  uploadFile,
} from 'hearsay';
import { z } from 'zod';

const key = { team: z.string(), id: z.string() };
const columns = { image: file({ maxBytes: 20e6, types: ['image/*'] }) };

const service = defineService({
  name: 'photos',
  version: 1,
  edition: 3,
  tables: { photos: { key, columns } },
  scopes: {
    ofTeam: {
      by: ['team'],
      tables: ['photos'],
      queries: [],
      allow: (_db, _args, { user }) => user === 'ann',
    },
  },
  queries: {},
  updates: {
    attach: {
      about: 'Attach a photo',
      ordering: 'causal',
      args: z.object({ ...key, ...columns }),
      apply: (db, row) => db.put('photos', row),
    },
  },
});

const cluster = await startCluster({ service });
const client = await connect<typeof service>(cluster.frontends, { user: 'ann' });
const [team, id] = ['north', 'roof'];
const blob = new Blob([new Uint8Array(1e6)], { type: 'image/jpeg' });

const image = await describeFile(blob);
await client.update('attach', { team, id, image });
await uploadFile(client, blob, 'ofTeam', { team }); // resolves once durable
const copy = await downloadFile(client, image, 'ofTeam', { team });

console.log(copy.size, copy.type);
await client.close();
await cluster.close();
