/**
 * Tells Erlang nodes each other's ports. It replaces Erlang's epmd, which always listens on a second address and by
 * default outlives its nodes.
 */

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { HOST } from './peer.js';

const REGISTER = 120;
const REGISTERED = Buffer.of(118, 0, 0, 0, 0, 4);
const FOUND = Buffer.of(119, 0);
const UNKNOWN = Buffer.of(119, 1);

/** Resolves with its port. The mapper ends with this process, and does not keep it alive. */
export async function startPortMapper(): Promise<number> {
  const nodes = new Map<string, Buffer>();
  const server = createServer((socket) => {
    socket.unref().on('error', () => {});
    // A request is one small write: two bytes of length, the kind, and the fields.
    socket.once('data', (request: Buffer) => {
      const fields = request.subarray(3);
      if (request[2] === REGISTER) {
        // The name follows the port, the node's type, its versions and the name's length.
        nodes.set(fields.toString('utf8', 10, 10 + fields.readUInt16BE(8)), fields);
        socket.write(REGISTERED);
      } else {
        const node = nodes.get(fields.toString());
        socket.end(node === undefined ? UNKNOWN : Buffer.concat([FOUND, node]));
      }
    });
  });
  await once(server.unref().listen(0, HOST), 'listening');
  return (server.address() as AddressInfo).port;
}
