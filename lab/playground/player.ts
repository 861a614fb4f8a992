/** The state of the playground's controls: which run and step are shown, and whether the run plays. */

import type { Action } from './actions.js';
import { ACTIONS_MAX, type Address, addressOf, LinkError } from './address.js';
import { isRest, type Step, STEPS_MAX, Timeline } from './timeline.js';

const FULL = 'This run is full. Go back a few steps, or choose a situation to start again.';

export class Player {
  timeline: Timeline;
  /** Counts hidden steps too. */
  index: number;
  isPlaying = false;
  showsHeartbeats = false;
  trouble: string | null = null;

  constructor(fragment: string) {
    const { plan, step } = this.#read(fragment);
    this.timeline = new Timeline(plan, step);
    this.index = step;
  }

  get step(): Step {
    return this.timeline.steps[this.index] as Step;
  }

  get address(): Address {
    return { plan: this.timeline.plan, step: this.index };
  }

  /** The indexes of the steps that the controls stop at. */
  get stops(): number[] {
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

  readonly isShown = (step: Step): boolean => this.showsHeartbeats || !step.isRoutine;

  /** Shows the step that a link names. */
  follow(fragment: string): void {
    this.#show(this.#read(fragment));
  }

  restart(change: Partial<Address['plan']>): void {
    this.trouble = null;
    this.#show({ plan: { ...this.timeline.plan, ...change, actions: [] }, step: 0 });
  }

  goTo(index: number): void {
    this.index = index;
    this.isPlaying = false;
    this.trouble = null;
  }

  back(): void {
    this.goTo(this.stops.findLast((index) => index < this.index) ?? 0);
  }

  forward(): void {
    this.goTo(this.#next());
    if (this.index === STEPS_MAX) this.trouble = FULL;
  }

  toggle(): void {
    if (this.isPlaying) this.isPlaying = false;
    else this.playOn();
  }

  /** Takes one step while playing, and pauses at a lesson or an idle time. */
  playOn(): void {
    this.forward();
    this.isPlaying = !isRest(this.step) && this.trouble === null;
  }

  act(action: Action): void {
    const earlier = this.timeline.plan.actions.filter(({ after }) => after < this.index);
    if (earlier.length === ACTIONS_MAX || this.index === STEPS_MAX) {
      this.trouble = FULL;
      return;
    }
    this.timeline = this.timeline.branch(this.index, action);
    this.index++;
    this.trouble = null;
  }

  #next(): number {
    const { timeline } = this;
    if (this.index === this.stops.at(-1)) timeline.extend();
    return this.stops.find((index) => index > this.index) ?? timeline.steps.length - 1;
  }

  #read(fragment: string): Address {
    try {
      this.trouble = null;
      return addressOf(fragment);
    } catch (error) {
      if (!(error instanceof LinkError)) throw error;
      this.trouble = `This link cannot be replayed: ${error.message}. Ask for the whole link again. The first situation is shown instead.`;
      return addressOf('');
    }
  }

  #show({ plan, step }: Address): void {
    this.timeline = new Timeline(plan, step);
    this.index = step;
    this.isPlaying = false;
  }
}
