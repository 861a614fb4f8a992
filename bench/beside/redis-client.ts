/** Redis as a user's program has it: SET counts once WAIT has counted a replica. */

import { createRequire } from 'node:module';
import { GroupWriter } from './group-writer.js';
import { HOST, type Pair, type PeerClient, type PeerSession } from './peer.js';

/** An update that no replica has by then has failed. */
const WAIT_LIMIT_MS = 5000;

/** Redis' own client. Its 2,000 files would slow every installation, so it is no development dependency. */
export const REDIS_PACKAGE = '@redis/client';

interface Redis {
  duplicate(options: object): Redis;
  on(event: 'error', listener: () => void): void;
  connect(): Promise<unknown>;
  close(): Promise<void>;
  destroy(): void;
  info(section: string): Promise<string>;
  get(key: string): Promise<string | null>;
  set(key: string, value: string): Promise<unknown>;
  wait(replicas: number, limitMs: number): Promise<number>;
}

const load: (name: string) => { createClient(): Redis } = createRequire(import.meta.url);

/** Never connected: the library takes 70 ms to prepare a client for new options, and none to copy one. */
let original: Redis | undefined;

/** Connected; does not connect again when that is lost. */
export async function openRedis(port: number, password: string): Promise<Redis> {
  original ??= load(REDIS_PACKAGE).createClient();
  const socket = { host: HOST, port, reconnectStrategy: false as const };
  const client = original.duplicate({ socket, password });
  // Requests reject with the same.
  client.on('error', () => {});
  await client.connect();
  return client;
}

export const redisClient: PeerClient = {
  mostSessions: 64,
  connect: async ({ primary, password }, replica, shape): Promise<PeerSession> => {
    const [writer, reader] = await Promise.all([
      openRedis(primary, password),
      openRedis(replica, password),
    ]);
    // What is asked in one turn of the event loop leaves as one.
    const write = async (pairs: readonly Pair[]): Promise<void> => {
      const sets = pairs.map(({ key, value }) => writer.set(key, value));
      const [copies] = await Promise.all([writer.wait(1, WAIT_LIMIT_MS), ...sets]);
      if (copies < 1) throw new Error('no replica of Redis has the update');
    };
    const groups = new GroupWriter(write);
    return {
      update: (_, pair) => (shape === 'single' ? write([pair]) : groups.add(pair)),
      query: async (_, { key }, { consistency }) =>
        consistency === 'causal'
          ? { value: await reader.get(key), guarantee: 'causal' }
          : { value: await writer.get(key), guarantee: 'fresh' },
      close: async () => {
        await Promise.all([writer.close(), reader.close()]);
      },
    };
  },
};
