/** Limits the operators' requests at the front end of a branch to that branch (rule M1). */

import { isAtBranch, isOwnBranch } from '../../frontend/branch.js';
import type { FrontendState } from '../../frontend/state.js';
import { isOperatorsUpdate } from '../../engine/execution/index.js';
import type { ClientToFrontend } from '../../wire/messages.js';

/** Takes an operator's request, or a client's update or query. */
export function mayOperate(state: FrontendState, request: ClientToFrontend): boolean {
  if (!isAtBranch(state)) return true;
  if ('operation' in request) return !isOperatorsUpdate(request.operation);
  switch (request.kind) {
    // Only the launcher of a cluster on one machine answers this request.
    case 'control':
      return true;
    case 'set-status':
    case 'get-backup':
    case 'get-failed-updates':
    case 'inspect':
    case 'get-faults':
    case 'stop-query':
    case 'unsettled':
      return isOwnBranch(state, request);
    default:
      return false;
  }
}
