/** Checks the right to a stored group whose scopes this page lacks. Another build may still read those rows (rule A44). */

import { ROWS, type RowsAnswer } from '../base/rows/rows-query.js';
import { keyOf } from '../offline/log/answers.js';
import { partNamesIn, scopeNameOf } from './group.js';
import type { Device } from './held-scope.js';
import { forgetParts } from './refusals.js';
import type { Visit } from './visits.js';

/** Deletes the group if the cluster refuses it or cannot serve it. The visit fetches no rows, and caches no answer. */
export function visitUnknownGroup(device: Device, name: string): Visit {
  const { watches, storage } = device;
  const parts = partNamesIn(name);
  const key = keyOf(ROWS.name, { checked: name }, undefined);
  const args = { scopes: parts.map(scopeNameOf), layouts: {}, takesWholeKeys: true };
  const query = { key, operation: ROWS.name, args, version: undefined, isKept: undefined };
  let isServed = false;
  const unsubscribe = watches.subscribe(query, async ({ value, requestId }) => {
    const answer = value as RowsAnswer;
    isServed = answer.kind === 'group' || answer.kind === 'preparing';
    const refused = answer.kind === 'refused' ? answer.refused : [];
    if (refused.length > 0)
      await forgetParts(
        device,
        parts.filter((_, at) => refused.includes(at)),
      );
    return { kind: 'failed', requestId, code: 'INVALID', message: 'checked', definite: true };
  });
  return {
    held: {
      isRead: false,
      get isSettled() {
        return watches.get(key)?.hasEnded === true;
      },
    },
    release() {
      if (watches.get(key)?.hasEnded === true && !isServed) void storage.drop([name]);
      unsubscribe();
    },
  };
}
