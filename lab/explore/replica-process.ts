/**
 * A replica in a small world: a core with its disk and its service (lab/cores), the world's events for it, and
 * after each of them all that can be checked within one replica.
 */

import { InvariantError, unreachable } from '../../src/base/assert.js';
import type { Name } from '../../src/base/ids.js';
import type { Counterpart, LinkId, ReplicaEvent } from '../../src/replica/events.js';
import { EMPTY_SNAPSHOT, type ReplicaState, type SnapshotState } from '../../src/replica/state.js';
import type { Forward } from '../../src/wire/forced-messages.js';
import type { Update } from '../../src/wire/messages.js';
import { isForCore, updateEvent } from '../../src/server/replica/messages.js';
import { Core, type OutsideEffect, type Surroundings, type WithoutTime } from '../cores/core.js';
import { Disk } from '../cores/disk.js';
import { fingerprint } from '../cores/fingerprint.js';
import { greetingOf, type Travelling } from '../cores/greeting.js';
import { retirementFor } from '../cores/identities.js';
import { LabelWatch } from '../cores/label-watch.js';
import { faultsOfForcedLog, faultsOfLog, faultsOfTimestamps } from '../cores/replica-checks.js';
import { resultToldBy } from '../cores/told-checks.js';
import {
  beginningOf,
  closeNothing,
  hasChangeToMake,
  holdChanges,
  identityOf,
  mayChange,
  OPERATOR,
  type ReplicaInit,
  wishOf,
} from './founding.js';
import {
  type LiveProcess,
  type LocalEvent,
  type Note,
  PLAIN_VIEW,
  type ProcessView,
  type Reaction,
  emptyReaction,
  memberOfName,
} from './process.js';
import { bodyOf, orderingOf, ServiceModel } from './service-model.js';
import { STILL } from './still-random.js';
import { forcedViewOf, hears, viewOf } from './views.js';

/** Every clock shows this: no safety rule reads one (PROTOCOL A8). */
export const WALL_MS = 1_700_000_000_000;

/** Whoever hears nobody for so long does something about it: a few rounds of votes at most. */
const SILENCE_MS = 10_000;

/** A change of the members is ordered by then, or something is missing for it. */
const CHANGE_MS = 1500;

export class ReplicaProcess implements LiveProcess {
  readonly #init: ReplicaInit;
  readonly #disk: Disk;
  readonly #beginning: SnapshotState;
  /** Null where the members are given. */
  readonly #labels: LabelWatch | null;
  /** Null while it is down. */
  #core: Core | null = null;
  #service = new ServiceModel();
  /** The state that forced updates made, after each of them. */
  #forcedStates = new Map<number, string>();
  /** Forced updates that front ends asked for, by connection and request id. */
  readonly #asked = new Map<string, string>();
  readonly #probed = new Set<Name>();
  /** It does nothing about its members before the world asks for it. */
  #isHeld: boolean;
  #isOver = false;
  #nowMs = 0;
  #reaction: Reaction = emptyReaction();

  constructor(init: ReplicaInit) {
    const { name, founders } = init;
    this.#init = init;
    this.#beginning = founders === null ? EMPTY_SNAPSHOT : beginningOf(founders);
    this.#disk = new Disk(name, this.#beginning);
    this.#labels = founders === null ? null : new LabelWatch(name, memberOfName(name));
    this.#isHeld = founders !== null;
    this.handle({ kind: 'start', life: 1, nowMs: 0 });
  }

