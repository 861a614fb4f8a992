/** The playground's controls and links. */

import { expect } from 'chai';
import { ALL_ACTIONS, nameOfAction } from '../../lab/playground/actions.js';
import { ACTIONS_MAX, addressOf, fragmentOf, SEED_MAX } from '../../lab/playground/address.js';
import { EXERCISES } from '../../lab/playground/exercises/index.js';
import { Player } from '../../lab/playground/player.js';
import { SITUATIONS } from '../../lab/playground/situations.js';
import { STEPS_MAX } from '../../lab/playground/timeline.js';
import { SeededRandom } from '../../src/base/random.js';
import { labelOf } from '../../src/client/status/inspection-notes.js';
import { blocks, read } from '../docs/pages.js';

const stateOf = ({ step }: Player): string => JSON.stringify(step);

function forwardTo(player: Player, form: RegExp): void {
  for (let count = 0; !form.test(player.step.sentence); count++) {
    expect(count, `steps until ${form}`).to.be.below(100);
    player.forward();
  }
}

describe("the playground's player", () => {
  it('shows the same states going back, going forwards, and from the link', () => {
    const random = new SeededRandom(5);
    const player = new Player('#situation=free&seed=7&end');
    const states = new Map<number, string>();
    for (let count = 0; count < 40; count++) {
      if (count % 5 > 0) player.forward();
      else if (count % 10 === 0) player.act({ verb: 'rate', client: 'Ann', stars: 1 + count / 10 });
      else player.act(random.pick(ALL_ACTIONS));
      states.set(player.index, stateOf(player));
    }
    expect(stateOf(new Player(fragmentOf(player.address)))).to.equal(stateOf(player));
    // Each action has replayed the cores, so the earlier states come from another run.
    for (const [index, state] of [...states].toReversed()) {
      expect([player.index, stateOf(player)]).to.deep.equal([index, state]);
      player.back();
    }
    for (const state of states.values()) {
      player.forward();
      expect(stateOf(player)).to.equal(state);
    }
  });

  it('drops the later actions when a student acts at an earlier step', () => {
    const player = new Player('#situation=free&actions=0.rate.Ann.4_3.kill.rm-1&event=2&end');
    player.act({ verb: 'read', client: 'Bob' });
    expect(fragmentOf(player.address)).to.include('actions=0.rate.Ann.4_2.read.Bob&event=3');
  });

  it('delivers the messages of a held link when it opens, and loses those of a cut link', () => {
    for (const [verb, frontend] of [
      ['hold', 'fe-1'],
      ['cut', 'fe-2'],
    ] as const) {
      const player = new Player('#situation=free&actions=0.rate.Ann.4&event=1&end');
      player.act({ verb, link: ['Ann', 'fe-1'] });
      if (verb === 'hold') player.act({ verb: 'open', link: ['Ann', 'fe-1'] });
      forwardTo(player, /^fe-\d sends update/);
      expect(player.step.host).to.equal(frontend);
    }
  });

  it('lets a client leave a silent front end', () => {
    const player = new Player('#situation=free&actions=0.hold.Ann.fe-1_1.rate.Ann.4&event=2&end');
    forwardTo(player, /^Ann connects to fe-2 and retries update Ann:1/);
  });

  it('restarts a killed replica from its disk, with a new column', () => {
    const player = new Player('#situation=update&end');
    forwardTo(player, /^Ann gets the reply/);
    player.act({ verb: 'kill', replica: 'rm-1' });
    expect(player.step.scene.replicas['rm-1']).to.equal(null);
    player.act({ verb: 'start', replica: 'rm-1' });
    expect(player.step.scene.replicas['rm-1']?.ratings).to.deep.equal({ Ann: 4 });
    const { scene } = player.step;
    const labels = scene.origins.map((origin) => labelOf(scene, origin));
    expect(labels).to.deep.equal(['rm-1~1', 'rm-1~2', 'rm-2', 'rm-3']);
    for (const replica of Object.values(scene.replicas))
      expect(replica?.inspection.origins).to.deep.equal(scene.origins);
    expect(scene.replicas['rm-3']?.inspection.valueTimestamp).to.deep.equal([1, 0, 1, 0]);
  });

  it('says once why a fetch brings nothing, and goes on to the client’s error', () => {
    for (const [action, reason] of [
      ['6.kill.rm-1', 'rm-1 is down'],
      ['15.cut.rm-1.rm-3', 'its link to rm-1 is cut'],
    ]) {
      const player = new Player(`#situation=fetch&actions=${action}&end`);
      forwardTo(player, /^Ann gets the error/);
      const shown = player.timeline.steps.slice(0, player.index).filter(player.isShown);
      expect(
        shown.map(({ sentence }) => sentence).filter((text) => text.includes('receives no record')),
      ).to.deep.equal([
        `rm-3 receives no record from rm-2 and reaches no replica that has rm-1:2: ${reason} and gossip is off.`,
      ]);
    }
  });

  it('hides the repeats of a fresh read that cannot get a second report', () => {
    const actions = '0.cut.fe-2.rm-1_1.cut.fe-2.rm-2_2.cut.Bob.fe-1_30.fresh.Bob';
    const player = new Player(`#situation=free&actions=${actions}&event=31&end`);
    forwardTo(player, /^Bob gets the error/);
    const shown = player.timeline.steps.slice(0, player.index).filter(player.isShown);
    expect(shown.filter(({ sentence }) => sentence.includes('sends the query'))).to.have.length(1);
  });

  it('hides heartbeats until they are asked for, and pauses at a lesson', () => {
    const player = new Player('#situation=update&end');
    player.toggle();
    while (player.isPlaying) player.playOn();
    expect(player.step.kind).to.equal('lesson');
    player.forward();
    expect(player.isScriptOver).to.equal(true);
    player.act({ verb: 'read', client: 'Ann' });
    expect(player.isScriptOver).to.equal(false);
    player.follow('#situation=free&end');
    player.forward();
    expect(player.step.kind).to.equal('idle');
    player.showsHeartbeats = true;
    player.goTo(0);
    player.forward();
    expect(player.step.sentence).to.include('sends a heartbeat');
  });

  it('turns from a lesson to the next situation, from the first screen to free play', () => {
    const player = new Player('');
    const names = new Set<string>();
    for (let count = 0; player.situation.end !== null && count < 1000; count++) {
      names.add(player.situation.name);
      player.next();
    }
    expect([...names, 'free']).to.deep.equal(SITUATIONS.map(({ name }) => name));
  });

  it('skips to the step at which no client waits and no message travels', () => {
    const player = new Player('#situation=free&actions=0.rate.Ann.4&event=1&end');
    player.skip();
    expect(player.step.sentence).to.include('Ann gets the reply');
  });

  it('loses only the dropped message, and replays that from the link', () => {
    const player = new Player('#situation=free&actions=0.rate.Ann.4&event=2&end');
    const [dropped, kept] = player.step.sent;
    player.act({ verb: 'drop', message: dropped?.id ?? 0 });
    const { step } = new Player(fragmentOf(player.address));
    expect(step.sentence).to.equal('The message “update” from fe-1 to rm-1 is lost.');
    expect(step.scene.trips.map(({ id }) => id)).to.deep.equal([kept?.id]);
  });

  it('plays only a little in advance of a run that never rests', () => {
    const player = new Player('#situation=free&actions=0.cut.rm-1.rm-3&event=1&end');
    expect(player.timeline.steps).to.have.length.below(350);
    expect(player.timeline.steps.at(-1)?.kind).to.equal('event');
  });

  it('refuses an action that would not fit into a link', () => {
    const actions = Array.from({ length: ACTIONS_MAX }, (_, after) => `${after}.forget.Ann`);
    const player = new Player(`#actions=${actions.join('_')}&event=${ACTIONS_MAX}&end`);
    player.act({ verb: 'read', client: 'Ann' });
    expect(player.problem).to.include('This run is full');
    player.back();
    player.act({ verb: 'read', client: 'Ann' });
    expect(player.problem).to.equal(null);
  });
});

