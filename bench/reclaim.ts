/**
 * Measures how replicas return space after nine tenths of their data are deleted. Exits with 1 unless every data
 * directory shrinks below twice the live data, and no update waits a second.
 */

import { parseArgs } from 'node:util';
import { ProcessCluster } from '../lab/processes/cluster.js';
import { deleteNineTenths } from '../lab/processes/deletion.js';
import { assert } from '../src/base/assert.js';
import { markdownOf } from './table.js';

const { values: flags } = parseArgs({
  options: {
    gigabytes: { type: 'string', default: '1' },
    'value-bytes': { type: 'string', default: '10000' },
  },
});
const [bytes, valueBytes] = [Number(flags.gigabytes) * 1e9, Number(flags['value-bytes'])];
assert(bytes > 0 && valueBytes >= 10, '--gigabytes is positive, and --value-bytes is at least 10');

// With two replicas each update waits for both, so the clients see every pause.
const cluster = await ProcessCluster.start({
  replicas: 2,
  frontends: 1,
  replicaWords: ['--state', 'disk'],
});
try {
  const outcome = await deleteNineTenths(cluster, { bytes, valueBytes, patienceMs: 60_000 });
  const { liveBytes, fullBytes, finalBytes, shrinkingMs, longestMs } = outcome;
  const megabytes = (count: number): string => `${(count / 1e6).toFixed(1)} MB`;
  const table = markdownOf([
    ['Deleting nine tenths', `${flags.gigabytes} GB`],
    ['directory before', megabytes(fullBytes)],
    ['live values', megabytes(liveBytes)],
    ['directory after', megabytes(finalBytes)],
    ['time after the last delete', `${(shrinkingMs / 1000).toFixed(1)} s`],
    ['longest wait of an update', `${longestMs.toFixed(0)} ms`],
  ]);
  console.log(table.join('\n'));
  if (finalBytes >= 2 * liveBytes || longestMs >= 1000) process.exitCode = 1;
} finally {
  await cluster.close();
}
