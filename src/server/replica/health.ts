/** Tracks the health of a replica: its load, which decides its status, and its clock (rule H, Statuses and Clocks). */

import { doubtedClockNote } from '../../base/text/doubted-clock.js';
import type { Random } from '../../base/random.js';
import type { EventSink } from '../../platform/ports/event-sink.js';
import type { Scheduler, TimerHandle } from '../../platform/ports/scheduler.js';
import { CLOCK_WRONG_MS } from '../../replica/questions.js';
import type { ReplicaStatus, SetStatus, StatusValue } from '../../wire/messages.js';

/** How often the load is sampled while the status is about to change, and otherwise. */
const CHANGING_PERIOD_MS = 300;
const CALM_PERIOD_MS = 1000;

/** A starting replica doubts its clock for up to this many checks before it has reached its peers. */
const DOUBTS_BEFORE_WARNING = 3;

interface StatusKeeperInit {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly load: () => Load;
  readonly onChange: (status: ReplicaStatus) => void;
}

export class StatusKeeper {
  readonly #init: StatusKeeperInit;
  readonly #status: ProcessStatus;
  #timer: TimerHandle | null = null;

  constructor(init: StatusKeeperInit) {
    this.#init = init;
    this.#status = new ProcessStatus(init.random);
  }

  get current(): ReplicaStatus {
    return this.#status.current;
  }

  start(): void {
    const { scheduler, load, onChange } = this.#init;
    if (this.#status.look(load(), scheduler.monotonicMs())) onChange(this.#status.current);
    const periodMs = this.#status.isChanging ? CHANGING_PERIOD_MS : CALM_PERIOD_MS;
    this.#timer = scheduler.after(periodMs, () => this.start());
  }

  /** Sets the status as an operator asks. `auto` returns to measuring. */
  set(value: SetStatus['value']): void {
    this.#status.set(value, this.#init.scheduler.monotonicMs());
    this.#init.onChange(this.#status.current);
  }

  /** The process is about to end: OFFLINE from now on. */
  leave(): void {
    this.#status.leave();
    this.#init.onChange(this.#status.current);
  }

  stop(): void {
    this.#timer?.cancel();
  }
}

export interface Load {
  /** 99th percentile of the event loop's delay since the previous sample, ms. */
  readonly loopDelayMs: number;
  /** Open requests and writes: the core's `queueLength`. */
  readonly queueLength: number;
}

const DELAY_HIGH_MS = 200;
const QUEUE_HIGH = 1000;
/** The load must be high, or low, for this long before the status moves. */
const UP_AFTER_MS = 2000;
const DOWN_AFTER_MS = 5000;
/** A random status holds for 3 to 10 s. */
const RANDOM_LEAST_MS = 3000;
const RANDOM_MOST_MS = 10_000;

const STATUSES: readonly StatusValue[] = ['ACTIVE', 'OVERLOADED', 'OFFLINE'];

/** Decides the status: from the load, as an operator set it, or at random. */
export class ProcessStatus {
  readonly #random: Random;
  #mode: 'auto' | 'hand' | 'random' = 'auto';
  /** The process is about to end: it is OFFLINE, whatever is measured or wanted. */
  #isLeaving = false;
  #value: StatusValue = 'ACTIVE';
  /** Since when the load calls for the other value, or null. */
  #changingSinceMs: number | null = null;
  #nextDrawMs = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  get current(): ReplicaStatus {
    return { value: this.#value, source: this.#mode };
  }

  /** The load calls for the other value, though not for long enough yet. */
  get isChanging(): boolean {
    return this.#changingSinceMs !== null;
  }

