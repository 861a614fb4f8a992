/** Each exercise can be solved by the rules of the course, and can be failed, in every variant. */

import { expect } from 'chai';
import { addressOf, fragmentOf } from '../../lab/playground/address.js';
import { EXERCISES } from '../../lab/playground/exercises/index.js';
import { Player } from '../../lab/playground/player.js';
import { featureOf, isPossibleIn } from '../../lab/playground/script.js';
import { GOALS, type Moves, PREDICTIONS, sheetOf } from './solutions.js';

/** `PLAYGROUND_VARIANTS=300` tries more. */
const VARIANTS = Array.from(
  { length: Number(process.env['PLAYGROUND_VARIANTS'] ?? 8) },
  (_, index) => index + 1,
);

const opened = (name: string, variant: number): Player =>
  new Player(`#exercise=${name}&variant=${variant}&end`);

/** Returns the verdict once nothing more happens. */
function play(player: Player, moves: Moves): string | undefined {
  const runOn = (isDone: () => boolean): void => {
    for (let count = 0; count < 60 && !isDone() && player.step.kind !== 'idle'; count++)
      player.forward();
  };
  for (const [at, move] of moves.entries()) {
    if (move instanceof RegExp) runOn(() => move.test(player.step.sentence));
    else {
      expect(
        isPossibleIn(player.situation, move) && player.has(featureOf(move)),
        `a control for ${move.verb}`,
      ).to.equal(true);
      player.act(move);
      if (!(moves[at + 1] instanceof RegExp)) player.skip();
    }
  }
  runOn(() => player.verdict?.state !== 'open');
  return player.verdict?.state;
}

describe("the playground's exercises", function () {
  this.timeout(15_000 * VARIANTS.length);

  it('all have a solution here, and cover four chapters and the election', () => {
    expect(EXERCISES.map(({ name }) => name)).to.have.members(
      Object.keys({ ...PREDICTIONS, ...GOALS }),
    );
    expect([...new Set(EXERCISES.map(({ chapter }) => chapter))]).to.deep.equal([1, 2, 3, 4, 6]);
  });

  for (const [name, solve] of Object.entries(PREDICTIONS)) {
    it(`“${name}” accepts only the answer that the rules give, which varies`, () => {
      const answers = VARIANTS.map((variant) => {
        const player = opened(name, variant);
        const right = solve(sheetOf(player));
        player.forward();
        expect([player.index, player.verdict?.state]).to.deep.equal([0, 'open']);
        player.answer = right;
        expect(
          player.verdict?.state,
          `variant ${variant}: ${right.join()}, ${player.verdict?.heading}`,
        ).to.equal('solved');
        for (const [field, number] of right.entries()) {
          player.answer = right.with(field, number === 0 ? 1 : number - 1);
          expect(player.verdict?.state, `variant ${variant}`).to.equal('failed');
        }
        const lesson = player.situation.end?.lesson ?? '';
        expect(player.verdict?.reason.replace(lesson, '').replaceAll(/\w+-\d/g, ''))
          .to.match(/\d/)
          .and.not.to.match(/undefined|NaN|\[\]/);
        return right.join();
      });
      expect(new Set(answers).size).to.be.greaterThan(1);
    });
  }

  for (const [name, solve] of Object.entries(GOALS)) {
    it(`“${name}” is solved by its solution, and not if any action is left out`, () => {
      for (const variant of VARIANTS) {
        const player = opened(name, variant);
        const moves = solve(sheetOf(player));
        expect(play(player, moves), `variant ${variant}`).to.equal('solved');
        const actions = moves.filter((move) => !(move instanceof RegExp));
        const left = moves.indexOf(actions[variant % actions.length] as Moves[number]);
        expect(
          play(opened(name, variant), moves.toSpliced(left, 1)),
          `variant ${variant} without move ${left}`,
        ).to.equal('open');
      }
    });
  }

  it('fail a solution with too many actions, until the student goes back', () => {
    const player = opened('wait', 1);
    const moves = GOALS['wait']?.(sheetOf(player)) ?? [];
    const idle = Array.from({ length: 3 }, () => ({ verb: 'read', client: 'Ann' }) as const);
    expect(play(player, [...idle, ...moves])).to.equal('failed');
    player.reset();
    expect(play(player, moves)).to.equal('solved');
  });

  it('begin even if the set-up leaves no connection', () => {
    expect(sheetOf(opened('copies', 47)).reached('fe-1')).to.deep.equal([]);
  });

  it('name the right primary if the absent processes have changed the first election', () => {
    for (const [name, place] of [
      ['depose', 0],
      ['survivors', 1],
    ] as const) {
      const { names, replica } = sheetOf(opened(name, 57));
      expect(replica(names[place]).isPrimary, name).to.equal(true);
    }
  });

  it('accept other solutions than the usual one', () => {
    const player = opened('twice', 2);
    const [update = /$/] = GOALS['twice']?.(sheetOf(player)) ?? [];
    play(player, [update, /that the update is done/]);
    player.goTo(player.timeline.steps.findIndex(({ sentence }) => sentence.includes('is done')));
    const reply = player.step.sent[0]?.id ?? 0;
    expect(play(player, [{ verb: 'drop', message: reply }])).to.equal('solved');
  });

  it('do not take a read that overlaps the rating for a stale read', () => {
    const player = opened('stale', 1);
    const [, latest] = sheetOf(player).stars;
    player.act({ verb: 'read', client: 'Ann' });
    expect(play(player, [{ verb: 'rate', client: 'Ann', stars: latest }])).to.equal('open');
  });

  it('replay a solution or an answer from its link', () => {
    const [goal, prediction] = [opened('stale', 7), opened('merge', 7)];
    play(goal, GOALS['stale']?.(sheetOf(goal)) ?? []);
    prediction.answer = PREDICTIONS['merge']?.(sheetOf(prediction)) ?? null;
    for (const { address } of [goal, prediction])
      expect(new Player(fragmentOf(address)).verdict?.state).to.equal('solved');
  });

  it('draw a variant if the link has none, and keep it in the address', () => {
    const player = new Player('#exercise=merge&end', () => 4711);
    expect(fragmentOf(player.address)).to.equal('#exercise=merge&variant=4711&event=0&end');
  });

  it('let no link skip the answer, or use a control that the exercise lacks', () => {
    expect(addressOf('exercise=merge&event=5&end').step).to.equal(0);
    for (const [link, message] of Object.entries({
      'exercise=depose&actions=0.kill.rm-1': 'the exercise does not allow the action "0.kill.rm-1"',
      'exercise=concurrent&actions=0.open.Ann.fe-2': 'there is no action',
      'exercise=covers&answer=4': 'the answer "4" does not fit the exercise',
      'exercise=merge&answer=1.2': 'does not fit',
      'exercise=merge&answer=1.x.2': 'does not fit',
      'exercise=wait&answer=1': 'does not fit',
      'exercise=none': 'there is no exercise "none"',
      'exercise=wait&seed=1': 'it has the unknown part "seed"',
    }))
      expect(() => addressOf(`${link}&end`), link).to.throw(message);
  });
});
