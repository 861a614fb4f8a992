/** The phases of a replica's process, and the transitions between them. lifecycle.ts does the work of each phase. */

import type { Name } from '../../../base/ids.js';
import type { OpenStorage } from '../../../platform/ports/replica-storage.js';
import type { ReplicaDriver } from '../driver.js';
import type { ClusterProbe } from './cluster-probe.js';
import type { RestoredBackup } from './components.js';
import type { Joining } from './joined-identity.js';
import type { Ending, RunningIdentity } from './running-identity.js';
import type { Replacement } from './replacement.js';

/** The member that a rebuilt identity has its snapshot from (rule C6). A learner that starts over needs it again. */
type Donor = { readonly donor?: Name | null | undefined };

export type Phase =
  /** Compares the data, or their absence, with the flags. */
  | { readonly kind: 'opening'; readonly openStorage: OpenStorage | null }
  /** Has no data, and looks for an existing cluster before it founds one. */
  | {
      readonly kind: 'probing';
      readonly probe: ClusterProbe;
      readonly restored: RestoredBackup | null;
    }
  /** Stores the initial state under the cluster's first identity. */
  | { readonly kind: 'founding'; readonly restored: RestoredBackup | null }
  /** Downloads a member's snapshot, and stores it under a new identity. */
  | { readonly kind: 'joining'; readonly joining: Joining }
  /** Replays the journal, and starts the driver. */
  | ({ readonly kind: 'loading'; readonly openStorage: OpenStorage } & Donor)
  /** The driver runs, as a learner, a member or a branch. */
  | ({ readonly kind: 'serving'; readonly identity: RunningIdentity } & Donor)
  /** A successor catches up. The old identity stands in, unless its state is unreadable. */
  | {
      readonly kind: 'replacing';
      readonly replacement: Replacement;
      readonly standIn: RunningIdentity | null;
    }
  /** The driver has ended, or has met an older cluster. The process saves what the identity leaves, and decides whether to rejoin. */
  | ({ readonly kind: 'ending'; readonly identity: RunningIdentity; readonly why: Ending } & Donor)
  /** `last` is the phase that the stop has interrupted. Its driver may still answer open requests. */
  | { readonly kind: 'stopped'; readonly last: Phase | null };

export type PhaseOf<Kind> = Extract<Phase, { kind: Kind }>;

/** Besides these transitions, a signal or a fatal error leads from any phase to `stopped`, and so does a retirement from `ending`. */
export const TRANSITIONS: Readonly<Record<Phase['kind'], readonly Phase['kind'][]>> = {
  opening: ['probing', 'joining', 'loading'],
  probing: ['founding', 'joining'],
  founding: ['loading'],
  joining: ['loading'],
  loading: ['serving', 'loading', 'replacing'],
  serving: ['replacing', 'ending'],
  replacing: ['loading', 'ending'],
  ending: ['joining', 'loading', 'replacing'],
  stopped: [],
};

export const STOPPED: Phase = { kind: 'stopped', last: null };

/** Returns the driver that serves clients in a phase, or null. */
export function driverOf(phase: Phase | null): ReplicaDriver | null {
  if (phase?.kind === 'stopped') return driverOf(phase.last);
  if (phase?.kind === 'serving') return phase.identity.driver;
  if (phase?.kind !== 'replacing' || phase.replacement.hasSwitched) return null;
  return phase.standIn?.driver ?? null;
}

/** Describes what a phase without a driver waits for, or returns null if it only works on the disk. */
export function obstacleIn(phase: Phase): string | null {
  if (phase.kind === 'probing') return phase.probe.waitsFor;
  if (phase.kind === 'joining') return phase.joining.waitsFor;
  return phase.kind === 'replacing' ? phase.replacement.waitsFor : null;
}

/** Ends all that runs in a phase. */
export async function stopPhase(phase: Phase, how: 'drain' | 'close' | 'kill'): Promise<void> {
  if (phase.kind === 'joining') phase.joining.stop();
  if (phase.kind === 'ending' && how === 'kill') await phase.identity.driver.kill();
  const successor =
    phase.kind === 'replacing' && phase.replacement.stop(how === 'kill' ? how : 'close');
  await Promise.all([driverOf(phase)?.[how](), successor]);
}
