/**
 * Records what happens to each update of the offline clients: in its call, in the storage, on the wire and at the
 * replicas. Each update adds one mark with a key of its own (marks.ts).
 */

import type { Failure, Outcome } from '../../../src/offline/api.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { compareStamps } from '../../../src/timestamp/stamp.js';
import type { ClientUpdate, Message } from '../../../src/wire/messages.js';
import type { MarkedService } from '../marks.js';
import type { Tap } from '../tapped-transport.js';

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
  /** After `doubtful`, the update may be stored or executed all the same. */
  call: 'open' | 'resolved' | 'rejected' | 'doubtful';
  /** The update's position in its device's queue, from 1. It is 0 until the storage has the update. */
  position: number;
  /** The true wall time of each stored claim. */
  readonly claimsAtMs: number[];
  /** The first attempt on the wire. */
  sent: ClientUpdate | null;
  /** The most copies that a front end has reported. */
  copies: number;
  /** A front end could not rule out an effect of an attempt that it answered with an error. */
  hasIndefiniteError: boolean;
  failure: Failure | null;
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

type NewUpdate = Pick<MarkUpdate, 'device' | 'isForced' | 'isRefusable' | 'dependsOn'>;

export class Ledger {
  readonly updates = new Map<string, MarkUpdate>();
  /** The updates that each state has executed, in the order of their first execution. */
  readonly executions = new Map<Database, Set<MarkUpdate>>();
  readonly suspicions = new Map<string, Suspicion>();
  /** How often each event has occurred, for the summary. */
  readonly counts: Record<string, number> = {};
  /** The states whose horizon has advanced. */
  readonly forgetting = new Set<Database | null>();
  readonly #byId = new Map<string, ClientUpdate>();

  add(init: NewUpdate): MarkUpdate {
    const update: MarkUpdate = {
      ...init,
      key: `${KEY_PREFIX}${this.updates.size + 1}`,
      ...{ call: 'open', position: 0, claimsAtMs: [], sent: null, copies: 0 },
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

  suspect(words: string, excuses: Partial<Omit<Suspicion, 'words'>> = {}): void {
    if (!this.suspicions.has(words))
      this.suspicions.set(words, { words, mayBeLost: [], ...excuses });
  }

  /** Returns the service with functions that report to this ledger. */
  observe(service: MarkedService): MarkedService {
    return {
      ...service,
      ...(service.next && { next: this.observe(service.next) }),
      apply: (db, operation, args, context) => {
        service.apply(db, operation, args, context);
        this.#noteExecuted(db, this.find(args));
      },
      applyForced: (db, operation, args, context) => {
        const decision = service.applyForced(db, operation, args, context);
        if (decision.kind === 'value') this.#noteExecuted(db, this.find(args));
        return decision;
      },
      forget: (db, before) => {
        service.forget(db, before);
        this.forgetting.add(db);
      },
    };
  }

  /** Returns a tap for one connection of a client. */
  tap(): Required<Omit<Tap, 'change'>> {
    const asked = new Map<number, MarkUpdate>();
    const note = (message: Message): void => {
      if (message.kind === 'client-update') {
        const update = this.find(message.args);
        if (update === undefined) return;
        asked.set(message.requestId, update);
        this.#noteSent(update, message);
      } else if (message.kind === 'updated' || message.kind === 'failed') {
        const update = asked.get(message.requestId);
        if (update === undefined) return;
        if (message.kind === 'updated') update.copies = Math.max(update.copies, message.copies);
        else update.hasIndefiniteError ||= !message.definite;
      }
    };
    const noteAll = (messages: readonly Message[]): boolean => {
      for (const message of messages) note(message);
      return true;
    };
    return { onSend: noteAll, onReceive: noteAll };
  }

  #noteSent(update: MarkUpdate, message: ClientUpdate): void {
    const id = idOf(message);
    const first = this.#byId.get(id) ?? message;
    this.#byId.set(id, first);
    if (update.sent !== null) this.count('sent again');
    update.sent ??= message;
    if (!haveOneBody(first, message)) this.suspect(`${id} was sent with two bodies`);
    if (idOf(update.sent) !== id) this.suspect(`${update.key} was sent with two ids`);
  }

  #noteExecuted(db: Database, update: MarkUpdate | undefined): void {
    if (update === undefined) return;
    this.executions.set(db, (this.executions.get(db) ?? new Set<MarkUpdate>()).add(update));
  }
}

export const idOf = ({ session, n }: ClientUpdate): string => `${session}:${n}`;

const contentOf = ({ operation, args, user }: ClientUpdate): string =>
  JSON.stringify([operation, args, user]);

const haveOneBody = (one: ClientUpdate, other: ClientUpdate): boolean =>
  contentOf(one) === contentOf(other) && compareStamps(one.stamp, other.stamp) === 0;