  set(wish: StatusValue | 'random' | 'auto', nowMs: number): void {
    if (this.#isLeaving) return;
    this.#changingSinceMs = null;
    if (wish === 'random') {
      this.#mode = 'random';
      this.#draw(nowMs);
    } else if (wish === 'auto') {
      this.#mode = 'auto';
      this.#value = 'ACTIVE';
    } else {
      this.#mode = 'hand';
      this.#value = wish;
    }
  }

  /** The process is about to end, and takes no new requests. */
  leave(): void {
    this.#isLeaving = true;
    this.#mode = 'auto';
    this.#value = 'OFFLINE';
  }

  /** Takes a sample of the load. Returns whether the status has changed. */
  look(load: Load, nowMs: number): boolean {
    if (this.#isLeaving) return false;
    const before = this.#value;
    if (this.#mode === 'random' && nowMs >= this.#nextDrawMs) this.#draw(nowMs);
    if (this.#mode === 'auto') this.#measure(load, nowMs);
    return this.#value !== before;
  }

  #measure({ loopDelayMs, queueLength }: Load, nowMs: number): void {
    const isOverloaded = this.#value === 'OVERLOADED';
    const share = isOverloaded ? 0.5 : 1;
    const isHigh = loopDelayMs > share * DELAY_HIGH_MS || queueLength > share * QUEUE_HIGH;
    if (isHigh === isOverloaded) {
      this.#changingSinceMs = null;
      return;
    }
    this.#changingSinceMs ??= nowMs;
    const afterMs = isOverloaded ? DOWN_AFTER_MS : UP_AFTER_MS;
    if (nowMs - this.#changingSinceMs < afterMs) return;
    this.#value = isOverloaded ? 'ACTIVE' : 'OVERLOADED';
    this.#changingSinceMs = null;
  }

  #draw(nowMs: number): void {
    this.#value = this.#random.pick(STATUSES.filter((value) => value !== this.#value));
    this.#nextDrawMs =
      nowMs + RANDOM_LEAST_MS + this.#random.below(RANDOM_MOST_MS - RANDOM_LEAST_MS);
  }
}

/** Logs when this replica's clock departs from the other members' clocks, and when it agrees again. */
export class ClockWarning {
  readonly #name: string;
  readonly #sink: Pick<EventSink, 'say'>;
  /** After a pause, old heartbeats make the clock seem wrong once. So two checks in a row must agree. */
  #wasWrong = false;
  /** The difference in the latest log line; 0 if the clock was right. */
  #loggedMs = 0;
  /** The checks in a row that found the clock doubted. */
  #doubts = 0;

  constructor(name: string, sink: Pick<EventSink, 'say'>) {
    this.#name = name;
    this.#sink = sink;
  }

  checkDoubt(doubtedMs: number): void {
    if (doubtedMs === 0 && this.#doubts >= DOUBTS_BEFORE_WARNING)
      this.#sink.say('info', `${this.#name} trusts its time again`);
    this.#doubts = doubtedMs === 0 ? 0 : this.#doubts + 1;
    if (this.#doubts === DOUBTS_BEFORE_WARNING)
      this.#sink.say('warn', doubtedClockNote(this.#name, doubtedMs));
  }

  /** `aheadMs` is null while no other member is heard. */
  check(aheadMs: number | null): void {
    if (aheadMs === null) return;
    const isWrong = Math.abs(aheadMs) > CLOCK_WRONG_MS;
    const isSure = isWrong === this.#wasWrong;
    this.#wasWrong = isWrong;
    if (!isSure) return;
    const clock = `the clock of ${this.#name}`;
    if (!isWrong) {
      if (this.#loggedMs !== 0)
        this.#sink.say('info', `${clock} agrees with the other members' again`);
      this.#loggedMs = 0;
    } else if (Math.abs(aheadMs - this.#loggedMs) > CLOCK_WRONG_MS) {
      this.#loggedMs = aheadMs;
      const seconds = Math.round(Math.abs(aheadMs) / 1000);
      const side = aheadMs > 0 ? 'ahead of' : 'behind';
      this.#sink.say('warn', `${clock} is ${seconds} s ${side} the other members'; set it right`);
    }
  }
}
