/**
 * Decides which watched queries run next (rule A23). Each operation has its own line, so a slow operation delays only
 * its own watchers. Equal queries of different users start together, because a replica can then share one run.
 */

import { LIMITS } from '../../../base/limits.js';

export interface Runnable {
  readonly operation: string;
  /** Equal for the queries that differ only in their caller. */
  readonly topic: string;
}

interface Line<Query> {
  /** Queries with a watcher that has no answer yet. That watcher would fail at its deadline, whereas others only lag. */
  readonly urgent: Set<Query>;
  readonly others: Set<Query>;
  notBeforeMs: number;
}

export class RunQueue<Query extends Runnable> {
  /** A query stays in its line while it runs, so that it keeps its position if a replica postpones it. */
  readonly #lines = new Map<string, Line<Query>>();
  /** By topic, the queries that would join a run. */
  readonly #ready = new Map<string, Set<Query>>();
  readonly #running = new Set<Query>();

  /** The earliest end of a line's rest after `nowMs`, or Infinity. */
  restEndsAtMs(nowMs: number): number {
    let atMs = Infinity;
    for (const { notBeforeMs } of this.#lines.values())
      if (notBeforeMs > nowMs) atMs = Math.min(atMs, notBeforeMs);
    return atMs;
  }

  get hasQueued(): boolean {
    return this.queued().next().done !== true;
  }

  /** The queries in a line that are not running. */
  *queued(): Generator<Query> {
    for (const line of this.#lines.values()) yield* this.#queuedIn(line);
  }

  add(query: Query, isUrgent: boolean): void {
    const { urgent, others } = this.#lineOf(query);
    if (isUrgent) {
      others.delete(query);
      urgent.add(query);
    } else if (!urgent.has(query)) others.add(query);
    this.offer(query);
  }

  /** Lets a query start early, together with another query of its topic. */
  offer(query: Query): void {
    if (this.#running.has(query)) return;
    const ready = this.#ready.get(query.topic);
    if (ready === undefined) this.#ready.set(query.topic, new Set([query]));
    else ready.add(query);
  }

  /** Returns the queries to start now. Each counts as running until `onEnded`. */
  take(nowMs: number): Query[] {
    const taken: Query[] = [];
    if (this.#running.size >= LIMITS.watchRuns) return taken;
    for (const [operation, line] of this.#lines) {
      if (line.notBeforeMs > nowMs || this.#takeFrom(line, taken)) continue;
      // The next free slots go to the other lines first.
      this.#lines.delete(operation);
      this.#lines.set(operation, line);
      break;
    }
    return taken;
  }

  onEnded(query: Query): void {
    this.#running.delete(query);
  }

  /** Starts no query of this query's operation before `atMs`. */
  rest(query: Query, atMs: number): void {
    const line = this.#lineOf(query);
    line.notBeforeMs = Math.max(line.notBeforeMs, atMs);
  }

  delete(query: Query): void {
    this.#withdraw(query);
    const line = this.#lines.get(query.operation);
    if (line === undefined) return;
    line.urgent.delete(query);
    line.others.delete(query);
    if (line.urgent.size + line.others.size === 0) this.#lines.delete(query.operation);
  }

  /** Returns false if the limit of runs is reached. */
  #takeFrom(line: Line<Query>, taken: Query[]): boolean {
    for (const first of this.#queuedIn(line)) {
      if (!this.#start(first, taken)) return false;
      for (const equal of this.#ready.get(first.topic) ?? [])
        if (!this.#start(equal, taken)) return false;
    }
    return true;
  }

  /** Returns whether a slot is left. */
  #start(query: Query, taken: Query[]): boolean {
    this.#withdraw(query);
    this.#running.add(query);
    taken.push(query);
    return this.#running.size < LIMITS.watchRuns;
  }

  *#queuedIn({ urgent, others }: Line<Query>): Generator<Query> {
    for (const query of urgent) if (!this.#running.has(query)) yield query;
    for (const query of others) if (!this.#running.has(query)) yield query;
  }

  #withdraw(query: Query): void {
    const ready = this.#ready.get(query.topic);
    if (ready?.delete(query) === true && ready.size === 0) this.#ready.delete(query.topic);
  }

  #lineOf({ operation }: Query): Line<Query> {
    let line = this.#lines.get(operation);
    if (line === undefined) {
      line = { urgent: new Set(), others: new Set(), notBeforeMs: -Infinity };
      this.#lines.set(operation, line);
    }
    return line;
  }
}
