/** The benchmark's CouchDB client, against a mock that checks revisions. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { expect } from 'chai';
import { couchdbClient } from '../../../bench/beside/couchdb-client.js';
import { HOST } from '../../../bench/beside/peer.js';

describe('bench client of CouchDB', () => {
  it('writes one key from two sessions without a conflict, and counts only status 201', async () => {
    let [revision, status] = [0, 201];
    const server = createServer((request, response) => {
      void json(request).then((body) => {
        const isLatest = Number((body as Record<string, string>)['_rev'] ?? 0) === revision;
        response.statusCode = isLatest && request.url === '/bench/a?w=2' ? status : 409;
        response.end(JSON.stringify({ id: 'a', rev: String(++revision) }));
      });
    });
    await once(server.listen(0, HOST), 'listening');
    const { port } = server.address() as AddressInfo;
    const nodes = { primary: port, replicas: [], password: '' };
    const open = () => couchdbClient.connect(nodes, port, 'single');
    const [one, other] = [await open(), await open()];
    const write = (session = one) =>
      session.update('set', { key: 'a', value: '1' }, { minCopies: 2 });
    try {
      await Promise.all([write(), write(other), write()]);
      status = 202;
      expect(await write().catch(String)).to.contain('failed with 202');
    } finally {
      await Promise.all([one.close(), other.close()]);
      server.close();
    }
  });
});
