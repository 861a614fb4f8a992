/** Decides which connections a listener admits. */

import { assert } from '../../../base/assert.js';

export interface AdmissionInit {
  /** Guests of both kinds together. */
  readonly capacity: number;
  /** Places of these that accepted guests never take; at least 1. */
  readonly reserve: number;
  /** The most accepted guests from one address. @default no limit */
  readonly fromOnePlace?: number;
  /** The most newcomers at a time. @default `capacity` */
  readonly mostNewcomers?: number;
  /** A guest that is still a newcomer after this many milliseconds is overdue. */
  readonly patienceMs: number;
}

/**
 * Bounds the number of connections ("guests"). A guest is a newcomer until its hello is accepted.
 * Accepted guests never use the reserve, so a newcomer such as a health check always gets in, if necessary by evicting
 * the oldest newcomer. Newcomers are kept in order of arrival, so no method scans all guests.
 * An HTTP connection is idle between its requests, and is a newcomer again with each request.
 */
export class Admission<Guest> {
  readonly #init: AdmissionInit;
  readonly #tickets = new Map<Guest, Ticket<Guest>>();
  readonly #newcomers = new Line<Guest>();
  /** Newcomers that wait for an answer have no deadline. */
  readonly #waiting = new Line<Guest>();
  readonly #accepted = new Line<Guest>();
  readonly #idle = new Line<Guest>();
  readonly #placesTaken = new Map<string, number>();

  constructor(init: AdmissionInit) {
    assert(init.reserve >= 1 && init.reserve <= init.capacity, 'reserve must lie in 1..capacity');
    this.#init = init;
  }

  get size(): number {
    return this.#tickets.size;
  }

  /** True when no more guests can be accepted. */
  get isFull(): boolean {
    return this.#accepted.size >= this.#init.capacity - this.#init.reserve;
  }

  /** Whether any guest is a newcomer or idle. */
  get hasDeadlines(): boolean {
    return this.#newcomers.size + this.#idle.size > 0;
  }

  /** Returns the idle guests with the times of their last answers. */
  listIdle(): (readonly [Guest, number])[] {
    const idle: (readonly [Guest, number])[] = [];
    for (let ticket = this.#idle.first; ticket !== null; ticket = ticket.next) {
      idle.push([ticket.guest, ticket.sinceMs]);
    }
    return idle;
  }

  isAccepted(guest: Guest): boolean {
    return this.#tickets.get(guest)?.line === this.#accepted;
  }

  /** Adds a newcomer. Returns the guest to evict for it, or null. */
  arrive(guest: Guest, nowMs: number): Guest | null {
    const oldest = this.#nextToEvict();
    if (oldest !== null) this.leave(oldest);
    const line = this.#newcomers;
    const ticket = { guest, line, sinceMs: nowMs, place: '', previous: null, next: null };
    this.#tickets.set(guest, ticket);
    line.add(ticket);
    return oldest;
  }

  /** Suspends the deadline of a newcomer while its answer is prepared. */
  wait(guest: Guest): void {
    const ticket = this.#tickets.get(guest);
    if (ticket?.line === this.#newcomers) this.#move(ticket, this.#waiting);
  }

  /** Restarts the deadline, within which the guest must read the answer. */
  endWait(guest: Guest, nowMs: number): void {
    const ticket = this.#tickets.get(guest);
    if (ticket?.line === this.#waiting) this.#move(ticket, this.#newcomers, nowMs);
  }

  /** True if no further guest from this address can be accepted. */
  isFullFor(place: string): boolean {
    const { fromOnePlace = Number.POSITIVE_INFINITY } = this.#init;
    return this.isFull || (this.#placesTaken.get(place) ?? 0) >= fromOnePlace;
  }

  /** Accepts a newcomer. Returns false if the listener or the address has reached its limit. */
  accept(guest: Guest, place = ''): boolean {
    const ticket = this.#tickets.get(guest);
    if (ticket?.line === this.#accepted) return true;
    if (ticket?.line !== this.#newcomers || this.isFullFor(place)) return false;
    this.#move(ticket, this.#accepted);
    ticket.place = place;
    this.#placesTaken.set(place, (this.#placesTaken.get(place) ?? 0) + 1);
    return true;
  }

  /** Makes a guest idle, which frees its slot among the accepted guests. */
  rest(guest: Guest, nowMs: number): void {
    const ticket = this.#tickets.get(guest);
    if (ticket !== undefined) this.#move(ticket, this.#idle, nowMs);
  }

  /** Makes a guest a newcomer again. A newcomer keeps its deadline. */
  renew(guest: Guest, nowMs: number): void {
    const ticket = this.#tickets.get(guest);
    if (ticket !== undefined && ticket.line !== this.#newcomers)
      this.#move(ticket, this.#newcomers, nowMs);
  }

  /** Removes a guest, unless it has already left. */
  leave(guest: Guest): void {
    const ticket = this.#tickets.get(guest);
    if (ticket === undefined) return;
    this.#tickets.delete(guest);
    this.#leaveLine(ticket);
  }

  /** Takes out the newcomers whose time is up, oldest first. */
  takeOverdue(nowMs: number): Guest[] {
    const overdue: Guest[] = [];
    for (;;) {
      const { first } = this.#newcomers;
      if (first === null || nowMs - first.sinceMs < this.#init.patienceMs) return overdue;
      overdue.push(first.guest);
      this.leave(first.guest);
    }
  }

  #move(ticket: Ticket<Guest>, to: Line<Guest>, sinceMs = ticket.sinceMs): void {
    this.#leaveLine(ticket);
    ticket.sinceMs = sinceMs;
    to.add(ticket);
  }

  #leaveLine(ticket: Ticket<Guest>): void {
    const { line, place } = ticket;
    line.remove(ticket);
    if (line !== this.#accepted) return;
    const left = (this.#placesTaken.get(place) ?? 0) - 1;
    if (left > 0) this.#placesTaken.set(place, left);
    else this.#placesTaken.delete(place);
  }

  #nextToEvict(): Guest | null {
    const { capacity, mostNewcomers = capacity } = this.#init;
    if (this.#newcomers.size >= mostNewcomers) return this.#newcomers.first?.guest ?? null;
    if (this.size < capacity) return null;
    // Idle guests must not squeeze newcomers out of the reserve.
    const isReserveFree = this.#newcomers.size + this.#waiting.size < this.#init.reserve;
    const idle = isReserveFree ? this.#idle.first : null;
    return (idle ?? this.#newcomers.first ?? this.#waiting.first)?.guest ?? null;
  }
}

/** A guest's entry in one of the lines. */
interface Ticket<Guest> {
  readonly guest: Guest;
  line: Line<Guest>;
  /** When a newcomer or an idle guest entered its line. */
  sinceMs: number;
  /** The address of an accepted guest. */
  place: string;
  previous: Ticket<Guest> | null;
  next: Ticket<Guest> | null;
}

/** Guests in order of entry, as a linked list. Each HTTP request changes lines three times, which is slow with Maps. */
class Line<Guest> {
  size = 0;
  first: Ticket<Guest> | null = null;
  #last: Ticket<Guest> | null = null;

  add(ticket: Ticket<Guest>): void {
    ticket.line = this;
    ticket.previous = this.#last;
    ticket.next = null;
    if (this.#last === null) this.first = ticket;
    else this.#last.next = ticket;
    this.#last = ticket;
    this.size++;
  }

  remove({ previous, next }: Ticket<Guest>): void {
    if (previous === null) this.first = next;
    else previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
    this.size--;
  }
}
