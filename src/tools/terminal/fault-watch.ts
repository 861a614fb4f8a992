/** Polls the launcher for injected faults, which the page can change too. During a fault it also polls the status. */

import { HearsayError } from '../../base/errors.js';
import type { PageClient } from '../../client/api.js';
import type { Action } from './actions.js';

const LOOK_MS = 1000;

/** Returns a function that stops watching. */
export function watchFaults(
  client: Pick<PageClient, 'control' | 'status'>,
  dispatch: (action: Action) => void,
): () => void {
  let isStopped = false;
  let timer: NodeJS.Timeout | undefined;
  let hasStatus = false;
  async function look(): Promise<void> {
    try {
      const disturbed = await client.control('rm-1', 'look');
      dispatch({ kind: 'faults-seen', disturbed });
      if (!hasStatus || disturbed.cutOff.length + Object.keys(disturbed.held).length > 0)
        dispatch({ kind: 'members-seen', status: await client.status() });
      hasStatus = true;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      // No launcher runs this cluster, or the user is no administrator.
      if (error.code === 'INVALID' || error.code === 'UNAUTHORIZED') return;
    }
    if (!isStopped) timer = setTimeout(() => void look(), LOOK_MS);
  }
  void look();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}
