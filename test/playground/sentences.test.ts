/** In free play, each sentence states only facts, its rule fits the step, and the map hides no message. */

import { expect } from 'chai';
import { type Action, ALL_ACTIONS, type Verb } from '../../lab/playground/actions.js';
import { addressOf, fragmentOf } from '../../lab/playground/address.js';
import { PROCESSES } from '../../lab/playground/cast.js';
import { mapLayoutOf, overlap, placeTrips } from '../../lab/playground/map-layout.js';
import { contentsOf } from '../../lab/playground/message-contents.js';
import { ruleOf } from '../../lab/playground/narration/rules.js';
import { type Step, type TimedAction, Timeline } from '../../lab/playground/timeline.js';
import { labelOfTrip } from '../../lab/playground/trips.js';
import { SeededRandom } from '../../src/base/random.js';
import { checkSentence, Facts, OCCASIONS } from './claims.js';

/** `PLAYGROUND_RUNS=500` tries more. */
const RUNS = Number(process.env['PLAYGROUND_RUNS'] ?? 5);

/** Repairs are more frequent than faults, so that the cluster mostly works. */
const VERBS: readonly Verb[] = [
  ...([
    'rate',
    'rate',
    'rate',
    'schedule',
    'read',
    'read',
    'fresh',
    'fresh',
    'take',
    'take',
    'forget',
  ] as const),
  ...([
    'hold',
    'cut',
    'cut',
    'open',
    'open',
    'open',
    'kill',
    'start',
    'start',
    'start',
    'snapshot',
    'gossip',
  ] as const),
];

/** Error codes, the protocol's own names of messages and fields, and values that have leaked into a text. */
const INTERNAL =
  /[A-Z]{4}|[a-z][A-Z]|frozen|claim|nack|no-op|\bop\b|lnv|epoch|serial|holders|!\d|rm-\d\.|undefined|null|NaN|object|[{}]/;

function randomRun(seed: number): Timeline {
  const random = new SeededRandom(seed);
  const actions: TimedAction[] = [];
  for (let after = 0; actions.length < 50; after += 1 + random.below(seed % 2 === 0 ? 8 : 25)) {
    const verb = random.pick(VERBS);
    const repairs = actions.flatMap(({ action }): Action[] =>
      verb === 'open' && 'link' in action ? [{ ...action, verb }] : [],
    );
    actions.push({
      after,
      action: random.pick(
        repairs.length > 0 ? repairs : ALL_ACTIONS.filter((each) => each.verb === verb),
      ),
    });
  }
  const { plan } = addressOf(`situation=free&seed=${seed}&end`);
  let timeline = new Timeline({ ...plan, actions });
  // The id of a message is known only from a run.
  for (let from = 0, drops = 0; drops < 2; drops++) {
    from += random.below(((actions.at(-1)?.after ?? 0) / 2) | 0);
    const after = timeline.steps.findIndex(
      ({ sent }, index) => index > from && sent.some(({ isRoutine }) => !isRoutine),
    );
    const message = timeline.steps[after]?.sent.find(({ isRoutine }) => !isRoutine)?.id;
    if (message === undefined) break;
    const others = timeline.plan.actions.filter((each) => each.after !== after);
    const all = [...others, { after, action: { verb: 'drop', message } } as const];
    timeline = new Timeline({
      ...plan,
      actions: all.sort((one, other) => one.after - other.after),
    });
    from = after;
  }
  return timeline;
}

function check(step: Step, before: Step): string[] {
  const { sentence, topic, scene, sent } = step;
  const facts = new Facts(step, before);
  const forms = checkSentence(facts);
  expect(topic === null || OCCASIONS[topic](facts), `the rule “${topic}” fits`).to.equal(true);
  const opened = sent.flatMap((trip) => [
    labelOfTrip(trip),
    ...contentsOf(scene, trip.parcel).fields.flat(),
  ]);
  for (const text of [sentence, topic === null ? '' : ruleOf(topic, false), ...opened])
    expect(text.replace(/(rm-\d)\.( |$)/g, '$1')).not.to.match(INTERNAL);
  const placed = placeTrips(
    mapLayoutOf(PROCESSES),
    scene,
    scene.trips.filter(({ isRoutine }) => !isRoutine),
  );
  expect(
    placed.filter((one) => placed.some((other) => one !== other && overlap(one, other))),
  ).to.deep.equal([]);
  return forms;
}

/** Returns the forms of all clauses. A failure names the link that shows it. */
function checkRun({ steps, plan }: Timeline): string[] {
  return steps.slice(1).flatMap((step, before) => {
    try {
      return check(step, steps[before] as Step);
    } catch (error) {
      const link = fragmentOf({ plan, step: before + 1, posed: null, answer: null });
      throw new Error(`${String(error)}\n${step.sentence}\n${link}`, { cause: error });
    }
  });
}

const runOf = (actions: string): Timeline =>
  new Timeline(addressOf(`situation=free&actions=${actions}&end`).plan);
const topicsOf = ({ steps }: Timeline, form: RegExp) => [
  ...new Set(steps.filter(({ sentence }) => form.test(sentence)).map(({ topic }) => topic)),
];

describe("the playground's sentences", function () {
  this.timeout(10_000 * RUNS);

  it('are true under random actions', () => {
    const forms = Array.from({ length: RUNS }, (_, index) => checkRun(randomRun(index + 1)));
    expect(new Set(forms.flat()).size).to.be.above(70);
  });

  it('explain the entries of a restart by the restart', () => {
    const run = runOf('0.rate.Ann.4_14.kill.rm-1_15.start.rm-1');
    checkRun(run);
    expect(topicsOf(run, /(receives|commits up to) entry/)).to.deep.equal(['restart']);
  });

  it('say why a front end holds an answer back', () => {
    const run = runOf('0.rate.Ann.4_13.read.Ann');
    checkRun(run);
    expect(topicsOf(run, /holds the reply back|to make a second copy/)).to.deep.equal(['sharing']);
  });

  it('say that a replica covers only the alternative timestamp', () => {
    const run = runOf('0.gossip.off_1.rate.Ann.4_20.read.Ann');
    checkRun(run);
    expect(topicsOf(run, /covers the alternative/)).to.deep.equal(['answers']);
  });

  it('explain a sale that is refused', () => {
    const run = runOf(Array.from({ length: 11 }, (_, after) => `${after}.take.Ann`).join('_'));
    run.extend();
    checkRun(run);
    expect(topicsOf(run, /sold out/)).to.deep.equal(['refused']);
  });
});
