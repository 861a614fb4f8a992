/** Components and settings of a replica's lifecycle. */

import type { ByteSource } from '../../../base/byte-source.js';
import type { FatalError, HearsayError } from '../../../base/errors.js';
import type { MemberId } from '../../../base/ids.js';
import type { FormerState, StateDatabase } from '../../../platform/ports/database.js';
import type { ReplicaStorage } from '../../../platform/ports/replica-storage.js';
import type { ReplicaComponents, ReplicaSettings } from '../components.js';
import type { Import } from '../../shared/initial-hash.js';
import type { WantedCluster } from './wanted-cluster.js';

export interface LifecycleComponents
  extends Omit<ReplicaComponents, 'journal' | 'backlog' | 'database'> {
  readonly storage: ReplicaStorage;
  /** The database for the state of this identity. */
  readonly openDatabase: (member: MemberId, storage: ReplicaStorage) => Promise<StateDatabase>;
  /** The storage that this identity's state has to leave, if any. */
  readonly openFormerState?: (
    member: MemberId,
    storage: ReplicaStorage,
  ) => Promise<FormerState | null>;
}

/** A cluster's initial state. A restored backup also records which updates were executed. */
export interface BeginningState {
  readonly stateHash: string;
  /** The digest of the imported files, or null without an import. @default the founder records no digest */
  readonly filesHash?: string | null;
  readonly database: ByteSource;
  /** Rejects if `database` is damaged. */
  readonly verify?: () => Promise<void>;
  readonly restored?: {
    readonly clusterId: string;
    readonly past: Uint8Array;
    readonly refills?: readonly string[];
  };
}

/** A backup that `hearsay restore` has stored in `--data`. */
export interface RestoredBackup {
  readonly stateHash: string;
  readonly takenAt: string;
  readonly file: string;
}

export interface LifecycleInit extends ReplicaSettings {
  readonly cluster: WantedCluster;
  /** Loads the initial state. Called only if that state is needed. */
  readonly initial: () => Promise<BeginningState>;
  /** Called at a start without data. The replica then joins no cluster that began with another state. */
  readonly restored?: () => Promise<RestoredBackup | null>;
  /** Reads `--import`; null without that flag. The replica rejects data and clusters that began with another import. */
  readonly readImport: (() => Promise<Import>) | null;
  /** Runs when the port is open, so that health checks can report what the process waits for. */
  readonly onOpen?: (lifecycle: { readonly waitsFor: string | null }) => void;
  /** The lifecycle has stopped, and the process must exit with the error's status. */
  readonly onHalt: (error: FatalError | HearsayError) => void;
  /** An operator has removed this replica, and the lifecycle has stopped. */
  readonly onRemoved: () => void;
}
