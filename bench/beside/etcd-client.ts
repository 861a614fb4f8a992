/** etcd as a user's program has it without a library: its JSON gateway, over connections that stay open. */

import { connectionsFor, openJson } from '../http-client.js';
import type { PeerClient, PeerSession } from './peer.js';

interface Etcd {
  /** Calls a method of the gateway; rejects with what etcd says when it refuses. */
  ask(method: string, body: Readonly<Record<string, unknown>>): Promise<unknown>;
  close(): void;
}

export function openEtcd(port: number, connections: number): Etcd {
  const client = openJson(port, connections);
  return {
    ask: async (method, body) =>
      (await client.send({ method: 'POST', path: `/v3/${method}`, body })).body,
    close: () => client.close(),
  };
}

const encode = (value: string): string => Buffer.from(value).toString('base64');

export const etcdClient: PeerClient = {
  mostSessions: 64,
  connect: ({ primary }, replica, shape): Promise<PeerSession> => {
    const connections = connectionsFor(shape);
    const [leader, follower] = [openEtcd(primary, connections), openEtcd(replica, connections)];
    const read = async (key: string, serializable: boolean): Promise<string | null> => {
      const from = serializable ? follower : leader;
      const answer = await from.ask('kv/range', { key: encode(key), serializable });
      const { kvs = [] } = answer as { readonly kvs?: readonly { readonly value: string }[] };
      return kvs[0] === undefined ? null : Buffer.from(kvs[0].value, 'base64').toString();
    };
    return Promise.resolve({
      update: (_, { key, value }) =>
        leader.ask('kv/put', { key: encode(key), value: encode(value) }),
      query: async (_, { key }, { consistency }) =>
        consistency === 'causal'
          ? { value: await read(key, true), guarantee: 'causal' }
          : { value: await read(key, false), guarantee: 'fresh' },
      close: () => {
        leader.close();
        follower.close();
        return Promise.resolve();
      },
    });
  },
};
