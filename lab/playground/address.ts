/** Writes a run and the shown step into the fragment of an address, and reads them back. */

import { show } from '../../src/base/text/phrases.js';
import { ALL_ACTIONS, nameOfAction } from './actions.js';
import { SITUATIONS } from './situations.js';
import { type Plan, STEPS_MAX, type TimedAction } from './timeline.js';

export const ACTIONS_MAX = 100;
export const SEED_MAX = 999_999;

/** Has room for `ACTIONS_MAX` of the longest actions. */
const LENGTH_MAX = 2500;

const KEYS = ['situation', 'seed', 'actions', 'event', 'end'];
const ACTIONS = new Map(ALL_ACTIONS.map((action) => [nameOfAction(action), action]));

export interface Address {
  readonly plan: Plan;
  readonly step: number;
}

/** Its message says what is wrong with a link. */
export class LinkError extends Error {}

/** `event` counts the hidden steps too. The closing `end` exposes a link that was cut short. */
export function fragmentOf({ plan: { situation, seed, actions }, step }: Address): string {
  const named = actions.map(({ after, action }) => `${after}.${nameOfAction(action)}`);
  const list = named.length === 0 ? '' : `&actions=${named.join('_')}`;
  return `#situation=${situation.name}&seed=${seed}${list}&event=${step}&end`;
}

/** Throws a LinkError if the fragment is damaged or too long. An empty fragment is the first situation. */
export function addressOf(fragment: string): Address {
  if (fragment.length > LENGTH_MAX)
    throw new LinkError(
      `it has ${fragment.length} characters, and at most ${LENGTH_MAX} are allowed`,
    );
  const fields = new URLSearchParams(fragment.replace(/^#/, ''));
  if (fields.size > 0 && !fields.has('end')) throw new LinkError('its end is missing');
  for (const key of fields.keys()) {
    if (!KEYS.includes(key)) throw new LinkError(`it has the unknown part ${show(key)}`);
    if (fields.getAll(key).length > 1) throw new LinkError(`it has the part ${show(key)} twice`);
  }
  const name = fields.get('situation') ?? SITUATIONS[0].name;
  const situation = SITUATIONS.find((each) => each.name === name);
  if (situation === undefined) throw new LinkError(`there is no situation ${show(name)}`);
  const list = fields.get('actions');
  return {
    plan: {
      situation,
      seed: wholeNumber('the seed', fields.get('seed') ?? '1', SEED_MAX),
      actions: list === null ? [] : actionsOf(list.split('_')),
    },
    step: wholeNumber('the event', fields.get('event') ?? '0', STEPS_MAX),
  };
}

function actionsOf(texts: readonly string[]): TimedAction[] {
  if (texts.length > ACTIONS_MAX)
    throw new LinkError(`it has ${texts.length} actions, and at most ${ACTIONS_MAX} are allowed`);
  let last = -1;
  return texts.map((text) => {
    const [step = '', ...name] = text.split('.');
    const action = ACTIONS.get(name.join('.'));
    if (action === undefined) throw new LinkError(`there is no action ${show(text)}`);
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
