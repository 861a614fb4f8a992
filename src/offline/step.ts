/** Applies one entry of a store's log to its state, without I/O. */

import { unreachable } from '../base/assert.js';
import { isContinued } from '../base/ids.js';
import { ZERO_STAMP } from '../timestamp/stamp.js';
import { cacheAnswer, dropAnswer, dropAnswers, includeDone, type Predict } from './answers.js';
import { onOlderTabWrote } from './logged-values.js';
import {
  claim,
  dismiss,
  eraseUpdates,
  failAll,
  forgetDone,
  queue,
  refuseLookup,
  report,
} from './outbox.js';
import { type Authorship, type Entry, noPast, type StoreState } from './state.js';

/** For `queue`, the update's id. For `claim` and `answer`, whether the entry took effect. */
export type Applied = string | boolean;

export function stepStore(
  state: StoreState,
  entry: Entry & Authorship,
  position: number,
  predict: Predict,
): Applied {
  if (entry.isFromOlderTab === true) onOlderTabWrote(state);
  switch (entry.kind) {
    case 'queue':
      return queue(state, entry);
    case 'claim':
      return claim(state, entry);
    case 'answer':
      return cacheAnswer(state, entry, position, predict);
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
      if (entry.updates) eraseUpdates(state);
      // Pending updates must still follow the earlier ones.
      if (state.pending.length === 0) state.past = noPast();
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
  if (isContinued(earlier, clusterId)) return;
  state.stamp = ZERO_STAMP;
  failAll(state, `the update was queued for cluster ${earlier}, which ${clusterId} has replaced`);
}
