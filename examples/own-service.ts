/**
 * Tests the guest list of guests.ts. `checkConvergence` searches for updates on which replicas disagree, and
 * `simulate` runs whole clusters under faults.
 *
 *     node dist/examples/own-service.js
 */

import { connect, startCluster } from 'hearsay';
import { checkConvergence, simulate, type Workload } from 'hearsay/testing';
import { guests } from './guests.js';
import { guests as nextGuests } from './next-version.js';

const workload: Workload<typeof guests> = {
  makeUpdate: (random) => ({
    operation: random.pick(['invite', 'strike']),
    args: { guest: random.pick(['Ann', 'Bob']) },
  }),
  promises: { 'nobody comes twice': (ask) => new Set(ask('list')).size === ask('list').length },
};

// On failure, both reject with a readable counterexample.
const tried = await checkConvergence(guests, { ...workload, histories: 5 });
const played = await simulate(guests, workload, { seeds: 1 });
console.log(`${played.updates} updates under ${played.faults} faults: every promise held`);
console.log(`${tried.updates} updates in ${tried.reorderings} other orders: always the same state`);

// Test the migration: the same updates must give the same state before it and after it.
const migrated = await checkConvergence(nextGuests, {
  ...workload,
  earlier: guests,
  histories: 5,
});
console.log(`${migrated.updates} updates by both versions: always the same state`);

const cluster = await startCluster({ replicas: 3, service: guests });
const client = await connect(cluster.frontends);
await client.update('invite', { guest: 'Ann' });
await client.update('invite', { guest: 'Bob' });
await client.update('strike', { guest: 'Bob' });
console.log((await client.query('list')).value);
await client.close();
await cluster.close();
