/** Clients and front ends of a test's own making, in a cluster of real processes. They end with it. */

import type { ProcessCluster } from '../../../lab/processes/cluster.js';
import type { SessionId } from '../../../src/base/ids.js';
import type { ClientOptions } from '../../../src/client/api.js';
import { RealScheduler, SystemRandom } from '../../../src/platform/runtime/system.js';
import { kv } from '../../../src/services/kv/kv.js';
import { WebSocketTransport } from '../../../src/platform/transport/ws-transport.js';
import { RawFrontend } from '../../world/raw-frontend.js';
import { TravellingClient } from '../../world/travelling-client.js';

let sessions = 0;

/** A client that moves between all front ends when it is told to. */
export async function travellingClient(
  cluster: ProcessCluster,
  options: ClientOptions = {},
): Promise<TravellingClient> {
  const components = {
    scheduler: new RealScheduler(),
    random: new SystemRandom(),
    transport: new WebSocketTransport(),
  };
  const session = `traveller-${process.pid}-${++sessions}` as SessionId;
  const traveller = new TravellingClient(components, cluster.urls, session, options);
  cluster.closesFirst(traveller.client);
  await traveller.ready();
  return traveller;
}

/** A front end that is connected to one replica. */
export async function rawFrontend(cluster: ProcessCluster, replica: string): Promise<RawFrontend> {
  const frontend = await RawFrontend.connect({
    transport: new WebSocketTransport(),
    address: cluster.addressOf(replica),
    service: kv,
    wallMs: Date.now(),
  });
  cluster.closesFirst({ close: async () => frontend.vanish() });
  return frontend;
}
