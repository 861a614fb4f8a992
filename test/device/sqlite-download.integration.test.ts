/** A download that stalls must end, so that the page can repeat it. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect } from 'chai';
import { downloadSqlite } from '../../src/device/sqlite-download.js';

describe('the download of SQLite', () => {
  const server = createServer(({ url }, response) => {
    if (url !== '/silent') response.write('\0asm');
    if (url === '/whole') response.end('rest');
  });
  before(() => once(server.listen(0, '127.0.0.1'), 'listening'));
  after(() => server.close().closeAllConnections());

  it('fails if the headers or the body stall', async () => {
    const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    expect(await downloadSqlite(`${base}/whole`)).to.have.length(8);
    for (const path of ['/silent', '/half'])
      expect(await downloadSqlite(base + path, 100).catch(String)).to.include(
        'keeps trying): nothing has arrived',
      );
  });
});