  handle(event: LocalEvent): Reaction {
    this.#reaction = emptyReaction();
    this.#nowMs = event.nowMs;
    try {
      this.#on(event);
      if (!this.#init.hasSlowDisk) this.#syncAll();
    } catch (error) {
      if (!(error instanceof InvariantError)) throw error;
      this.#note([`${this.#init.name} stops itself: ${error.message}`]);
      return this.#reaction;
    }
    const state = this.#state;
    if (state !== null) {
      this.#note([
        ...faultsOfTimestamps(state),
        ...faultsOfLog(state, this.#disk),
        ...faultsOfForcedLog(state, this.#disk),
      ]);
    }
    return this.#reaction;
  }

  fingerprint(): string {
    const { applied } = this.#service;
    const { records, forced, unsynced } = this.#disk;
    // Of a replica that runs, its state says what is on the disk and what is not, but for the order.
    const disk =
      this.#state === null
        ? fingerprint([records, forced])
        : unsynced.map(({ kind }) => kind.slice(0, 1)).join('');
    // Where clocks are the processes' own, time is a part of what they are.
    const nowMs = this.#init.tuning.forced === 'on' ? this.#nowMs : 0;
    const asked = [this.#asked, this.#probed, this.#service.forcedText(), nowMs];
    const own = `${disk} ${fingerprint(this.#state)} ${[...applied].sort().join()}`;
    const part = `${this.#labels?.text()} ${this.#isHeld} ${this.#isOver}`;
    return `${own} ${fingerprint(asked)} ${part}`;
  }

  view(): ProcessView {
    const state = this.#state;
    const disk = this.#disk;
    return {
      ...PLAIN_VIEW,
      isUp: state !== null,
      isOver: this.#isOver,
      wakeAtMs: state?.wakeAtMs ?? PLAIN_VIEW.wakeAtMs,
      mayLapse: state !== null && hears(state, this.#nowMs),
      maySuspect: state !== null && state.forced.log.mayVote && state.forced.role !== 'starting',
      mayChange: state !== null && hasChangeToMake(state, this.#isHeld),
      probed: new Set(this.#probed),
      unsynced: disk.unsynced.length,
      durableUpdates: disk.updates(),
      disk: forcedViewOf(disk.forced),
      replica: state === null ? null : viewOf(state, this.#service, this.#forcedStates),
    };
  }

  get #state(): ReplicaState | null {
    return this.#core?.state ?? null;
  }

  #on(event: LocalEvent): void {
    switch (event.kind) {
      case 'start':
        return this.#start(event.life);
      case 'crash':
        this.#end();
        return this.#disk.crash(event.kept);
      case 'dial':
        return this.#greet(event.link);
      case 'receive':
        return this.#onReceive(event);
      case 'down':
        for (const key of this.#asked.keys()) {
          if (key.startsWith(`${event.link}/`)) this.#asked.delete(key);
        }
        return this.#step({ kind: 'link-down', link: event.link });
      case 'durable':
        return this.#sync(event.count);
      case 'tick':
        return this.#step({ kind: 'tick' });
      case 'silence':
        return this.#endure(event.until);
      case 'change':
        return this.#change(event.retire);
      case 'release':
        return this.#release();
      case 'refused':
        this.#probed.delete(event.peer);
        return this.#step({ kind: 'refused', peer: event.peer });
      case 'call':
        return;
      default:
        unreachable(event);
    }
  }

  #start(life: number): void {
    const { tuning, cores } = this.#init;
    const { records, transitions } = this.#disk;
    const core = new Core({
      identity: identityOf(this.#init, life),
      tuning,
      recovered: {
        snapshot: this.#beginning,
        records: [...records],
        mustRecover: null,
        transitions: [...transitions],
        hasForgotten: false,
      },
      random: STILL,
      nowMs: this.#nowMs,
      disk: this.#disk,
      service: this.#service,
      labels: this.#labels,
      surroundings: this.#surroundings(),
      core: cores,
    });
    this.#core = core;
    closeNothing(core.state);
    core.begin();
  }

  #surroundings(): Surroundings {
    return {
      send: (link, message) => this.#onSent(link, message),
      outside: (effect) => this.#onOutside(effect),
      done: () => {},
      executed: () => {
        const { executing } = this.#running().state.forced;
        this.#forcedStates.set(executing, this.#service.forcedText());
      },
      broken: (fault) => this.#note([fault]),
    };
  }

  /** The process is gone, with all that is not on its disk. */
  #end(): void {
    this.#core?.end();
    this.#core = null;
    this.#service = new ServiceModel();
    this.#forcedStates = new Map();
    this.#asked.clear();
    this.#probed.clear();
  }

  #sync(count: number): void {
    this.#held().sync(count, this.#nowMs);
  }

  #syncAll(): void {
    while (this.#core !== null && this.#disk.unsynced.length > 0) {
      this.#sync(this.#disk.unsynced.length);
    }
  }

  /** Timers go off, one after the other, until it lapses, or begins another round of votes or steps down. */
  #endure(until: 'lapse' | 'action'): void {
    const { state } = this.#running();
    const { forced } = state;
    const { role, round } = forced;
    const isOver = (): boolean =>
      forced.role !== role ||
      forced.round !== round ||
      (until === 'lapse' && !hears(state, this.#nowMs));
    this.#wait(SILENCE_MS, isOver);
  }

  /** Timers go off, one after the other, for so long, ms, or until something has come about. */
  #wait(forMs: number, isOver: () => boolean): void {
    const untilMs = this.#nowMs + forMs;
    while (!isOver() && this.#nowMs < untilMs) {
      this.#nowMs = Math.max(this.#nowMs, this.#running().state.wakeAtMs);
      this.#step({ kind: 'tick' });
    }
    this.#reaction.endsAtMs = this.#nowMs;
    // Words of life change the hearer's time and little else: those of a silence are left out.
    const { sends } = this.#reaction;
    const others = sends.filter(({ message }) => message.kind !== 'heartbeat');
    sends.splice(0, sends.length, ...others);
  }

