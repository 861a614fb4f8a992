/**
 * Plays a situation with a student's actions, and keeps every step. So a step back only selects an earlier step, and a
 * new action replays the cores from the seed.
 */

import type { Action } from './actions.js';
import { type Narration, narrate, narrateAction } from './narration/narration.js';
import { type Scene, sceneOf } from './scene.js';
import { isPlain, type Situation } from './script.js';
import { FULL_CAST, type Happening, nothing, World } from './world.js';

/** Includes the hidden steps, of which an idle cluster takes about 15 a second. */
export const STEPS_MAX = 3000;

/** A run may never rest, as when a replica keeps asking for votes. So playing in advance ends at the first shown step after this many. */
const STEPS_AHEAD = 200;

/** Longer than any timeout of an election, so a cluster that is idle for this long stays idle. */
const IDLE_MS = 6000;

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

export interface Step extends Narration, Readonly<Omit<Happening, 'stepped'>> {
  /** `lesson` ends a script, and `idle` is a time with only routine steps. */
  readonly kind: 'introduction' | 'action' | 'event' | 'lesson' | 'idle';
  readonly scene: Scene;
  readonly action: Action | null;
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
    this.#world = new World(seed, situation.cast ?? FULL_CAST);
    this.#world.settle();
    for (const action of situation.setUp) {
      this.#world.perform(action);
      this.#world.settle();
    }
    for (const client of this.#world.clients) client.lastOutcome = null;
    this.#scene = sceneOf(this.#world);
    this.#eventfulAtMs = this.#scene.nowMs;
    this.#remark('introduction', situation.introduction);
    this.#playBeyond(Math.max(steps, (actions.at(-1)?.after ?? 0) + 1));
    if (actions.length === 0 && situation.end !== null) this.playScript();
  }

  get steps(): readonly Step[] {
    return this.#steps;
  }

  /** Plays on towards the next lesson or idle time. */
  extend(): void {
    this.#playBeyond(this.#steps.length);
  }

  /** Plays to the end of the script, and returns the steps up to its lesson. */
  playScript(): readonly Step[] {
    while (!this.#hasEnded && this.#steps.length <= STEPS_MAX) this.extend();
    return this.#steps.slice(0, this.#steps.findIndex(({ kind }) => kind === 'lesson') + 1);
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
      const rest = isPlain(situation)
        ? 'without news'
        : 'with only routine messages, such as heartbeats';
      return this.#remark('idle', `${IDLE_MS / 1000} s pass ${rest}.`);
    }
  }

  #perform(action: Action): void {
    const moment = this.#momentOf(this.#world.perform(action));
    const host = 'client' in action ? action.client : 'replica' in action ? action.replica : null;
    this.#add('action', narrateAction(action, moment), { ...moment, host }, action);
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
    const awaited =
      parcel !== null && 'requestId' in parcel ? frontend?.awaitedFor(parcel.requestId) : null;
    const scenes = { before, after: this.#scene };
    return { ...happening, ...scenes, awaited: awaited ?? null, situation: this.plan.situation };
  }

  #remark(kind: Step['kind'], sentence: string): void {
    const narration = { sentence, topic: null, vectors: [], isRoutine: false };
    this.#add(kind, narration, nothing());
  }

  #add(
    kind: Step['kind'],
    narration: Narration,
    { host, received, sent, traces, outcomes }: Happening,
    action: Action | null = null,
  ): void {
    const scene = this.#scene;
    this.#steps.push({ kind, ...narration, scene, action, host, received, sent, traces, outcomes });
    if (!narration.isRoutine) this.#eventfulAtMs = scene.nowMs;
  }
}

export const isRest = (step: Step | undefined): boolean =>
  step?.kind === 'lesson' || step?.kind === 'idle';
