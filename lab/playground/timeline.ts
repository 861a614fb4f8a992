/**
 * Plays a situation with a student's actions, and keeps every step. So a step back only selects an earlier step, and a
 * new action replays the cores from the seed.
 */

import { toTraceEvent } from '../../src/platform/observe/trace.js';
import type { TraceEvent } from '../../src/wire/messages.js';
import type { Action } from './actions.js';
import type { Trip } from './trips.js';
import { type Narration, narrate, narrateAction } from './narration.js';
import { type Scene, sceneOf } from './scene.js';
import type { Situation } from './situations.js';
import { type Happening, World } from './world.js';

/** Includes the hidden steps, of which an idle cluster takes about 15 a second. */
export const STEPS_MAX = 3000;

/** A run may never rest, as when a replica keeps asking for votes. So playing in advance ends at the first shown step after this many. */
const STEPS_AHEAD = 200;

/** Longer than any timeout of an election, so a cluster that is idle for this long stays idle. */
const IDLE_MS = 6000;

/** The time in which each action of a situation's set-up settles. */
const SETTLE_MS = 500;

export interface TimedAction {
  /** The index of the step that the action follows. */
  readonly after: number;
  readonly action: Action;
}

/** All that determines a run. */
export interface Plan {
  readonly situation: Situation;
  readonly seed: number;
  /** In the order of their steps. */
  readonly actions: readonly TimedAction[];
}

export interface Step extends Narration {
  /** `lesson` ends a script, and `idle` is a time with only routine steps. */
  readonly kind: 'introduction' | 'action' | 'event' | 'lesson' | 'idle';
  readonly scene: Scene;
  /** The process that has acted, or null. */
  readonly host: string | null;
  readonly received: Trip | null;
  readonly sent: readonly Trip[];
  readonly traces: readonly TraceEvent[];
}

export class Timeline {
  readonly plan: Plan;
  readonly #steps: Step[] = [];
  readonly #world: World;
  /** The scene after the latest happening, which may have been too slight for a step. */
  #scene: Scene;
  #nextCue = 0;
  #hasEnded = false;
  #eventfulAtMs: number;

  /** Plays all actions of the plan and at least `steps` steps, and continues towards the next lesson or idle time. */
  constructor(plan: Plan, steps = 0) {
    const { situation, seed, actions } = plan;
    this.plan = plan;
    this.#world = new World(seed);
    this.#settle();
    for (const action of situation.setUp) {
      this.#world.perform(action);
      this.#settle();
    }
    this.#scene = sceneOf(this.#world);
    this.#eventfulAtMs = this.#scene.nowMs;
    this.#remark('introduction', situation.introduction);
    this.#playBeyond(Math.max(steps, (actions.at(-1)?.after ?? 0) + 1));
  }

  get steps(): readonly Step[] {
    return this.#steps;
  }

  /** Plays on towards the next lesson or idle time. */
  extend(): void {
    this.#playBeyond(this.#steps.length);
  }

  /** Returns the timeline in which `action` follows a step. The student's later actions are dropped. */
  branch(after: number, action: Action): Timeline {
    const earlier = this.plan.actions.filter((each) => each.after < after);
    return new Timeline({ ...this.plan, actions: [...earlier, { after, action }] });
  }

  #playBeyond(index: number): void {
    const steps = this.#steps;
    const isFarEnough = (last: Step | undefined): boolean =>
      steps.length > index + STEPS_AHEAD ? last?.isRoutine === false : isRest(last);
    while (steps.length <= STEPS_MAX && (steps.length <= index || !isFarEnough(steps.at(-1))))
      this.#advance();
  }

  /** Runs for a while, and stops just after a round of heartbeats, so that the next round does not interrupt. */
  #settle(): void {
    const world = this.#world;
    const endMs = world.time.nowMs + SETTLE_MS;
    while (world.time.nowMs < endMs || world.trips.length === 0) world.runNext();
    while (world.trips.length > 0) world.runNext();
  }

  /** Adds one step. */
  #advance(): void {
    const { situation, actions } = this.plan;
    const index = this.#steps.length - 1;
    const progress = { scene: this.#scene, topic: this.#steps[index]?.topic ?? null };
    const own = actions.find(({ after }) => after === index);
    if (own !== undefined) return this.#perform(own.action);
    const cue = situation.cues[this.#nextCue];
    if (cue?.when(progress) === true) {
      this.#nextCue++;
      return this.#perform(cue.action(this.#scene));
    }
    if (cue === undefined && !this.#hasEnded && situation.end?.when(progress) === true) {
      this.#hasEnded = true;
      return this.#remark('lesson', situation.end.lesson);
    }
    while (!this.#runNext()) {
      if (this.#world.time.nowMs - this.#eventfulAtMs < IDLE_MS) continue;
      this.#scene = sceneOf(this.#world, this.#scene);
      return this.#remark(
        'idle',
        `${IDLE_MS / 1000} s pass with only routine messages, such as heartbeats.`,
      );
    }
  }

  #perform(action: Action): void {
    const moment = this.#momentOf(this.#world.perform(action));
    const host = 'client' in action ? action.client : 'replica' in action ? action.replica : null;
    this.#add('action', narrateAction(action, moment), { ...moment, host });
  }

  /** Runs one timer, and returns whether that made a step. */
  #runNext(): boolean {
    const happening = this.#world.runNext();
    const { host } = happening;
    if (host === null) return false;
    const narration = narrate({ ...this.#momentOf(happening), host });
    if (narration !== null) this.#add('event', narration, happening);
    return narration !== null;
  }

  #momentOf(happening: Happening) {
    const before = this.#scene;
    this.#scene = sceneOf(this.#world, before, happening.stepped);
    const parcel = happening.received?.parcel ?? null;
    const frontend = this.#world.frontends.find(({ name }) => name === happening.host);
    const isPending =
      parcel !== null && 'requestId' in parcel && frontend?.isPending(parcel.requestId) === true;
    return { ...happening, before, after: this.#scene, isPending };
  }

  #remark(kind: Step['kind'], sentence: string): void {
    const narration = { sentence, topic: null, vectors: [], isRoutine: false };
    this.#add(kind, narration, { host: null, received: null, sent: [], traces: [] });
  }

  #add(
    kind: Step['kind'],
    narration: Narration,
    happening: Omit<Happening, 'outcomes' | 'stepped'>,
  ): void {
    const { host, received, sent } = happening;
    const scene = this.#scene;
    const traces = happening.traces.map((trace) => toTraceEvent(trace, host ?? '', scene.nowMs));
    this.#steps.push({ kind, ...narration, scene, host, received, sent, traces });
    if (!narration.isRoutine) this.#eventfulAtMs = scene.nowMs;
  }
}

export const isRest = (step: Step | undefined): boolean =>
  step?.kind === 'lesson' || step?.kind === 'idle';
