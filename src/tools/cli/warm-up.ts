/**
 * Decides when V8 may optimize eagerly. That costs seconds of CPU time, so it must slow neither the start, nor the first
 * requests, nor a process with few requests.
 */

import { channel, subscribe } from 'node:diagnostics_channel';
import { performance } from 'node:perf_hooks';

const PERIOD_MS = 1000;
const BUSY_PERIODS = 2;
const BUSY_SHARE = 0.03;

/** The executable and the command's bundle each have a copy of this file. */
const servers = channel('hearsay:server');

type IsReady = () => boolean;

export const reportServer = (isReady: IsReady): void => servers.publish(isReady);

/** Calls `then` after some busy periods in a row. A server's periods count once it is ready. */
export function afterWarmUp(isServer: boolean, then: () => void): void {
  if (isServer) subscribe(servers.name, (isReady) => countPeriods(isReady as IsReady, then));
  else countPeriods(() => true, then);
}

function countPeriods(isReady: IsReady, then: () => void, busyPeriods = 0): void {
  if (busyPeriods === BUSY_PERIODS) return then();
  const before = isReady() ? performance.eventLoopUtilization() : null;
  setTimeout(() => {
    const isBusy =
      before !== null && performance.eventLoopUtilization(before).utilization >= BUSY_SHARE;
    countPeriods(isReady, then, isBusy ? busyPeriods + 1 : 0);
  }, PERIOD_MS).unref();
}
