/** Three voting members and six branches, each as `hearsay serve` on its own machine. */

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Entrance } from '../../processes/cluster.js';
import { type Keys, makeKeys } from '../../processes/credentials.js';
import { PartProcess, type PartWatch } from '../../processes/part-process.js';
import { type BranchNetwork, CLIENT_PORT, MEMBERS, REPLICA_PORT, SITES } from './network.js';

const SERVICE = fileURLToPath(new URL('shop-service.js', import.meta.url));

/** Each wait ends within this time, even on a busy machine. */
export const PATIENCE_MS = 180_000;

interface BranchClusterInit {
  readonly network: BranchNetwork;
  readonly folder: string;
  readonly watch: PartWatch;
}

export class BranchCluster {
  readonly network: BranchNetwork;
  readonly keys: Keys;
  readonly parts: readonly PartProcess[];
  /** Leads to the voting members. */
  readonly entrance: Entrance;

  /** Starts no site yet. */
  static async open(init: BranchClusterInit): Promise<BranchCluster> {
    return new BranchCluster(init, await makeKeys(join(init.folder, 'keys')));
  }

  private constructor({ network, folder, watch }: BranchClusterInit, keys: Keys) {
    this.network = network;
    this.keys = keys;
    this.entrance = {
      urls: MEMBERS.map((site) => this.urlOf(site)),
      options: { token: keys.adminToken },
    };
    const addressOf = (site: string): string => `${network.hostOf(site)}:${REPLICA_PORT}`;
    this.parts = SITES.map((name, index) => {
      const address = addressOf(name);
      // A branch knows one member, and must learn the addresses of the other two.
      const role = MEMBERS.includes(name)
        ? ['--join', MEMBERS.map(addressOf).join(), ...(index === 0 ? ['--init'] : [])]
        : ['--join', addressOf(MEMBERS[index % MEMBERS.length] as string), '--branch'];
      const words = [
        ...['serve', '--name', name, '--service', SERVICE, '--data', folder, ...role],
        ...['--listen', address, '--client-listen', `${network.hostOf(name)}:${CLIENT_PORT}`],
        // Nothing listens there. A client that learned the real address would bypass its proxy.
        ...['--client-advertise', `127.0.0.1:${CLIENT_PORT}`],
        ...['--gossip-log', 'off', ...keys.words],
      ];
      const log = join(folder, 'log', `${name}.jsonl`);
      return new PartProcess({ name, role: 'replica', address, words, log, watch });
    });
  }

  urlOf(site: string): string {
    return `ws://${this.network.hostOf(site)}:${CLIENT_PORT}`;
  }

  start(part: PartProcess): void {
    part.startBy(this.network.starterOf(part.name));
  }

  async close(): Promise<void> {
    await Promise.all(this.parts.map((part) => part.kill()));
  }
}
