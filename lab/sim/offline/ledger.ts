/**
 * Records what happens to each update of the offline clients: in its call, in the storage, on the wire and at the
 * replicas. Each update adds one mark with a key of its own (marks.ts).
 */

import { HearsayError } from '../../../src/base/errors.js';
import { isLackOfRoom } from '../../../src/compat/wording.js';
import type { Failure, Outcome } from '../../../src/offline/api.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { compareStamps, type Stamp } from '../../../src/timestamp/stamp.js';
import type { ClientUpdate, Message } from '../../../src/wire/messages.js';
import { type Execution, observeExecutions } from '../audit/executions.js';
import type { MarkedService } from '../clients/marks.js';
import type { Tap } from '../hosts/tapped-transport.js';

/** All keys of offline clients begin with this. */
export const KEY_PREFIX = 'offline/';

export interface MarkUpdate {
  readonly key: string;
  /** The device, or null for a prepared update. */
  readonly device: string | null;
  readonly isForced: boolean;
  /** The service may refuse the update, or its arguments are invalid. */
  readonly isRefusable: boolean;
  readonly dependsOn: MarkUpdate | null;
  /** The update's store has `order: 'dependencies'`. */
  readonly mayOvertake: boolean;
  readonly edits: string | undefined;
  /** The outside service of the update's lookup is down. */
  isBlocked: boolean;
  /** After `doubtful`, the update may be stored or executed all the same. */
  call: 'open' | 'resolved' | 'rejected' | 'doubtful';
  /** The update's position in its device's queue, from 1. It is 0 until the storage has the update. */
  position: number;
  /** The true wall time of each stored claim. */
  readonly claimsAtMs: number[];
  /** The first attempt on the wire with the update's present id and stamp. */
  sent: ClientUpdate | null;
  /** The attempts with that id and stamp that have had no definite error. */
  readonly doubts: Set<ClientUpdate>;
  /** The most copies that a front end has reported. */
  copies: number;
  /** A front end could not rule out an effect of an attempt that it answered with an error. */
  hasIndefiniteError: boolean;
  hasWaited: boolean;
  /** A replica has refused the forced update. A restore can undo that refusal before the device has stored it. */
  wasRefusedInOrder: boolean;
  /** The device's log has the update's success. */
  isDone: boolean;
  /** A logout has erased the done update from the device. */
  isErased: boolean;
  /** An attempt has met a full quota, or had an expired stamp. */
  metStall: boolean;
  /** Later updates have passed this update in a stalled queue. */
  wasPassed: boolean;
  /** A branch has lost the done update, and the store has queued it again. */
  wasResent: boolean;
  /** The stamps that the store has given up, because the cluster will never execute them. */
  readonly voidStamps: Stamp[];
  /** The stamp that `apply` got last. The greater stamp wins. */
  writeTime: string | null;
  isWithdrawn: boolean;
  /** Null again after a retry. */
  failure: Failure | null;
  /** Also the failures before a retry. */
  readonly failures: Failure[];
  isDismissed: boolean;
  /** The result of `store.outcome`, if a tab has waited for it. */
  outcome: Outcome['outcome'] | null;
}

/** A violation, unless one of these updates has an exemption or `isExcused` holds at the end. */
export interface Suspicion {
  readonly words: string;
  readonly mayBeLost: readonly MarkUpdate[];
  readonly isExcused?: () => boolean;
}

interface Excuses extends Partial<Omit<Suspicion, 'words'>> {
  /** The suspicion concerns the record that a branch has lost, so the copies of the second attempt do not count. */
  readonly isBeforeResend?: boolean;
}

type NewUpdate = Pick<MarkUpdate, 'device' | 'isForced' | 'isRefusable' | 'dependsOn'> &
  Partial<Pick<MarkUpdate, 'mayOvertake' | 'isBlocked' | 'edits'>>;

export class Ledger {
  readonly updates = new Map<string, MarkUpdate>();
  /** The updates that each state has executed, in the order of their first execution. */
  readonly executions = new Map<Database, Set<MarkUpdate>>();
  readonly suspicions = new Map<string, Suspicion>();
  /** How often each event has occurred, for the summary. */
  readonly counts: Record<string, number> = {};
  /** The states whose horizon has advanced. */
  readonly forgetting = new Set<Database | null>();
  /** The marks in the backup from which the cluster was restored. */
  backedUp: Readonly<Record<string, number>> | null = null;
  /** The updates from before the restore that the backup lacks. */
  readonly undone = new Set<MarkUpdate>();
  /** The undone updates that have vanished from a tab's screen. */
  readonly vanished = new Set<MarkUpdate>();
  readonly #byId = new Map<string, MarkUpdate>();

  add(init: NewUpdate): MarkUpdate {
    const update: MarkUpdate = {
      ...{ mayOvertake: false, isBlocked: false, edits: undefined, ...init },
      ...{ isErased: false, metStall: false, wasPassed: false, voidStamps: [], writeTime: null },
      ...{ doubts: new Set(), hasWaited: false, isDone: false, isWithdrawn: false, failures: [] },
      key: `${KEY_PREFIX}${this.updates.size + 1}`,
      ...{ call: 'open', position: 0, claimsAtMs: [], sent: null, copies: 0 },
      ...{ wasRefusedInOrder: false, wasResent: false },
      ...{ hasIndefiniteError: false, failure: null, isDismissed: false, outcome: null },
    };
    this.updates.set(update.key, update);
    return update;
  }

