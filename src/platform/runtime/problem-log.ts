/**
 * Logs connection errors at a limited rate, so that a misbehaving peer cannot flood the log. Reports how many lines
 * were omitted. An error that repeats is logged once a minute.
 */

import type { EventSink } from '../ports/event-sink.js';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';
import { faultWords } from '../../base/text/failure-text.js';
import { withCurrentAdvice } from '../../compat/stored-errors.js';
import { RecentFaults } from './recent-faults.js';

const PERIOD_MS = 1000;
const LINES_A_PERIOD = 50;

/** The same message about the same peer is logged again after this long. */
const AGAIN_MS = 60_000;
/** How many peers' last messages are remembered. The oldest is forgotten first. */
const PLACES = 64;

export interface LinkProblem {
  /** `detail` for routine events, `warn` if an operator should act. */
  readonly level: 'detail' | 'warn';
  /** The peer's name if it has sent one, else its address. */
  readonly place: string;
  readonly words: string;
  /** The whole log line, including `words`. */
  readonly line: string;
}

interface Said {
  readonly words: string;
  readonly atMs: number;
}

export class ProblemLog {
  readonly faults = new RecentFaults();
  readonly #scheduler: Scheduler;
  readonly #sink: Pick<EventSink, 'say'>;
  readonly #lines = { detail: 0, warn: 0 };
  readonly #last = new Map<string, Said>();
  #timer: TimerHandle | null = null;

  constructor(scheduler: Scheduler, sink: Pick<EventSink, 'say'>) {
    this.#scheduler = scheduler;
    this.#sink = sink;
  }

  tell({ level, place, words, line }: LinkProblem, topic?: 'service'): void {
    const atMs = this.#scheduler.monotonicMs();
    const last = this.#last.get(place);
    if (last?.words === words && atMs - last.atMs < AGAIN_MS) return;
    this.#timer ??= this.#scheduler.after(PERIOD_MS, () => this.close());
    this.#lines[level]++;
    if (this.#lines[level] > LINES_A_PERIOD) return;
    this.#remember(place, { words, atMs });
    this.#sink.say(level, line, topic);
  }

  /** Logs an error thrown by an operation of the service, with its location for the service's author. */
  tellFault(operation: string, error: unknown): void {
    this.faults.add(operation, error, this.#scheduler.wallMs());
    const words = withCurrentAdvice(faultWords(error));
    const line = `${operation} of the service failed: ${words}`;
    this.tell({ level: 'warn', place: operation, words, line }, 'service');
  }

  /** Ends the period, and logs how many lines were omitted. */
  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
    for (const level of ['detail', 'warn'] as const) {
      const leftOut = this.#lines[level] - LINES_A_PERIOD;
      this.#lines[level] = 0;
      const where = `within ${PERIOD_MS} ms are left out`;
      if (leftOut > 0) this.#sink.say(level, `${leftOut} more such lines ${where}`);
    }
  }

  #remember(place: string, said: Said): void {
    this.#last.delete(place);
    this.#last.set(place, said);
    const [oldest] = this.#last.keys();
    if (oldest !== undefined && this.#last.size > PLACES) this.#last.delete(oldest);
  }
}
