/** Applies one entry of a store's log to its state, without I/O. */

import { unreachable } from '../../base/assert.js';
import { isContinued } from '../../base/ids.js';
import { ZERO_STAMP } from '../../timestamp/stamp.js';
import {
  cacheAnswer,
  dropAnswer,
  dropAnswers,
  exclude,
  includeDone,
  type Predict,
} from './answers.js';
import { forgetDone, listLost, requeueLost } from './done.js';
import { dismiss, failAll, withdraw } from './failures.js';
import { noteFormat } from './format.js';
import { onOlderTabWrote } from './logged-values.js';
import { claim, eraseUpdates, queue, refuseLookup, report, setAside } from './outbox.js';
import { retry } from './retry.js';
import { type Authorship, type Entry, noPast, numberIn, type StoreState } from './state.js';

/** For `queue` and `retry`, the update's id. For `claim`, `withdraw`, `resend` and `answer`, whether the entry took effect. */
export type Applied = string | boolean;

export function stepStore(
  state: StoreState,
  entry: Entry & Authorship,
  position: number,
  predict: Predict,
): Applied {
  if (entry.isFromOlderTab === true) onOlderTabWrote(state);
  noteFormat(state, entry);
  switch (entry.kind) {
    case 'queue':
      return queue(state, entry);
    case 'claim':
      return claim(state, entry);
    case 'answer':
      return cacheAnswer(state, entry, position, predict);
    case 'withdraw':
      return withdraw(state, entry.id);
    case 'retry': {
      const id = retry(state, entry);
      if (id === entry.id) exclude(state, numberIn(id));
      return id;
    }
    case 'wait':
      setAside(state, entry);
      break;
    case 'lost':
      listLost(state, entry);
      break;
    case 'resend':
      // Only the first of several tabs' entries counts. The cached answers include the lost updates.
      if (entry.era !== state.era) return false;
      state.era++;
      dropAnswers(state);
      requeueLost(state, entry);
      break;
    case 'open':
      state.session = entry.session;
      break;
    case 'cluster':
      changeCluster(state, entry.clusterId);
      break;
    case 'report':
      report(state, entry, (done) => includeDone(state, done, predict));
      break;
    case 'lookup-refused':
      refuseLookup(state, entry);
      break;
    case 'dismiss':
      dismiss(state, entry.id);
      break;
    case 'query-refused':
      dropAnswer(state, entry.key);
      break;
    case 'erase':
      state.erasures++;
      state.era++;
      dropAnswers(state);
      forgetDone(state);
      state.lost = [];
      state.changes++;
      if (entry.updates) eraseUpdates(state);
      break;
    default:
      unreachable(entry);
  }
  return true;
}

/** A cluster that was restored from a backup knows the executed ids, so the queue continues there. */
function changeCluster(state: StoreState, clusterId: string): void {
  const earlier = state.clusterId;
  state.clusterId = clusterId;
  if (earlier === null || earlier === clusterId) return;
  state.era++;
  state.past = noPast();
  dropAnswers(state);
  if (!isContinued(earlier, clusterId)) replaceCluster(state, earlier, clusterId);
  state.isRestored = state.done.length + state.doneRuns.length > 0;
}

function replaceCluster(state: StoreState, earlier: string, clusterId: string): void {
  forgetDone(state);
  state.doneRuns = [];
  state.stamp = ZERO_STAMP;
  failAll(state, `the update was queued for cluster ${earlier}, which ${clusterId} has replaced`);
}
