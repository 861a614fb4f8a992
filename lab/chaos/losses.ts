/** Finds the updates that a deleted or rolled-back disk may have taken from a cluster of real processes. */

import { markLosses } from '../check/exemptions.js';
import type { History } from '../check/history.js';
import type { Entrance } from '../processes/cluster.js';
import type { HistoryRecorder } from '../sim/recorder.js';
import { Observer } from './observer.js';

export class DiskLosses {
  readonly #losses: {
    name: string;
    atMs: number;
    isHeld: (origin: string, count: number) => boolean;
  }[] = [];

  /** Call when the replica is dead and about to lose its disk. Asks its peers which records they hold. */
  async note(name: string, entrance: Entrance): Promise<void> {
    const atMs = performance.now();
    const observer = new Observer(entrance);
    const peers = (await observer.members({ hash: false }))?.filter((each) => each.name !== name);
    await observer.close();
    const isHeld = (origin: string, count: number): boolean =>
      peers?.some(({ replicaTS }) => (replicaTS?.[origin] ?? 0) >= count) === true;
    this.#losses.push({ name, atMs, isHeld });
  }

  mark(history: History, { atRisk }: HistoryRecorder): History {
    return markLosses(history, ({ called, calledMs }) => {
      const timestamp = atRisk.get(called);
      if (timestamp === undefined) return undefined;
      const isLost = this.#losses.some(({ name, atMs, isHeld }) => {
        const isOnlyThere = ([origin, count]: [string, number]): boolean =>
          origin.startsWith(`${name}.`) && !isHeld(origin, count);
        // Any replica may have held an unanswered update alone.
        return (
          calledMs < atMs && (timestamp === null || Object.entries(timestamp).some(isOnlyThere))
        );
      });
      return isLost ? 'lost disk' : undefined;
    });
  }
}
