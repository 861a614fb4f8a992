/** Writes and watches lists in hearsay and in CouchDB. Each watcher has its own connection, as a browser has. */

import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { createInterface } from 'node:readline';
import { connect } from '../../src/client/connect.js';
import { CREATED, DATABASE } from '../beside/couchdb-client.js';
import { HOST, type PeerNodes } from '../beside/peer.js';
import { openJson } from '../http-client.js';

export type Row = { list: number; id: number; title: string; edit: number };

export interface ListStore {
  /** Resolves when two servers have the rows on disk. */
  write(rows: readonly Row[]): Promise<unknown>;
  /** Resolves when the watch has begun. `show` then receives at least each row that changes. */
  watch(list: number, show: (row: Row) => void): Promise<void>;
}

const COUCHDB_WRITERS = 64;

export async function openHearsay(frontends: readonly string[]): Promise<ListStore> {
  const writer = await connect(frontends[0] ?? '', { user: 'writer', timeoutMs: 60_000 });
  return {
    write: (rows) => Promise.all(rows.map((row) => writer.update('put', row, { minCopies: 2 }))),
    async watch(list, show) {
      // The library shares a socket among equal addresses, and the server ignores the path.
      const address = `${frontends[list % frontends.length]}/watcher-${list}/`;
      const client = await connect(address, { user: `user-${list}`, timeoutMs: 60_000 });
      const answers = client.watchQuery('list', { list });
      await answers.next();
      void (async () => {
        for await (const { value } of answers) for (const row of value as Row[]) show(row);
      })();
    },
  };
}

export function openCouchdb({ primary, replicas }: PeerNodes): ListStore {
  const ports = [primary, ...replicas];
  const writer = openJson(primary, COUCHDB_WRITERS);
  const headers = { 'Content-Type': 'application/json' };
  const revisions = new Map<string, string>();
  return {
    async write(rows) {
      const docs = rows.map((row) => {
        const id = `${row.list}-${row.id}`;
        return { ...row, _id: id, _rev: revisions.get(id) };
      });
      const path = `${DATABASE}/_bulk_docs?w=2`;
      const written = await writer.send({
        ...{ method: 'POST', path, headers },
        ...{ body: { docs }, status: CREATED },
      });
      for (const { id, rev, error } of written.body as Record<string, string>[]) {
        if (error !== undefined) throw new Error(`CouchDB did not write ${id}: ${error}`);
        revisions.set(id ?? '', rev ?? '');
      }
    },
    async watch(list, show) {
      const query = 'feed=continuous&filter=_selector&include_docs=true&since=now&heartbeat=60000';
      const port = ports[list % ports.length];
      const path = `${DATABASE}/_changes?${query}`;
      const asked = request({ host: HOST, port, path, method: 'POST', headers, agent: false });
      asked.end(JSON.stringify({ selector: { list } }));
      const [feed] = (await once(asked, 'response')) as [IncomingMessage];
      if (feed.statusCode !== 200) throw new Error(`${path} failed with ${feed.statusCode}`);
      const lines = createInterface({ input: feed });
      // Every feed breaks when CouchDB stops. An earlier break fails the turn, which waits for each edit.
      lines.on('error', () => {});
      lines.on('line', (line) => {
        if (line !== '') show((JSON.parse(line) as { doc: Row }).doc);
      });
    },
  };
}
