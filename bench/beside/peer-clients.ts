/** The client of each peer. A process loads only the one that it uses, as a user's program would. */

import type { PeerName } from '../plan.js';
import type { PeerClient } from './peer.js';

const CLIENTS: Readonly<Record<PeerName, () => Promise<PeerClient>>> = {
  redis: async () => (await import('./redis-client.js')).redisClient,
  postgres: async () => (await import('./postgres-client.js')).postgresClient,
  etcd: async () => (await import('./etcd-client.js')).etcdClient,
  couchdb: async () => (await import('./couchdb-client.js')).couchdbClient,
};

export const loadPeerClient = (name: PeerName): Promise<PeerClient> => CLIENTS[name]();
