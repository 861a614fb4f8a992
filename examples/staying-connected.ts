/**
 * Shows how a client reconnects when its front end fails, and how a program can report that.
 *
 *     node dist/examples/staying-connected.js
 */

import { connect, kv, startCluster } from 'hearsay';

await using cluster = await startCluster({ replicas: 3, frontends: 2, service: kv });
await using client = await connect<typeof kv>(cluster.frontends, {
  signal: AbortSignal.timeout(5000),
  reconnect: { longestPauseMs: 500, giveUpMs: 60_000 },
});

client.on('disconnected', () => console.log('lost the front end: requests wait'));
client.on('moved', () => console.log('went on at another one'));
client.on('closed', ({ why }) => console.log(why));

const tooLate = AbortSignal.timeout(8000);
await client.update('add', { key: 'visits', amount: 1 }, { signal: tooLate });
await cluster.kill('fe-1');
await client.update('add', { key: 'visits', amount: 1 }, { signal: tooLate });
console.log((await client.query('count', { key: 'visits' })).value);
