/** Triplit's server in memory, on this machine only. Arguments: the port, the secret of tokens, and a file of rows. */

import { readFileSync } from 'node:fs';
import { serve } from '@hono/node-server';
import { createNodeWebSocket } from '@hono/node-ws';
import { createTriplitHonoServer } from '@triplit/server/hono';
import { Hono } from 'hono';
import { collections, roles } from './schema.js';

const [port, jwtSecret, file] = process.argv.slice(2);
const app = new Hono();
const { injectWebSocket, upgradeWebSocket } = createNodeWebSocket({ app });
const options = { jwtSecret, dbOptions: { schema: { collections, roles } }, logHandler: { log() {} } };
await createTriplitHonoServer(options, upgradeWebSocket, undefined, app);
await globalThis.db.transact(
  async (transaction) => {
    for (const [table, row] of JSON.parse(readFileSync(file, 'utf8'))) await transaction.insert(table, row);
  },
  { skipRules: true },
);
injectWebSocket(serve({ fetch: app.fetch, hostname: '127.0.0.1', port: Number(port) }, () => console.log('ready')));
