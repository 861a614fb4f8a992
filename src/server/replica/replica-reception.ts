/** Takes the messages that come to a replica after the hello, or from its launcher, checks them, and hands them on. */

import { HearsayError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import type { FollowDisturbance } from '../../ports/disturbance.js';
import type { EventSink } from '../../ports/event-sink.js';
import type { Scheduler } from '../../ports/scheduler.js';
import type { ReplicaEvent } from '../../replica/events.js';
import type { ReplicaState } from '../../replica/state.js';
import { RESOLUTIONS, RESOLUTIONS_CLUSTER_VERSION } from '../../wire/failed-updates.js';
import type { Forward } from '../../wire/forced-messages.js';
import type { GetBackup, GetSnapshot } from '../../wire/membership-messages.js';
import type { Hello, Message, SetStatus, Update } from '../../wire/messages.js';
import type { LinkId, Links } from '../../runtime/links.js';
import type { ReplicaMeter } from '../metrics/replica-meter.js';
import { Quota } from './state/quota.js';
import type { Rebuilder } from './life/rebuild.js';
import { isForCore, refusalOfMessage, updateEvent } from './replica-messages.js';
import { declined, type ServiceState } from './state/service-state.js';
import type { SnapshotDonor } from './disk/snapshot-donor.js';
import type { StateComparison } from './state/state-comparison.js';
import { StateHasher } from './state/state-hasher.js';
import type { StatusKeeper } from './status-keeper.js';
import type { Watchers } from '../shared/watchers.js';

export interface ReplicaReceptionInit {
  readonly name: Name;
  readonly scheduler: Scheduler;
  readonly followDisturbance?: FollowDisturbance;
  readonly service: ServiceState;
  readonly sink: EventSink;
  readonly links: Links;
  readonly watchers: Watchers;
  readonly status: StatusKeeper;
  readonly donor: SnapshotDonor;
  readonly comparison: StateComparison;
  readonly rebuilder: Rebuilder;
  /** To look at: what it is before a message comes. */
  readonly state: ReplicaState;
  readonly meter: ReplicaMeter | undefined;
  /** Only a member gives its state to new replicas. */
  readonly isMember: () => boolean;
  /** The report of this replica for `hearsay status`. */
  readonly report: (withHash: boolean) => Record<string, unknown>;
  readonly handle: (event: ReplicaEvent) => void;
}

export class ReplicaReception {
  readonly #init: ReplicaReceptionInit;
  readonly #quota: Quota;
  readonly #hasher: StateHasher;

  constructor(init: ReplicaReceptionInit) {
    this.#init = init;
    this.#quota = new Quota({ ...init, bytes: init.state.tuning.quotaBytes });
    const { scheduler, service, handle, followDisturbance } = init;
    this.#hasher = new StateHasher(scheduler, service, () => init.comparison.position);
    followDisturbance?.(({ gossip, delayMs }) => {
      handle({ kind: 'disturbance', gossip, delayMs, nowMs: scheduler.monotonicMs() });
    });
  }

  onMessage(link: LinkId, message: Message, from: Hello['role']): void {
    const { service, links, watchers, scheduler, report, handle, meter, state } = this.#init;
    const refusal = refusalOfMessage(message, from, service);
    if (refusal !== null) return links.reject(link, refusal);
    switch (message.kind) {
      case 'update':
      case 'forward':
        return this.#onUpdate(link, message);
      case 'status-request': {
        const { requestId, hash } = message;
        const answer = (): void =>
          links.send(link, { kind: 'status-report', requestId, report: report(hash) });
        return hash ? this.#hasher.ask(answer) : answer();
      }
      case 'state-check':
        return this.#init.comparison.onCheck(link, message);
      case 'rebuild':
        return void this.#init.rebuilder.onRequest(link, message);
      case 'get-failed-updates': {
        const { requestId, after } = message;
        return links.send(link, {
          kind: 'status-report',
          requestId,
          report: service.failed.page(after),
        });
      }
      case 'set-status':
        return this.#setStatus(link, message);
      case 'watch':
        return message.on ? watchers.start(link) : watchers.stop(link);
      case 'get-snapshot':
      case 'get-backup':
        return this.#onGetSnapshot(link, message);
      default:
        // Others were refused above.
        if (isForCore(message)) {
          const nowMs = scheduler.monotonicMs();
          meter?.takes(link, message, state, nowMs);
          handle({ kind: 'message', link, message, nowMs });
        }
    }
  }

  #onUpdate(link: LinkId, request: Update | Forward): void {
    const { service, links, scheduler, handle } = this.#init;
    const wallMs = scheduler.wallMs();
    try {
      if (request.kind === 'update' && RESOLUTIONS.has(request.operation))
        this.#expectResolutions();
      const event = updateEvent(service, { link, request, wallMs, nowMs: scheduler.monotonicMs() });
      const overQuota = this.#quota.refusalOf(event.body);
      handle(overQuota === undefined ? event : { ...event, overQuota });
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      // The front end checked the same: only another version of the service gets here by forwarding.
      if (request.kind === 'forward') links.reject(link, error);
      else links.send(link, declined(request.requestId, error));
    }
  }

  /** An older member would reject the entry, and with it the rest of the forced log. */
  #expectResolutions(): void {
    const { isFixed, configuration } = this.#init.state.membership;
    if (isFixed || configuration.version >= RESOLUTIONS_CLUSTER_VERSION) return;
    throw new HearsayError(
      'VERSION',
      'upgrade every replica before you retry or discard a failed update',
    );
  }

  #setStatus(link: LinkId, { requestId, value }: SetStatus): void {
    const { status, links, report } = this.#init;
    status.set(value);
    links.send(link, { kind: 'status-report', requestId, report: report(false) });
  }

  #onGetSnapshot(link: LinkId, message: GetSnapshot | GetBackup): void {
    const { name, links, donor, isMember, service } = this.#init;
    const why = isMember() ? service.whyNotGiven : 'is no member yet itself';
    if (why === null) return donor.onRequest(link, message);
    const error = new HearsayError('UNAVAILABLE', `${name} ${why}`);
    if (message.kind === 'get-snapshot') links.reject(link, error);
    else links.send(link, declined(message.requestId, error));
  }
}
