/** CouchDB over kept-alive connections. An update is one request, because the client remembers each revision. */

import { connectionsFor, type JsonClient, openJson } from '../http-client.js';
import { GroupWriter } from './group-writer.js';
import type { Pair, PeerClient, PeerSession } from './peer.js';

export const DATABASE = '/bench';

/** `w` nodes have stored the write. With fewer copies, CouchDB answers 202. */
export const CREATED = 201;

interface Written {
  readonly id: string;
  readonly rev: string;
  readonly error?: string;
}

/** The latest revision of each key. This process is the only writer. */
const revisions = new Map<string, string>();
/** The latest write of each key. */
const writes = new Map<string, Promise<void>>();

function remember({ id, rev, error }: Written): void {
  if (error !== undefined) throw new Error(`CouchDB did not write ${id}: ${error}`);
  revisions.set(id, rev);
}

/** Waits for the previous write of the key, because two writes of one revision would conflict. */
function writeOne(client: JsonClient, { key, value }: Pair): Promise<void> {
  const write = async (): Promise<void> => {
    const [path, body] = [`${DATABASE}/${key}?w=2`, { _rev: revisions.get(key), value }];
    remember((await client.send({ method: 'PUT', path, body, status: CREATED })).body as Written);
  };
  const written = writes.get(key)?.then(write, write) ?? write();
  writes.set(key, written);
  return written;
}

/** Sends only the last value of each key, for the same reason. */
async function writeAll(client: JsonClient, pairs: readonly Pair[]): Promise<void> {
  const last = new Map(pairs.map(({ key, value }) => [key, value]));
  const { body } = await client.send({
    method: 'POST',
    path: `${DATABASE}/_bulk_docs?w=2`,
    headers: { 'Content-Type': 'application/json' },
    body: {
      docs: [...last].map(([key, value]) => ({ _id: key, _rev: revisions.get(key), value })),
    },
    status: CREATED,
  });
  for (const written of body as Written[]) remember(written);
}

async function read(client: JsonClient, key: string, copies: number): Promise<string> {
  const { body } = await client.send({ method: 'GET', path: `${DATABASE}/${key}?r=${copies}` });
  return (body as Pair).value;
}

export const couchdbClient: PeerClient = {
  mostSessions: 64,
  connect: ({ primary }, replica, shape): Promise<PeerSession> => {
    const connections = connectionsFor(shape);
    const [first, other] = [openJson(primary, connections), openJson(replica, connections)];
    const groups = new GroupWriter<Pair>((pairs) => writeAll(first, pairs));
    return Promise.resolve({
      update: (_, pair) => (shape === 'single' ? writeOne(first, pair) : groups.add(pair)),
      query: async (_, { key }, { consistency }) =>
        consistency === 'causal'
          ? { value: await read(other, key, 1), guarantee: 'causal' }
          : { value: await read(first, key, 2), guarantee: 'fresh' },
      close: () => {
        first.close();
        other.close();
        return Promise.resolve();
      },
    });
  },
};
