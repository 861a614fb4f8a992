/** Writes a run and the shown step into the fragment of an address, and reads them back. */

import { show } from '../../src/base/text/phrases.js';
import { actionNamed, nameOfAction } from './actions.js';
import {
  type Answer,
  type Exercise,
  isWellFormed,
  type Posed,
  pose,
} from './exercises/exercise.js';
import { EXERCISES } from './exercises/index.js';
import { featureOf, isPossibleIn, type Situation } from './script.js';
import { FIRST_SITUATION, SITUATIONS } from './situations.js';
import { type Plan, STEPS_MAX, type TimedAction } from './timeline.js';

export const ACTIONS_MAX = 100;
export const SEED_MAX = 999_999;

/** Has room for `ACTIONS_MAX` of the longest actions. */
const LENGTH_MAX = 2500;

const SHARED_KEYS = ['actions', 'event', 'end'];
const SITUATION_KEYS = ['situation', 'seed', ...SHARED_KEYS];
const EXERCISE_KEYS = ['exercise', 'variant', 'answer', ...SHARED_KEYS];

/** The situation of a link that names none. */
const UNNAMED = 'update';

export interface Address {
  /** In an exercise, the seed is the variant. */
  readonly plan: Plan;
  readonly step: number;
  readonly posed: Posed | null;
  /** The student's answer to a prediction. */
  readonly answer: Answer | null;
}

/** Its message says what is wrong with a link. */
export class LinkError extends Error {}

export const startOf = (situation: Situation, seed: number): Address => ({
  plan: { situation, seed, actions: [] },
  step: 0,
  posed: null,
  answer: null,
});

export function startOfExercise(exercise: Exercise, variant: number): Address {
  const posed = pose(exercise, variant);
  return { ...startOf(posed.situation, variant), posed };
}

/** `event` counts the hidden steps too. The closing `end` exposes a link that was cut short. */
export function fragmentOf({
  plan: { situation, seed, actions },
  step,
  posed,
  answer,
}: Address): string {
  const named = actions.map(({ after, action }) => `${after}.${nameOfAction(action)}`);
  const parts = [
    posed === null
      ? `situation=${situation.name}&seed=${seed}`
      : `exercise=${situation.name}&variant=${seed}`,
    ...(answer === null ? [] : [`answer=${answer.join('.')}`]),
    ...(named.length === 0 ? [] : [`actions=${named.join('_')}`]),
  ];
  return `#${parts.join('&')}&event=${step}&end`;
}

/**
 * Throws a LinkError if the fragment is damaged or too long. An empty fragment is the story's start. If a link names an
 * exercise and no variant, `drawVariant` supplies the variant.
 */
export function addressOf(fragment: string, drawVariant: () => number = () => 1): Address {
  if (fragment.length > LENGTH_MAX)
    throw new LinkError(
      `it has ${fragment.length} characters, and at most ${LENGTH_MAX} are allowed`,
    );
  const fields = new URLSearchParams(fragment.replace(/^#/, ''));
  if (fields.size === 0) return startOf(FIRST_SITUATION, 1);
  if (!fields.has('end')) throw new LinkError('its end is missing');
  const keys = fields.has('exercise') ? EXERCISE_KEYS : SITUATION_KEYS;
  for (const key of fields.keys()) {
    if (!keys.includes(key)) throw new LinkError(`it has the unknown part ${show(key)}`);
    if (fields.getAll(key).length > 1) throw new LinkError(`it has the part ${show(key)} twice`);
  }
  const start = fields.has('exercise') ? exerciseIn(fields, drawVariant) : situationIn(fields);
  const list = fields.get('actions');
  const actions = list === null ? [] : actionsOf(list.split('_'), start);
  const step = wholeNumber('the event', fields.get('event') ?? '0', STEPS_MAX);
  const isUnanswered = start.posed?.task.kind === 'prediction' && start.answer === null;
  return { ...start, plan: { ...start.plan, actions }, step: isUnanswered ? 0 : step };
}

function situationIn(fields: URLSearchParams): Address {
  const name = fields.get('situation') ?? UNNAMED;
  const situation = SITUATIONS.find((each) => each.name === name);
  if (situation === undefined) throw new LinkError(`there is no situation ${show(name)}`);
  return startOf(situation, wholeNumber('the seed', fields.get('seed') ?? '1', SEED_MAX));
}

function exerciseIn(fields: URLSearchParams, drawVariant: () => number): Address {
  const name = fields.get('exercise');
  const exercise = EXERCISES.find((each) => each.name === name);
  if (exercise === undefined) throw new LinkError(`there is no exercise ${show(name)}`);
  const variant = wholeNumber(
    'the variant',
    fields.get('variant') ?? String(drawVariant()),
    SEED_MAX,
  );
  const start = startOfExercise(exercise, variant);
  const text = fields.get('answer');
  if (text === null) return start;
  const answer = text.split('.').map((part) => (/^\d+$/.test(part) ? Number(part) : Number.NaN));
  if (start.posed === null || !isWellFormed(start.posed.task, answer))
    throw new LinkError(`the answer ${show(text)} does not fit the exercise`);
  return { ...start, answer };
}

function actionsOf(
  texts: readonly string[],
  { plan: { situation }, posed }: Address,
): TimedAction[] {
  if (texts.length > ACTIONS_MAX)
    throw new LinkError(`it has ${texts.length} actions, and at most ${ACTIONS_MAX} are allowed`);
  let last = -1;
  return texts.map((text) => {
    const [step = '', ...name] = text.split('.');
    const action = actionNamed(name.join('.'));
    if (action === undefined || !isPossibleIn(situation, action))
      throw new LinkError(`there is no action ${show(text)}`);
    if (posed !== null && !situation.features.includes(featureOf(action)))
      throw new LinkError(`the exercise does not allow the action ${show(text)}`);
    const after = wholeNumber('the event of an action', step, STEPS_MAX - 1);
    if (after <= last) throw new LinkError(`the action ${show(text)} is out of order`);
    last = after;
    return { after, action };
  });
}

function wholeNumber(what: string, text: string, most: number): number {
  if (/^\d+$/.test(text) && Number(text) <= most) return Number(text);
  throw new LinkError(`${what} must be a whole number up to ${most}, not ${show(text)}`);
}
