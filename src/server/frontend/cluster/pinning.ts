/**
 * Keeps the front ends of a returning site at its retired replica, until the next identity can serve (rule D12). Only
 * that replica holds the site's updates. Sessions that had used the other sites would block if the link failed again.
 */

import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import type { ConfigurationTold, ReplicaHello } from '../../../wire/messages.js';

/** A front end that reaches only one replica for this long is at that replica's site. */
const ALONE_MS = 3000;

/** The replica and its front ends notice the return of the link within this time of each other. */
const NOTICE_MS = 10_000;

interface PinningInit {
  readonly scheduler: Scheduler;
  readonly ownReplica: string | undefined;
  readonly replicas: ReadonlyMap<LinkId, ReplicaHello>;
  /** Receives the only link to keep, or null for all. */
  readonly onChange: (link: LinkId | null) => void;
}

export class Pinning {
  readonly #init: PinningInit;
  #link: LinkId | null = null;
  /** Runs until the replica confirms that it stands in. */
  #trial: TimerHandle | null = null;
  #triedLink: LinkId | null = null;
  /** The latest period with a single replica. */
  #alone: { readonly link: LinkId; readonly fromMs: number; toMs: number } | null = null;

  constructor(init: PinningInit) {
    this.#init = init;
  }

  /** The link to the only replica that this front end uses, or null. */
  get link(): LinkId | null {
    return this.#link;
  }

  onReplicasChanged(): void {
    const { replicas, scheduler } = this.#init;
    const nowMs = scheduler.monotonicMs();
    const [link] = replicas.keys();
    if (link !== undefined && replicas.size === 1)
      this.#alone = { link, fromMs: nowMs, toMs: Number.POSITIVE_INFINITY };
    else if (this.#alone !== null) this.#alone.toMs = Math.min(this.#alone.toMs, nowMs);
    if (this.#link !== null && !replicas.has(this.#link)) this.#pin(null);
  }

  /** `knownEpoch` is the epoch that the front end has used so far. */
  onConfiguration(link: LinkId, told: ConfigurationTold, knownEpoch: number): void {
    const { replicas, ownReplica, scheduler } = this.#init;
    const { standsIn, configuration } = told;
    const site = this.#link ?? this.#siteLink;
    if (standsIn !== undefined) {
      const isOwn = standsIn === 'needed' && replicas.get(link)?.name === ownReplica;
      if (isOwn || link === site) this.#pin(link);
      return;
    }
    if (this.#link !== null || site === null || site === link || site === this.#triedLink) return;
    const isRetired = configuration.absent?.some(({ id }) => id === replicas.get(site)?.memberId);
    if (isRetired !== true || configuration.epoch <= knownEpoch) return;
    this.#triedLink = site;
    this.#pin(site);
    this.#trial = scheduler.after(NOTICE_MS, () => this.#pin(null));
  }

  stop(): void {
    this.#trial?.cancel();
  }

  /** The replica with which this front end is cut off, or has just been. */
  get #siteLink(): LinkId | null {
    if (this.#alone === null) return null;
    const { link, fromMs, toMs } = this.#alone;
    const nowMs = this.#init.scheduler.monotonicMs();
    return Math.min(toMs, nowMs) - fromMs >= ALONE_MS && nowMs - toMs < ALONE_MS ? link : null;
  }

  #pin(link: LinkId | null): void {
    this.#trial?.cancel();
    if (link === this.#link) return;
    this.#link = link;
    this.#init.onChange(link);
  }
}
