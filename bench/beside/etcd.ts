/** etcd: three members, of which a majority has each put on disk before it counts. */

import { join } from 'node:path';
import { openEtcd } from './etcd-client.js';
import { reservePorts } from '../../lab/processes/ports.js';
import { HOST, type PeerInit, type PeerNodes, type PeerServers } from './peer.js';

export interface EtcdMember {
  readonly clientPort: number;
  readonly memberPort: number;
}

const nameOf = ({ clientPort }: EtcdMember): string => `etcd-${clientPort}`;
const urlOf = (port: number, host = HOST): string => `http://${host}:${port}`;

/** The words that one of these members is started with. Members dial each other at `peerHost`. */
export function etcdWords(
  member: EtcdMember,
  members: readonly EtcdMember[],
  folder: string,
  peerHost = HOST,
): string[] {
  const all = members
    .map((each) => `${nameOf(each)}=${urlOf(each.memberPort, peerHost)}`)
    .join(',');
  const [client, peer] = [urlOf(member.clientPort), urlOf(member.memberPort)];
  return [
    ...['--name', nameOf(member), '--data-dir', join(folder, nameOf(member))],
    ...['--listen-client-urls', client, '--advertise-client-urls', client],
    ...[
      '--listen-peer-urls',
      peer,
      '--initial-advertise-peer-urls',
      urlOf(member.memberPort, peerHost),
    ],
    ...['--initial-cluster', all, '--initial-cluster-token', 'hearsay-bench'],
    ...['--log-level', 'error'],
  ];
}

/** What a member says of itself: its own number, and that of the leader, `0` or none while there is none. */
export interface EtcdStatus {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
}

async function start({ folder, servers, program }: PeerInit): Promise<PeerNodes> {
  const ports = await reservePorts(6);
  const members = [0, 1, 2].map(
    (index): EtcdMember => ({
      clientPort: ports[index] ?? 0,
      memberPort: ports[index + 3] ?? 0,
    }),
  );
  for (const member of members) {
    servers.start(nameOf(member), program('etcd'), etcdWords(member, members, folder));
  }
  let leader = 0;
  await servers.untilReady('etcd', async () => {
    const statuses = await Promise.all(
      members.map(async ({ clientPort }) => {
        const etcd = openEtcd(clientPort, 1);
        try {
          return (await etcd.ask('maintenance/status', {})) as EtcdStatus;
        } finally {
          etcd.close();
        }
      }),
    );
    const index = statuses.findIndex(({ header, leader: led }) => header.member_id === led);
    leader = members[index]?.clientPort ?? 0;
    return leader !== 0 && new Set(statuses.map((each) => each.leader)).size === 1;
  });
  const replicas = members.map(({ clientPort }) => clientPort).filter((port) => port !== leader);
  return { primary: leader, replicas, password: '' };
}

export const etcd: PeerServers = {
  title: 'etcd',
  programs: ['etcd'],
  folders: () => [],
  version: ({ servers, program }) => servers.run(program('etcd'), ['--version']),
  install: 'on Debian, apt-get install etcd-server',
  endSignal: 'SIGKILL',
  start,
  about: {
    updates: 'a put at the leader, through the JSON gateway, which costs etcd more than gRPC',
    pipelined: 'the same, for there is no grouping by the client',
    causal: 'a serializable range at a follower, which may lag behind what the reader wrote',
    fresh: 'a linearizable range at the leader',
  },
};
