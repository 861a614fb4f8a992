/**
 * Runs a replica core without its driver, and performs its effects in order on an in-memory disk and service. The
 * caller carries the messages and decides when the disk syncs.
 */

import type { Random } from '../../src/base/random.js';
import type { UpdateBody } from '../../src/log/record.js';
import type { ForcedResult } from '../../src/log/results-table.js';
import type { ReplicaEffect } from '../../src/replica/interface/effects.js';
import type { LinkId, ReplicaEvent } from '../../src/replica/interface/events.js';
import type { ReplicaIdentity, ReplicaState, ReplicaTuning } from '../../src/replica/state.js';
import { type Recovered, startReplica, step as stepReplica } from '../../src/replica/step.js';
import type { Outcome, Query } from '../../src/wire/messages.js';
import type { Disk } from './disk.js';
import type { Travelling } from './greeting.js';
import type { EpochAudit } from './epoch-audit.js';
import { faultsOfMessage } from './message-checks.js';

/** An event before the rig adds the time. */
export type WithoutTime<Event> = Event extends unknown ? Omit<Event, 'nowMs'> : never;

/** Executes updates, and returns any violation that an update reveals. */
export interface CoreService {
  apply(body: UpdateBody): string | null;
  execute(body: UpdateBody): { readonly result: ForcedResult; readonly fault: string | null };
  read(query: Query): Outcome;
}

/** The effects that concern neither the disk nor the service. */
export type OutsideEffect = Exclude<
  ReplicaEffect,
  { readonly kind: 'send' | 'append' | 'persist' | 'apply' | 'execute' | 'read' }
>;

export interface Surroundings {
  send(link: LinkId, message: Travelling): void;
  outside(effect: OutsideEffect): void;
  /** Called after the effects of a step, before its forced update executes. */
  done(effects: readonly ReplicaEffect[]): void;
  /** Called before the core receives the result of a forced update. */
  executed(result: ForcedResult): void;
  /** Reports a violated invariant. */
  broken(fault: string): void;
}

export interface CoreInit {
  readonly identity: ReplicaIdentity;
  readonly tuning: ReplicaTuning;
  readonly recovered: Recovered;
  readonly random: Random;
  readonly nowMs: number;
  readonly disk: Disk;
  readonly service: CoreService;
  readonly epochs: EpochAudit;
  readonly surroundings: Surroundings;
}

export class Core {
  readonly state: ReplicaState;
  readonly #init: CoreInit;
  readonly #atStart: readonly ReplicaEffect[];
  #isOver = false;

  /** Restores the core. `begin` performs the effects of its start. */
  constructor(init: CoreInit) {
    const { identity, tuning, recovered, nowMs, random } = init;
    const { state, effects } = startReplica(identity, tuning, recovered, nowMs, random);
    this.#init = init;
    this.#atStart = effects;
    this.state = state;
    init.epochs.begin();
  }

  begin(): void {
    this.#perform(this.#atStart, this.#init.nowMs);
  }

  /** Stops the core, even in the middle of a step. */
  end(): void {
    this.#isOver = true;
  }

  step(event: ReplicaEvent): void {
    if (this.#isOver) return;
    if (event.kind === 'message' && event.message.kind === 'claim-granted') {
      this.#init.epochs.granted(this.state.peerByLink.get(event.link)?.name ?? null);
    }
    this.#perform(stepReplica(this.state, event), event.nowMs);
  }

  /** Syncs the next `count` items, and notifies the core. */
  sync(count: number, nowMs: number): void {
    const { disk } = this.#init;
    const transitions = disk.sync(count);
    this.step({ kind: 'durable', length: disk.length, transitions, nowMs });
  }

  /** Sends a message, and checks that it reports only durable state (rule A2). */
  send(link: LinkId, message: Travelling): void {
    const { disk, epochs, surroundings } = this.#init;
    surroundings.send(link, message);
    this.#note(epochs.faultsOf(disk, message));
    this.#note(faultsOfMessage(this.state, disk, message));
  }

  #perform(effects: readonly ReplicaEffect[], nowMs: number): void {
    const { service, surroundings } = this.#init;
    const body = this.#carryOut(effects);
    if (this.#isOver) return;
    surroundings.done(effects);
    if (body === null || this.#isOver) return;
    const { result, fault } = service.execute(body);
    this.#note(fault);
    surroundings.executed(result);
    this.step({ kind: 'executed', results: [result], nowMs });
  }

  /** Performs the effects, and returns the forced update to execute next, or null. */
  #carryOut(effects: readonly ReplicaEffect[]): UpdateBody | null {
    const { disk, service, surroundings } = this.#init;
    let toExecute: UpdateBody | null = null;
    for (const effect of effects) {
      if (this.#isOver) return null;
      switch (effect.kind) {
        case 'send':
          this.send(effect.link, effect.message);
          break;
        case 'append':
          this.#note(disk.write({ kind: 'record', record: effect.record }));
          break;
        case 'persist':
          this.#note(disk.write({ kind: 'transition', transition: effect.transition }));
          break;
        case 'apply':
          this.#note(service.apply(effect.body));
          break;
        case 'execute':
          if (toExecute !== null) this.#note('two forced updates are to be executed at once');
          toExecute = effect.body;
          break;
        case 'read': {
          const { link, query, basis } = effect;
          const outcome = service.read(query);
          this.send(link, { kind: 'answer', requestId: query.requestId, ...basis, outcome });
          break;
        }
        default:
          surroundings.outside(effect);
      }
    }
    return toExecute;
  }

  #note(found: string | readonly string[] | null = null): void {
    if (found === null) return;
    const { name } = this.state.self;
    for (const fault of typeof found === 'string' ? [`at ${name} ${found}`] : found) {
      this.#init.surroundings.broken(fault);
    }
  }
}
