/** The state of the playground's controls: which run and step are shown, and whether the run plays. */

import type { Action } from './actions.js';
import {
  ACTIONS_MAX,
  type Address,
  addressOf,
  LinkError,
  startOf,
  startOfExercise,
} from './address.js';
import type { Answer, Exercise, Posed } from './exercises/exercise.js';
import { type Verdict, verdictOf } from './exercises/verdict.js';
import { ALL_FEATURES, calm, type Feature, featureOf, type Situation } from './script.js';
import { SITUATIONS } from './situations.js';
import { isRest, type Step, STEPS_MAX, Timeline } from './timeline.js';

const FULL = 'This run is full. Go back a few steps, or choose a situation to start again.';

/** A run may never calm down, so a skip ends after this many shown steps. */
const SKIPPED_MAX = 100;

export class Player {
  timeline: Timeline;
  /** Counts hidden steps too. */
  index: number;
  posed: Posed | null;
  answer: Answer | null;
  isPlaying = false;
  showsHeartbeats = false;
  problem: string | null = null;
  readonly #drawVariant: () => number;

  constructor(fragment: string, drawVariant: () => number = () => 1) {
    this.#drawVariant = drawVariant;
    const { plan, step, posed, answer } = this.#read(fragment);
    this.timeline = new Timeline(plan, step);
    this.index = step;
    this.posed = posed;
    this.answer = answer;
  }

  get step(): Step {
    return this.timeline.steps[this.index] as Step;
  }

  get situation(): Situation {
    return this.timeline.plan.situation;
  }

  get address(): Address {
    return { plan: this.timeline.plan, step: this.index, posed: this.posed, answer: this.answer };
  }

  /** The indexes of the steps that the controls stop at. */
  get stops(): number[] {
    if (this.awaitsAnswer) return [0];
    const { steps } = this.timeline;
    return [...steps.keys()].filter(
      (index) => index === this.index || this.isShown(steps[index] as Step),
    );
  }

  /** The situation's lesson is reached, and no action has followed it. */
  get isScriptOver(): boolean {
    const steps = this.timeline.steps.slice(0, this.index + 1);
    const last = steps.findLast(({ kind }) => kind === 'lesson' || kind === 'action');
    return last?.kind === 'lesson';
  }

  /** The run of a prediction stays at its first step until the student has answered. */
  get awaitsAnswer(): boolean {
    return this.posed?.task.kind === 'prediction' && this.answer === null;
  }

  get verdict(): Verdict | null {
    return this.posed && verdictOf(this.posed.task, this.timeline, this.index, this.answer);
  }

  /** The situation with which the story continues, if a lesson is shown. */
  get sequel(): Situation | null {
    if (this.posed !== null || this.step.kind !== 'lesson') return null;
    return SITUATIONS[SITUATIONS.indexOf(this.situation) + 1] ?? null;
  }

  /** The situation that Back turns to, if a first step is shown. */
  get prequel(): Situation | null {
    if (this.posed !== null || this.index > 0) return null;
    return SITUATIONS[SITUATIONS.indexOf(this.situation) - 1] ?? null;
  }

  readonly isShown = (step: Step): boolean => this.showsHeartbeats || !step.isRoutine;

  /** A link can have actions for which its situation has no controls. The page then shows everything. */
  has(feature: Feature): boolean {
    const { situation, actions } = this.timeline.plan;
    const { features } = situation;
    const isBeyond = actions.some(({ action }) => !features.includes(featureOf(action)));
    return (isBeyond ? ALL_FEATURES : features).includes(feature);
  }

  /** Shows the step that a link names. */
  follow(fragment: string): void {
    this.#show(this.#read(fragment));
  }

  /** Keeps the seed, unless it was an exercise's variant. */
  begin(situation: Situation, seed = this.posed === null ? this.timeline.plan.seed : 1): void {
    this.problem = null;
    this.#show(startOf(situation, seed));
  }

  beginExercise(exercise: Exercise): void {
    this.problem = null;
    this.#show(startOfExercise(exercise, this.#drawVariant()));
  }

  /** Discards the student's actions and answer. */
  reset(): void {
    this.problem = null;
    this.#show({
      ...this.address,
      plan: { ...this.timeline.plan, actions: [] },
      step: 0,
      answer: null,
    });
  }

  goTo(index: number): void {
    this.index = index;
    this.isPlaying = false;
    this.problem = null;
  }

  back(): void {
    this.goTo(this.stops.findLast((index) => index < this.index) ?? 0);
  }

  /** Takes a step back, or turns from a first step to the lesson of the situation before. */
  previous(): void {
    const { prequel } = this;
    if (prequel === null) return this.back();
    this.begin(prequel);
    if (prequel.end !== null) this.goTo(this.timeline.playScript().length - 1);
  }

  forward(): void {
    if (this.awaitsAnswer) return;
    this.goTo(this.#next());
    if (this.index === STEPS_MAX) this.problem = FULL;
  }

  /** Takes a step, or turns from a lesson to the next situation. */
  next(): void {
    const { sequel } = this;
    if (sequel === null) this.forward();
    else this.begin(sequel);
  }

  /** Steps on until no client waits and no message travels, or until an exercise is decided. */
  skip(): void {
    const stateBefore = this.verdict?.state;
    for (let count = 0; count < SKIPPED_MAX; count++) {
      this.forward();
      const { step, problem, verdict } = this;
      if (isRest(step) || calm(step) || problem !== null || verdict?.state !== stateBefore) return;
    }
  }

  toggle(): void {
    if (this.isPlaying) this.isPlaying = false;
    else this.playOn();
  }

  /** Takes one step while playing, and pauses at a lesson, an idle time or a verdict. */
  playOn(): void {
    if (this.awaitsAnswer) return;
    const stateBefore = this.verdict?.state;
    this.forward();
    this.isPlaying =
      !isRest(this.step) && this.problem === null && this.verdict?.state === stateBefore;
  }

  act(action: Action): void {
    const earlier = this.timeline.plan.actions.filter(({ after }) => after < this.index);
    if (earlier.length === ACTIONS_MAX || this.index === STEPS_MAX) {
      this.problem = FULL;
      return;
    }
    this.timeline = this.timeline.branch(this.index, action);
    this.index++;
    this.problem = null;
  }

  #next(): number {
    const { timeline } = this;
    if (this.index === this.stops.at(-1)) timeline.extend();
    return this.stops.find((index) => index > this.index) ?? timeline.steps.length - 1;
  }

  #read(fragment: string): Address {
    try {
      this.problem = null;
      return addressOf(fragment, this.#drawVariant);
    } catch (error) {
      if (!(error instanceof LinkError)) throw error;
      this.problem = `This link cannot be replayed: ${error.message}. Ask for the whole link again. The first situation is shown instead.`;
      return addressOf('');
    }
  }

  #show({ plan, step, posed, answer }: Address): void {
    this.timeline = new Timeline(plan, step);
    this.index = step;
    this.posed = posed;
    this.answer = answer;
    this.isPlaying = false;
    this.showsHeartbeats &&= this.has('heartbeats');
  }
}
