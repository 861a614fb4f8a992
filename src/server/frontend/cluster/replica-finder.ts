/**
 * Chooses the replicas that a front end dials. Normally these are the members. While no member is reachable, it dials
 * the whole address book, because all members may have been replaced in the meantime.
 */

import type { Name } from '../../../base/ids.js';
import type { Discovery } from '../../../platform/ports/discovery.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import { AddressBook } from '../../../platform/runtime/address-book.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import type { MemberAddress } from '../../../wire/messages.js';
import { Dialled, type DialledInit } from '../../shared/dialled.js';

/** How long the members may be unreachable before other addresses are tried. */
const PATIENCE_MS = 3000;
const LOOK_AGAIN_MS = 1000;
/** The front end of a branch stays connected to the members for this long after a request has needed them. */
const LINGER_MS = 60_000;

export interface ReplicaFinderInit extends Omit<DialledInit, 'endsUnwanted'> {
  readonly scheduler: Scheduler;
  readonly discovery: Discovery;
  /** The address of the branch in this process, which is then the only replica that is always dialled (rule K4). */
  readonly branchAddress?: string | undefined;
}

export class ReplicaFinder {
  readonly #init: ReplicaFinderInit;
  /** By address. */
  readonly #dialled: Dialled<string>;
  /** The addresses of accepted links. */
  readonly #up = new Map<LinkId, { readonly address: string; readonly name: Name }>();
  /** Names of the members by address. */
  #members = new Map<string, Name>();
  /** The addresses to try while no member is reachable. */
  readonly book: AddressBook;
  /** True while the whole address book is dialled. */
  #isSeeking = true;
  #further: string | undefined;
  /** The only address to dial, if any. */
  #only: string | null = null;
  #timer: TimerHandle | null = null;
  /** When a request at a branch last needed the members. Null while they are not dialled. */
  #neededAtMs: number | null = null;
  #isStopped = false;

  constructor(init: ReplicaFinderInit) {
    this.#init = init;
    this.book = new AddressBook(init.discovery);
    this.#dialled = new Dialled({ ...init, endsUnwanted: true });
  }

  start(): void {
    this.#dial();
    this.#lookAgain();
  }

  /** Dials these members and a further address, and stops dialling former members. */
  follow(members: readonly MemberAddress[], further?: string): void {
    this.#further = further;
    this.#members = new Map(members.map(({ name, address }) => [address, name]));
    for (const address of this.#members.keys()) this.book.remember(address);
    this.#dial();
    this.#lookAgain();
  }

  reachMembers(): void {
    const wasIdle = this.#neededAtMs === null;
    this.#neededAtMs = this.#init.scheduler.monotonicMs();
    if (!wasIdle) return;
    this.#dial();
    this.#lingerFor(LINGER_MS);
  }

  #lingerFor(ms: number): void {
    const { scheduler } = this.#init;
    if (this.#isStopped) return;
    this.#timer = scheduler.after(ms, () => {
      const leftMs = (this.#neededAtMs ?? 0) + LINGER_MS - scheduler.monotonicMs();
      if (leftMs > 0) return this.#lingerFor(leftMs);
      this.#neededAtMs = null;
      this.#dial();
    });
  }

  /** Keeps only this link, or dials all members again. */
  pin(link: LinkId | null): void {
    this.#only = link === null ? null : this.#dialled.keyOf(link);
    this.#dial();
  }

  /** Whether this process dialled the connection. */
  hasDialled(link: LinkId): boolean {
    return this.#dialled.keyOf(link) !== null;
  }

  /** A replica at the other end was accepted. */
  up(link: LinkId, name: Name): void {
    const address = this.#dialled.keyOf(link);
    if (address === null) return;
    this.#up.set(link, { address, name });
    this.book.remember(address);
    if (this.#init.branchAddress !== undefined) this.#dial();
    this.#lookAgain();
  }

  /** The connection has ended. */
  forget(link: LinkId): void {
    this.#up.delete(link);
    if (this.#init.branchAddress !== undefined) this.#dial();
    this.#lookAgain();
  }

  /** All addresses dialled now. */
  get addresses(): string[] {
    return this.#dialled.keys;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#dialled.stop();
  }

  get #reachesMember(): boolean {
    return [...this.#up.values()].some(({ address }) => this.#members.has(address));
  }

  /** Starts seeking after `PATIENCE_MS` without a member, and stops when a member is reached. */
  #lookAgain(): void {
    const { discovery, scheduler } = this.#init;
    if (this.#isStopped || this.#init.branchAddress !== undefined) return;
    if (this.#reachesMember) {
      this.#timer?.cancel();
      this.#timer = null;
      if (!this.#isSeeking) return;
      this.#isSeeking = false;
      return this.#dial();
    }
    this.#timer ??= scheduler.after(this.#isSeeking ? LOOK_AGAIN_MS : PATIENCE_MS, () => {
      this.#timer = null;
      this.#isSeeking = true;
      if (this.#up.size === 0) discovery.refresh();
      this.#dial();
      this.#lookAgain();
    });
  }

  /** Behind a proxy, a branch may reach a member only by an address in `--join`. */
  get #addressesFromBranch(): string[] {
    if (this.#neededAtMs === null) return [];
    const up = [...this.#up.values()];
    const missing = [...this.#members].filter(([, name]) => !up.some((each) => each.name === name));
    const seeds = missing.length === 0 ? [] : this.book.configured;
    return [...up.map(({ address }) => address), ...missing.map(([address]) => address), ...seeds];
  }

  #dial(): void {
    if (this.#isStopped) return;
    const { branchAddress } = this.#init;
    const others = this.#isSeeking ? this.book.addresses() : [];
    const all =
      branchAddress === undefined
        ? [...this.#members.keys(), ...others, this.#further ?? []].flat()
        : [branchAddress, ...this.#addressesFromBranch];
    const wanted = this.#only === null ? all : [this.#only];
    this.#dialled.dial(new Map(wanted.map((address) => [address, address])));
  }
}
