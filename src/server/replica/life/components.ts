/** Components and settings of the life of a replica's process. */

import type { ByteSource } from '../../../base/byte-source.js';
import type { FatalError, HearsayError } from '../../../base/errors.js';
import type { MemberId } from '../../../base/ids.js';
import type { FormerState, StateDatabase } from '../../../platform/ports/database.js';
import type { ReplicaPlace } from '../../../platform/ports/replica-place.js';
import type { AddressSource } from '../../../platform/runtime/address-book.js';
import type { MemberAddress } from '../../../wire/messages.js';
import type { ReplicaComponents, ReplicaSettings } from '../components.js';
import type { Import } from '../../shared/initial-hash.js';

export interface LifeComponents
  extends Omit<ReplicaComponents, 'journal' | 'backlog' | 'database'> {
  readonly place: ReplicaPlace;
  /** The database for the state of this identity. */
  readonly openDatabase: (member: MemberId, place: ReplicaPlace) => Promise<StateDatabase>;
  /** The storage that this identity's state has to leave, if any. */
  readonly openFormerState?: (member: MemberId, place: ReplicaPlace) => Promise<FormerState | null>;
}

/** How a process finds or founds its cluster. */
export interface WantedCluster {
  /** The founders in `--members`, or empty. Without data, the process founds the cluster with them (rule C7). */
  readonly listed: readonly MemberAddress[];
  /** Without data: found a cluster, unless a seed answers for one. */
  readonly founds: boolean;
  /** The addresses of replicas to join, if any were given. */
  readonly seeds: AddressSource | null;
  /** Without data: take the place of a dead member of the same name. */
  readonly replaces: boolean;
  /** The cluster to found, or the only one to join; null: a new one, or any. */
  readonly clusterId: string | null;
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

export interface LifeInit extends ReplicaSettings {
  readonly cluster: WantedCluster;
  /** Loads the initial state. Called only if that state is needed. */
  readonly initial: () => Promise<BeginningState>;
  /** Called at a start without data. The replica then joins no cluster that began with another state. */
  readonly restored?: () => Promise<RestoredBackup | null>;
  /** Reads `--import`; null without that flag. The replica rejects data and clusters that began with another import. */
  readonly readImport: (() => Promise<Import>) | null;
  /** Runs when the port is open, so that health checks can report what the process waits for. */
  readonly onOpen?: (life: { readonly waitsFor: string | null }) => void;
  /** The process must end, with the error's status; the life is over. */
  readonly onHalt: (error: FatalError | HearsayError) => void;
  /** An operator removed this replica: the life is over, and all is well. */
  readonly onRemoved: () => void;
}
