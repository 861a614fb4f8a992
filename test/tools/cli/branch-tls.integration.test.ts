import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect } from 'chai';
import { HearsayProcess } from './hearsay-process.js';

const TLS_HANDSHAKE = 0x16;

describe('a branch that joins by wss://', () => {
  after(() => HearsayProcess.endAll());

  it('dials with TLS, without a certificate of its own', async () => {
    const proxy = createServer((socket) => socket.on('error', () => {})).listen(0, '127.0.0.1');
    await once(proxy, 'listening');
    const { port } = proxy.address() as AddressInfo;
    const words = [
      '--name',
      'shop-1',
      '--ephemeral',
      '--service',
      'kv',
      '--client-listen',
      '127.0.0.1:0',
    ];
    const branch = new HearsayProcess(
      'serve',
      '--branch',
      '--join',
      `wss://127.0.0.1:${port}`,
      ...words,
    );
    const [socket] = (await once(proxy, 'connection')) as [Socket];
    const [bytes] = (await once(socket, 'data')) as [Buffer];
    branch.kill('SIGKILL');
    proxy.close();
    expect(bytes[0]).to.equal(TLS_HANDSHAKE);
  });
});
