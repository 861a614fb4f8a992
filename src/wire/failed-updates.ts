/** How operators list, retry and discard causal updates whose `apply` failed (rule A19). */

import type { OperationDescription } from '../base/operation-description.js';
import type { MessageOf } from './messages.js';

export interface FailedUpdate {
  /** The update id, `session:n`. */
  readonly id: string;
  readonly operation: string;
  readonly args: Readonly<Record<string, unknown>>;
  readonly user: string;
  /** The update's write time, ms since 1970. */
  readonly timeMs: number;
  /** The error of the latest attempt. */
  readonly error: string;
}

export type GetFailedUpdates = MessageOf<'get-failed-updates'>;

export interface FailedUpdatesPage {
  /** Oldest first. */
  readonly updates: readonly FailedUpdate[];
  /** Null on the last page. */
  readonly next: string | null;
}

/** Forced, so that all replicas agree whether a retry or a discard of one update came first. */
const resolution = (name: string, about: string): OperationDescription => ({
  name,
  kind: 'update',
  about,
  arguments: [{ name: 'id', reads: 'string', type: 'an update id', required: true, about: '' }],
  anonymous: true,
  hasCheck: false,
  ordering: 'forced',
  hasLookup: false,
  administrator: true,
});

export const RETRY = resolution('!retry', 'runs a failed update again');
export const DISCARD = resolution('!discard', 'gives a failed update up');

/** The built-in updates that resolve a failed update, by name. Every service has them. */
export const RESOLUTIONS: ReadonlyMap<string, OperationDescription> = new Map([
  [RETRY.name, RETRY],
  [DISCARD.name, DISCARD],
]);

/** Begins the error of a done update that is listed only for its dropped writes (rule N4). */
export const DROPPED = 'DROPPED: the update is done,';
