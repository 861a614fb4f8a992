/**
 * Destroys a site under load, with all its disks. After the operator's repair, the other sites must
 * have every update that was acknowledged with copies in two zones.
 */

import { HearsayError } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { Client, ClientOptions } from '../../../src/client/api.js';
import { between } from '../../faults/partitions.js';
import { drawMs } from '../../faults/scene.js';
import type { FrontendHost } from '../hosts/frontend-host.js';
import { converge } from '../checks/liveness.js';
import type { Plan } from '../plan.js';
import type { ServiceName } from '../workloads/workload.js';
import type { World } from '../world.js';

/** The survivors notice the loss and elect a primary within this time. */
const NOTICE_MS = 15_000;

/** The workload's boards have lower numbers. */
const BOARDS_FROM = 1_000_000;

/** Counters that no workload uses, by number. */
interface Counters {
  addOne(client: Client, counter: number): Promise<unknown>;
  read(client: Client, counter: number): Promise<unknown>;
}

const FRESH = { consistency: 'fresh' } as const;

const COUNTERS: Partial<Record<ServiceName, Counters>> = {
  kv: {
    addOne: (client, n) => client.update('add', { key: `zones/${n}`, amount: 1 }),
    read: async (client, n) => (await client.query('count', { key: `zones/${n}` }, FRESH)).value,
  },
  boards: {
    addOne(client, n) {
      const card = { table: 'cards', id: 'a' };
      const writes = [
        { ...card, method: 'ensure', values: {} },
        { ...card, method: 'add', values: { likes: 1 } },
      ];
      return client.update('edit', { board: BOARDS_FROM + n, tag: 'zones', writes });
    },
    async read(client, n) {
      const { value } = await client.query('rows', { board: BOARDS_FROM + n }, FRESH);
      return (value as { rows: Record<string, { likes: number }> }).rows['cards/a']?.likes ?? 0;
    },
  },
};

/** Returns the broken promises. A cluster within one zone, or a service without counters, is left alone. */
export async function loseSite(
  world: World,
  { service, minZones }: Pick<Plan, 'service' | 'minZones'>,
  random: Random,
): Promise<string[]> {
  const counters = COUNTERS[service];
  const names = world.replicas.map(({ name }) => name);
  const zone = world.zoneOf(random.pick(names));
  const lost = names.filter((name) => world.zoneOf(name) === zone);
  const survivors = names.filter((name) => !lost.includes(name));
  if (counters === undefined || survivors.length === 0) return [];

  let isDestroyed = false;
  let sent = 0;
  const acknowledged: number[] = [];
  const addOne = async (client: Client): Promise<void> => {
    const counter = sent++;
    await counters.addOne(client, counter);
    acknowledged.push(counter);
  };
  // Either the flag of the front ends or the option of the clients asks for two zones.
  const options: ClientOptions = minZones === 2 ? {} : { minZones: 2 };
  const writing = world.frontends.map((host) =>
    write(world, host, options, addOne, () => isDestroyed),
  );
  await world.pause(drawMs(random, 1000, 1500));
  // Otherwise gossip would rescue nearly all updates with too few copies.
  for (const [from, to] of between(lost, survivors))
    world.network.cut(from, to, { breakAfterMs: 1000 });
  await world.pause(drawMs(random, 0, random.pick([100, 2500])));
  world.note(`${zone} is destroyed, with ${lost.join(' ')}`);
  const frontends = world.frontends.filter(({ name }) => world.zoneOf(name) === zone);
  for (const host of frontends) host.crash();
  const hosts = lost.map((name) => world.replica(name));
  await Promise.all(hosts.map((host) => host.crash()));
  for (const host of hosts) world.forget(host);
  world.acceptLoss(hosts);
  isDestroyed = true;
  await Promise.all(writing);
  if (acknowledged.length === 0)
    return ['this run proves nothing: no update got copies in two zones'];
  world.features.add('minZones');

  for (const host of frontends) await host.start();
  await world.pause(NOTICE_MS);
  const { client } = world.newClient(world.officeFrontends, { user: 'operator' });
  await client.ready();
  await repair(client, survivors, lost);
  const { problem } = await converge(world, world.replicas, { isWhole: true });
  if (problem !== null) return [`after the loss of ${zone}: ${problem}`];
  for (const counter of acknowledged) {
    const value = await counters.read(client, counter);
    if (value === 1) continue;
    return [
      `counter ${counter} had copies in two zones, but counts ${JSON.stringify(value)} after the loss of ${zone}`,
    ];
  }
  return [];
}

/** Sends one update after another through a front end. */
async function write(
  world: World,
  { name }: FrontendHost,
  options: ClientOptions,
  update: (client: Client) => Promise<void>,
  isOver: () => boolean,
): Promise<void> {
  const host = world.newClient(
    [name],
    { user: 'writer', timeoutMs: 2000, ...options },
    `writer-at-${name}`,
  );
  await host.client.ready();
  while (!isOver()) {
    try {
      await update(host.client);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
    }
    await world.pause(50);
  }
  host.vanish();
}

async function repair(
  operator: Client,
  survivors: readonly string[],
  lost: readonly string[],
): Promise<void> {
  if (survivors.length <= lost.length)
    await operator.recover({ plan: 'site-lost', survivors, lost });
  else for (const name of lost) await operator.retire(name, { force: true });
}
