/** The parts of a device that depend on the edition of its service. */

import type { Arguments } from '../engine/contract/contract.js';
import type { RowKey } from '../engine/merged/table.js';
import type { QueuedUpdate } from '../offline/api.js';
import type { Pending } from '../offline/log/state.js';
import type { KnownBody, RowGuard } from '../offline/sending/update-judge.js';
import type { Stamp } from '../timestamp/stamp.js';
import type { TabContext } from '../offline/context.js';
import type { Group } from './group.js';
import type { LocalUpdate } from './prediction/local-update.js';
import type { Prediction, Recording } from './prediction/prediction.js';
import type { Gap, OwnRun } from './row-gaps.js';

export interface DeviceEdition {
  /** For an update without fixed inputs. */
  inputsOf(update: LocalUpdate): UpdateInputs;
  /** Guards the updates without fixed inputs. A store of edition 3 may still hold some. */
  guardOf(tab: GuardedTab): TabGuard;
  /** Whether the cluster's answer may show in place of a run that has read dropped names. */
  canStandIn(answer: unknown, run: OwnRun, gaps: readonly Gap[]): boolean;
  /** Whether a renamed name is translated although the other version uses it again. */
  readonly translatesReused: boolean;
}

/** Chooses the time, the random numbers and the defaults with which one operation runs on a device. */
export interface UpdateInputs {
  /** Returns the arguments to store for a call. */
  complete(call: Omit<QueuedUpdate, 'id'>, context: TabContext): Arguments;
  /** `sent` is the update's stamp, once it has one. */
  predict(update: QueuedUpdate, user: string, sent?: Stamp): Recording;
}

/** What a tab's open scopes know of a row. */
export interface HeldRows {
  covers(table: string, key: RowKey): boolean;
  /** Whether the rows from the cluster have this row; undefined if they cannot show that. */
  isStored(table: string, key: RowKey): boolean | undefined;
}

/** The members of `LocalService` that a guard needs. */
export interface PageService {
  readonly heldTables: readonly string[];
  predict(update: QueuedUpdate, user: string, body?: KnownBody): Recording;
  objectionTo(update: QueuedUpdate, user: string): string | null | undefined;
  groupNamed(name: string): Group | null;
}

/** The members of `HeldScope` that a guard needs. */
export interface RenewableRows {
  beginReading(): void;
  renew(): () => boolean;
}

export interface GuardedTab extends HeldRows {
  readonly service: PageService;
  readonly context: TabContext;
  hold(group: Group): { readonly held: RenewableRows; readonly release: () => void };
}

export interface TabGuard extends RowGuard {
  /** Whether an update's prediction may change when an earlier update is done. */
  mayMove(pending: Pending): boolean;
  /** Returns a prediction with the keys that done updates have given its rows. */
  moved(pending: Pending, prediction: Prediction): Prediction;
  /** Follows the store's queue and connection. */
  advance(): void;
  close(): void;
}
