/** Notices that a lost update has ended differently when it was sent again. Its dependants may have used the first result (rule A29). */

import { digestOf } from '../../base/digest.js';
import { withoutProof } from '../../wire/lookup-proof.js';
import {
  type Done,
  type Pending,
  pendingAfter,
  type ResultNotes,
  type StoreState,
} from './state.js';

/** Covers the update's result, and the values of its lookup. */
export const resultDigestOf = ({ resultDigest, result, completed }: Done): string =>
  resultDigest ?? digestOf(JSON.stringify([result, completed && withoutProof(completed)]));

export const resultNotesOf = ({ firstResult, usesLostResult }: ResultNotes): ResultNotes => ({
  firstResult,
  usesLostResult,
});

/** A dependant that rests on a row of the update has a more exact test (rule N12). */
export function compareResults(state: StoreState, { firstResult, n }: Pending, done: Done): void {
  if (firstResult === undefined || firstResult === resultDigestOf(done)) return;
  const { id } = done.update;
  for (const open of [...pendingAfter(state, n), ...state.repeats.values()]) {
    if (open.dependsOn !== id) continue;
    if (!open.newKeys?.some(({ creator, mark }) => creator === id && mark !== undefined))
      open.usesLostResult = true;
  }
}
