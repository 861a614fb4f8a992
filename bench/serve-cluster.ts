/** A cluster of `hearsay serve` processes. The clients use the first one, as they use another store's primary. */

import { join } from 'node:path';
import { PartProcess } from '../lab/processes/part-process.js';
import { reservePorts } from '../lab/processes/ports.js';
import { HOST } from './beside/peer.js';
import type { BenchProcess } from './figures.js';

/** The first member may have to seed a large state, and the others copy it. */
const READY_MS = 600_000;

export interface ServeCluster {
  readonly machines: readonly PartProcess[];
  readonly frontends: readonly string[];
  readonly allFrontends: readonly string[];
  readonly processes: readonly BenchProcess[];
  stop(): Promise<void>;
  kill(): Promise<void>;
}

export async function startServeCluster(
  data: string,
  count: number,
  gossipLog: string,
  service: string,
): Promise<ServeCluster> {
  const addresses = (await reservePorts(2 * count)).map((port) => `${HOST}:${port}`);
  const [clients, peers] = [addresses.slice(0, count), addresses.slice(count)];
  const machines = peers.map((address, index) => {
    const name = `rm-${index + 1}`;
    const words = [
      ...['serve', '--name', name, '--service', service, '--data', data, '--gossip-log', gossipLog],
      ...['--listen', address, '--client-listen', clients[index] ?? '', '--no-page'],
      ...(index === 0 ? ['--init'] : ['--join', peers.join()]),
    ];
    return new PartProcess({
      name,
      role: 'replica',
      address,
      words,
      log: join(data, 'log', `${name}.jsonl`),
    });
  });
  const forAll = async (action: 'end' | 'kill'): Promise<void> => {
    await Promise.all(machines.map((machine) => machine[action]()));
  };
  for (const machine of machines) machine.start();
  try {
    await Promise.all(machines.map((machine) => machine.ready(READY_MS)));
  } catch (error) {
    await forAll('kill');
    throw error;
  }
  return {
    machines,
    frontends: [`ws://${clients[0]}`],
    allFrontends: clients.map((address) => `ws://${address}`),
    processes: machines.map(({ name, role, pid, address }) => ({
      name,
      role,
      pid: pid ?? 0,
      address,
    })),
    stop: () => forAll('end'),
    kill: () => forAll('kill'),
  };
}