  #change(retire: Name | null): void {
    const { state } = this.#running();
    const { forced } = state;
    const { op } = forced.log;
    if (this.#isHeld) {
      this.#release();
      if (retire !== null) this.#step(wishOf(retire));
    }
    this.#wait(CHANGE_MS, () => forced.log.op > op);
  }

  #release(): void {
    if (this.#isHeld) mayChange(this.#running().state);
    this.#isHeld = false;
  }

  #greet(link: LinkId): void {
    const core = this.#running();
    core.send(link, greetingOf(core.state));
  }

  #onReceive({ link, message, dialled }: Extract<LocalEvent, { kind: 'receive' }>): void {
    switch (message.kind) {
      case 'greeting':
        // The side that dialled has said its own already.
        if (!dialled) this.#greet(link);
        return this.#meet(link, message.counterpart);
      case 'update':
        if (orderingOf(message.operation) === 'forced') {
          this.#asked.set(`${link}/${message.requestId}`, `${message.session}:${message.n}`);
        }
        return this.#take(link, message);
      case 'forward':
        return this.#take(link, message);
      default:
        if (isForCore(message)) return this.#step({ kind: 'message', link, message });
        return this.#note([`${this.#init.name} was sent ${message.kind}`]);
    }
  }

  #meet(link: LinkId, counterpart: Counterpart): void {
    if (counterpart.role === 'replica') {
      this.#probed.delete(counterpart.name);
      const core = this.#running();
      const retired = retirementFor(core.state, counterpart);
      if (retired !== null) return core.send(link, retired);
    }
    this.#step({ kind: 'link-up', link, counterpart });
  }

  #take(link: LinkId, request: Update | Forward): void {
    const came = { link, request, wallMs: WALL_MS, nowMs: this.#nowMs };
    this.#step(updateEvent({ bodyOf, orderingOf }, came));
  }

  #step(event: WithoutTime<ReplicaEvent>): void {
    // Its identity may have ended in the step before.
    if (!this.#isOver) this.#held().step({ ...event, nowMs: this.#nowMs });
  }

  #held(): Core {
    const core = this.#running();
    if (this.#isHeld) holdChanges(core.state);
    return core;
  }

  #onOutside(effect: OutsideEffect): void {
    switch (effect.kind) {
      case 'probe':
        this.#probed.add(effect.peer);
        break;
      case 'halt':
        this.#note([`${this.#init.name} halts: ${effect.message}`]);
        break;
      case 'end':
        this.#leave(effect.message);
        break;
      case 'hang-up':
        // Whoever is told that it is retired ends by that.
        if (!this.#isRetired(effect.link)) this.#wonderAt(effect.kind);
        break;
      case 'unsettled':
        this.#wonderAt(effect.kind);
        break;
      case 'wake':
      case 'trace':
      case 'repaired':
      case 'configured':
      case 'forget':
        break;
      default:
        unreachable(effect);
    }
  }

  #wonderAt(kind: string): void {
    this.#note([`${this.#init.name} asks for ${kind}, which nothing here calls for`]);
  }

  #isRetired(link: LinkId): boolean {
    const { membership, peerByLink } = this.#running().state;
    const id = peerByLink.get(link)?.memberId ?? null;
    return id !== null && membership.isRetired(id);
  }

  /** Its identity is over: in these worlds only that of whoever is retired may be. */
  #leave(message: string): void {
    const { membership, self } = this.#running().state;
    if (!membership.isRetired(self.memberId)) this.#note([`${self.name} ends: ${message}`]);
    this.#isOver = true;
    this.#end();
  }

  #onSent(link: LinkId, message: Travelling): void {
    if (link === OPERATOR) return;
    this.#reaction.sends.push({ link, message });
    const updateOf = (requestId: number): string => this.#asked.get(`${link}/${requestId}`) ?? '?';
    const told = resultToldBy(message, updateOf);
    if (told !== null) this.#reaction.notes.push({ kind: 'told', ...told });
  }

  #note(faults: readonly string[]): void {
    const notes = faults.map((text): Note => ({ kind: 'violation', text }));
    this.#reaction.notes.push(...notes);
  }

  #running(): Core {
    if (this.#core === null) throw new Error(`${this.#init.name} is down`);
    return this.#core;
  }
}