describe("the playground's links", () => {
  it('hold the longest run', () => {
    const [longest] = ALL_ACTIONS.toSorted(
      (a, b) => nameOfAction(b).length - nameOfAction(a).length,
    );
    const actions = Array.from({ length: ACTIONS_MAX }, (_, index) => ({
      after: STEPS_MAX - ACTIONS_MAX + index,
      action: longest as (typeof ALL_ACTIONS)[number],
    }));
    const { situation } = addressOf('situation=dependency&end').plan;
    const address = {
      plan: { situation, seed: SEED_MAX, actions },
      step: STEPS_MAX,
      posed: null,
      answer: null,
    };
    expect(addressOf(fragmentOf(address))).to.deep.equal(address);
  });

  it("replay the manual's example", () => {
    const [link = ''] = blocks('docs/course/playground.md', 'text');
    const { step, problem } = new Player(link.trim().slice(link.indexOf('#')));
    expect([problem, step.kind, step.host]).to.deep.equal([null, 'action', 'Ann']);
  });

  it('are all in the manual, with their titles', () => {
    const page = read('docs/course/playground.md');
    const rows = [...page.matchAll(/^\| E?\d+\. (.*?) \| `(.*?)` \|/gm)].map(([, title, link]) => [
      title,
      link,
    ]);
    expect(rows).to.deep.equal([
      ...SITUATIONS.map(({ name, title }) => [title, `#situation=${name}&end`]),
      ...EXERCISES.map(({ name, title }) => [title, `#exercise=${name}&end`]),
    ]);
  });

  it('of 0.4.0 show the step that they showed then', () => {
    const shown = JSON.parse(read('test/playground/links-0.4.0.json')) as Record<string, string>;
    for (const [link, then] of Object.entries(shown)) {
      const { kind, host, scene } = new Player(link).step;
      const values = Object.values(scene.replicas).map(
        (replica) => replica?.inspection.valueTimestamp.join() ?? 'down',
      );
      expect([kind, host, scene.nowMs, ...values].join(' '), link).to.equal(then);
    }
  });

  it('are refused wherever they are cut short', () => {
    const link = fragmentOf(addressOf('situation=free&actions=0.rate.Ann.4&event=92&end'));
    for (let length = 2; length < link.length; length++)
      expect(() => addressOf(link.slice(0, length))).to.throw('its end is missing');
  });

  const tooMany = Array.from({ length: ACTIONS_MAX + 1 }, (_, after) => `${after}.read.Ann`);
  const DAMAGED = {
    'situation=nothing': 'there is no situation "nothing"',
    'situation=free&se': 'it has the unknown part "se"',
    'event=1&event=2': 'it has the part "event" twice',
    'actions=0.rate.Ann.6&event=1': 'there is no action "0.rate.Ann.6"',
    'actions=0.cut.Ann.rm-1&event=1': 'there is no action',
    'situation=server&actions=0.rate.Bob.4&event=1': 'there is no action',
    'actions=2.read.Ann_2.read.Bob&event=1': 'the action "2.read.Bob" is out of order',
    [`actions=${STEPS_MAX}.read.Ann&event=1`]:
      'the event of an action must be a whole number up to 2999',
    'seed=-1': 'the seed must be a whole number up to 999999, not "-1"',
    [`event=${STEPS_MAX + 1}`]: 'the event must be a whole number up to 3000',
    [`actions=${tooMany.join('_')}&event=1`]: 'it has 101 actions, and at most 100 are allowed',
    [`seed=${'0'.repeat(2500)}`]: 'it has 2509 characters, and at most 2500 are allowed',
  };

  it('say what is wrong if they are damaged or too long', () => {
    for (const [fragment, message] of Object.entries(DAMAGED))
      expect(() => addressOf(`${fragment}&end`), fragment).to.throw(message);
  });
});