  find(args: Readonly<Record<string, unknown>>): MarkUpdate | undefined {
    return this.updates.get(args['key'] as string);
  }

  count(event: string): void {
    this.counts[event] = (this.counts[event] ?? 0) + 1;
  }

  suspect(words: string, { isBeforeResend, ...excuses }: Excuses = {}): void {
    // An update must last from the moment at which any attempt gets two copies.
    const mayBeLost = excuses.mayBeLost?.filter(({ copies }) => copies < 2 || isBeforeResend) ?? [];
    const known = this.suspicions.get(words);
    if (known === undefined || mayBeLost.length < known.mayBeLost.length)
      this.suspicions.set(words, { words, ...excuses, mayBeLost });
  }

  onRestored(backedUp: Readonly<Record<string, number>>): void {
    this.backedUp = backedUp;
    for (const [key, update] of this.updates) if (!(key in backedUp)) this.undone.add(update);
  }

  /** Returns the service with functions that report to this ledger. */
  observe(service: MarkedService): MarkedService {
    return observeExecutions(this.#withHooks(service), (execution) =>
      this.#noteExecuted(execution),
    );
  }

  #withHooks(service: MarkedService): MarkedService {
    return {
      ...service,
      ...(service.next && { next: this.#withHooks(service.next) }),
      lookUp: async (operation, args, ...rest) => {
        if (this.find(args as ClientUpdate['args'])?.isBlocked === true)
          throw new HearsayError('UNAVAILABLE', 'the outside service is down');
        return service.lookUp(operation, args, ...rest);
      },
      forget: (db, before) => {
        service.forget(db, before);
        this.forgetting.add(db);
      },
    };
  }

  /** Returns a tap for one connection of a client. */
  tap(): Required<Pick<Tap, 'onSend' | 'onReceive'>> {
    const asked = new Map<number, ClientUpdate>();
    const note = (message: Message): void => {
      if (message.kind === 'client-update') {
        const update = this.find(message.args);
        if (update === undefined) return;
        asked.set(message.requestId, message);
        this.#noteSent(update, message);
      } else if (message.kind === 'updated' || message.kind === 'failed') {
        const attempt = asked.get(message.requestId);
        if (attempt === undefined) return;
        const update = this.find(attempt.args) as MarkUpdate;
        if (message.kind === 'failed' && isLackOfRoom(message)) this.count('met a full quota');
        if (message.kind === 'failed' && (isLackOfRoom(message) || message.code === 'EXPIRED'))
          update.metStall = true;
        // A courier repeats a prepared update by itself, also after the only copy is lost.
        if (message.kind === 'updated' && update.device === null && update.copies === 1)
          update.wasResent = true;
        if (message.kind === 'updated') update.copies = Math.max(update.copies, message.copies);
        else if (message.definite) update.doubts.delete(attempt);
        else update.hasIndefiniteError = true;
      }
    };
    const noteAll = (messages: readonly Message[]): boolean => {
      for (const message of messages) note(message);
      return true;
    };
    return { onSend: noteAll, onReceive: noteAll };
  }

  #noteSent(update: MarkUpdate, message: ClientUpdate): void {
    const { key, dependsOn, doubts, sent } = update;
    const id = idOf(message);
    if ((this.#byId.get(id) ?? update) !== update) this.suspect(`${id} names two updates`);
    this.#byId.set(id, update);
    // A tab that has slept may still send such a stamp. A second effect would show in the marks.
    if (update.voidStamps.some((stamp) => compareStamps(stamp, message.stamp) === 0)) return;
    if (update.isWithdrawn) this.suspect(`the withdrawn ${key} was sent`);
    if (dependsOn?.isDone === false)
      this.suspect(`${key} was sent before ${dependsOn.key} was done, on which it depends`);
    if (sent === null) doubts.clear();
    else {
      this.count('sent again');
      if (idOf(sent) !== id) this.suspect(`${key} was sent with two ids`);
      else if (doubts.size > 0 && !haveOneBody(sent, message))
        this.suspect(`${id} was sent with two bodies`);
    }
    if (doubts.size === 0) update.sent = message;
    doubts.add(message);
  }

  #noteExecuted({ db, args, stamp, result }: Execution): void {
    const update = this.find(args);
    if (update === undefined) return;
    const isRefused = result?.kind === 'refused';
    update.wasRefusedInOrder ||= isRefused;
    if (isRefused) return;
    update.writeTime = stamp;
    this.executions.set(db, (this.executions.get(db) ?? new Set<MarkUpdate>()).add(update));
  }
}

export const idOf = ({ session, n }: ClientUpdate): string => `${session}:${n}`;

const contentOf = ({ operation, args, user }: ClientUpdate): string =>
  JSON.stringify([operation, args, user]);

const haveOneBody = (one: ClientUpdate, other: ClientUpdate): boolean =>
  contentOf(one) === contentOf(other) && compareStamps(one.stamp, other.stamp) === 0;
