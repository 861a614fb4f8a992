/** A service in which each sale has a file. A sale counts only with that file. */

import { createHash } from 'node:crypto';

export const RECEIPTS_TEXT = `import { defineService, file } from 'hearsay';
import { z } from 'zod';
const [id, receipt] = [z.string(), file({ maxBytes: 1e6 })];
export default defineService({
  name: 'sales', version: 1,
  tables: { sales: { key: { id }, columns: { receipt } } },
  scopes: { all: { by: [], tables: ['sales'], queries: [], allow: () => true } },
  queries: { sales: { about: 'Lists', args: z.object({}), run: (db) => db.all('SELECT id, 1 AS times FROM sales') } },
  updates: { sell: { about: 'Sells', ordering: 'causal', args: z.object({ id, receipt }), apply: (db, row) => db.put('sales', row) } },
});
`;

/** Takes two pieces. */
const BYTES = 270_000;

const contentOf = (id: string): string => ''.padEnd(BYTES, `${id} `);

export const receiptOf = (id: string) => ({
  hash: createHash('sha256').update(contentOf(id)).digest('hex'),
  bytes: BYTES,
  type: 'text/plain',
});

const urlOf = (address: string, id: string): string =>
  `http://${address}/v1/files/all/${receiptOf(id).hash}?user=admin`;

/** Returns whether the file is durable. */
export const sendReceipt = (address: string, id: string): Promise<boolean> =>
  fetch(urlOf(address, id), { method: 'PUT', body: contentOf(id) }).then(
    ({ status }) => status === 200,
    () => false,
  );

export const hasReceipt = (address: string, id: string): Promise<boolean> =>
  fetch(urlOf(address, id))
    .then(async (response) => (await response.text()) === contentOf(id))
    .catch(() => false);
