/** Starts three regions, each with two replicas, a front end and an etcd member. Both stores lead from region 1. */

import { join } from 'node:path';
import type { Client } from '../../src/client/api.js';
import { connect } from '../../src/client/connect.js';
import { PROGRAM } from '../../src/tools/cli/package.js';
import { openEtcd } from '../beside/etcd-client.js';
import { type EtcdMember, type EtcdStatus, etcdWords } from '../beside/etcd.js';
import { reservePorts } from '../../lab/processes/ports.js';
import { folderWith, foldersOnPath } from '../beside/programs.js';
import { Servers, type ServersInit } from '../beside/servers.js';
import { FAR_HOST, NEAR_HOST, WideArea } from './wide-area.js';

const REGIONS = 3;
const PORTS_A_REGION = 5;

/** Sessions take turns, because a session's replicas depend on its id. */
const SESSIONS = 8;

export interface Region {
  /** The measured sessions. */
  readonly clients: readonly Client[];
  /** The session of the background load. */
  readonly writer: Client;
  readonly etcd: ReturnType<typeof openEtcd>;
}

interface Ports extends EtcdMember {
  readonly frontend: number;
  readonly replicas: readonly number[];
}

export class Sites {
  readonly regions: Region[] = [];
  readonly network = new WideArea();
  readonly #servers: Servers;
  readonly #folder: string;
  readonly #clients: Client[] = [];

  constructor(init: ServersInit) {
    this.#servers = new Servers(init);
    this.#folder = init.folder;
  }

  async start(): Promise<void> {
    const etcdFolder = folderWith(['etcd'], foldersOnPath());
    if (etcdFolder === null)
      throw new Error('--regions needs etcd on the PATH; on Debian, install etcd-server');
    const free = await reservePorts(REGIONS * PORTS_A_REGION);
    const all = Array.from({ length: REGIONS }, (): Ports => {
      const [frontend = 0, clientPort = 0, memberPort = 0, ...replicas] = free.splice(
        0,
        PORTS_A_REGION,
      );
      return { frontend, clientPort, memberPort, replicas };
    });
    for (const [index, ports] of all.entries()) {
      for (const port of [ports.memberPort, ...ports.replicas]) await this.network.relay(port);
      this.#startHearsay(index + 1, ports, all[0]?.replicas[0] ?? 0);
      this.#servers.start(
        `etcd-${index + 1}`,
        join(etcdFolder, 'etcd'),
        etcdWords(ports, all, this.#folder, FAR_HOST),
      );
    }
    for (const port of all.flatMap(({ replicas, frontend }) => [...replicas, frontend])) {
      await this.#servers.untilReady(
        'hearsay',
        async () => (await fetch(`http://${NEAR_HOST}:${port}/readyz`)).ok,
      );
    }
    for (const { frontend, clientPort } of all) {
      const clients: Client[] = [];
      while (clients.length < SESSIONS) clients.push(await this.#connect(frontend, false));
      this.regions.push({
        clients,
        writer: await this.#connect(frontend, true),
        etcd: openEtcd(clientPort, 64),
      });
    }
    await this.#servers.untilReady('etcd', () => this.#moveEtcdLeader());
  }

  /** Throws if a leader has moved, because the regions' figures would then not be comparable. */
  async expectLeaders(): Promise<void> {
    const status = await this.regions[0]?.writer.status();
    if (status?.view?.owner.startsWith('rm-1') === true && (await this.#moveEtcdLeader())) return;
    throw new Error('a leader has left region 1; measure again on a quiet machine');
  }

  async stop(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    for (const { etcd } of this.regions) etcd.close();
    await this.#servers.stop('SIGKILL');
    this.network.close();
  }

  async #connect(port: number, pipeline: boolean): Promise<Client> {
    const client = await connect([`${NEAR_HOST}:${port}`], { pipeline });
    this.#clients.push(client);
    return client;
  }

  #startHearsay(region: number, { frontend, replicas }: Ports, founder: number): void {
    const routes = new URL(`route-preload.js?near=${replicas.join(',')}`, import.meta.url);
    const start = (role: string, name: string, port: number, ...more: string[]): void =>
      this.#servers.start(name, process.execPath, [
        ...['--import', routes.href, PROGRAM, role, '--name', name, '--zone', `region-${region}`],
        ...['--service', 'kv', '--gossip-log', 'off', '--listen', `${NEAR_HOST}:${port}`],
        ...(port === founder ? ['--init'] : ['--join', `${NEAR_HOST}:${founder}`]),
        ...more,
      ]);
    for (const [index, port] of replicas.entries()) {
      start('replica', `rm-${region}${'ab'[index]}`, port, '--data', this.#folder);
    }
    start('frontend', `fe-${region}`, frontend);
  }

  /** Returns true if region 1 leads. Otherwise asks the leader to hand over. */
  async #moveEtcdLeader(): Promise<boolean> {
    const statuses = (await Promise.all(
      this.regions.map(({ etcd }) => etcd.ask('maintenance/status', {})),
    )) as EtcdStatus[];
    const index = statuses.findIndex(({ header, leader }) => header.member_id === leader);
    if (index === 0) return true;
    await this.regions[index]?.etcd.ask('maintenance/transfer-leadership', {
      targetID: statuses[0]?.header.member_id,
    });
    return false;
  }
}
