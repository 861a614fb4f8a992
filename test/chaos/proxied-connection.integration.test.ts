import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect } from 'chai';
import { Lane } from '../../lab/chaos/lane.js';
import { ProxiedConnection } from '../../lab/chaos/proxied-connection.js';

describe('a proxied connection', () => {
  it('closes a socket that is reset while it sends its end', async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const far = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const accepted = new Promise<Socket>((resolve) => server.once('connection', resolve));
    const [near] = await Promise.all([accepted, once(far, 'connect')]);
    server.close();
    const errors: string[] = [];
    far.on('error', ({ message }) => errors.push(message));
    await new Promise<void>((onEnd) => {
      const lanes = { there: new Lane(), back: new Lane() };
      const connection = new ProxiedConnection({ near, far, ...lanes, onTorn() {}, onEnd });
      far.end();
      // Node asks the system for the shutdown in the next tick, and gets the result in the next turn.
      process.nextTick(() => connection.reset());
    });
    expect(errors).to.deep.equal([]);
  });
});
