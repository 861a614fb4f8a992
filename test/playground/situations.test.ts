/** Each prepared situation shows what its title promises, on the real cores. */

import { expect } from 'chai';
import { addressOf } from '../../lab/playground/address.js';
import { LINKS } from '../../lab/playground/cast.js';
import { contentsOf } from '../../lab/playground/message-contents.js';
import { diagramOf } from '../../lab/playground/diagram.js';
import { ruleOf } from '../../lab/playground/narration/rules.js';
import { isPlain, linksOf } from '../../lab/playground/script.js';
import { SITUATIONS } from '../../lab/playground/situations.js';
import { type Step, Timeline } from '../../lab/playground/timeline.js';

/** Plays a situation up to its lesson, and returns the steps that are not hidden. */
function play(name: string, seed = 1): Step[] {
  const { steps } = new Timeline(addressOf(`situation=${name}&seed=${seed}&end`).plan);
  expect(steps.at(-1)?.kind, `the end of ${name} with seed ${seed}`).to.equal('lesson');
  return steps.filter(({ isRoutine }) => !isRoutine);
}

const sentencesOf = (steps: readonly Step[], form: RegExp): string[] =>
  steps.map(({ sentence }) => sentence).filter((sentence) => form.test(sentence));

const replicasAt = (step: Step | undefined) => Object.values(step?.scene.replicas ?? {});

function stepOn(steps: readonly Step[], topic: Step['topic']): Step {
  const step = steps.find((each) => each.topic === topic);
  if (step === undefined) throw new Error(`no step is about ${topic}`);
  return step;
}

describe("the playground's situations", () => {
  it('begin with the problem, in words that need no timestamps', () => {
    const problem = SITUATIONS.filter(isPlain);
    expect(problem).to.deep.equal(SITUATIONS.slice(0, 4));
    const runs = problem.map(({ name }) => play(name));
    expect(
      runs.map((steps) => steps.findLast(({ outcomes }) => outcomes.length > 0)?.sentence),
    ).to.deep.equal([
      'Ann gets the reply “stored on 1 disk”.',
      'Ann gets the error “service unavailable”.',
      'Bob reads “Ann 4★”.',
      'Ann reads “Ann 2★”.',
    ]);
    expect(runs.map(([first]) => replicasAt(first).length)).to.deep.equal([1, 1, 2, 2]);
    for (const { sentence, topic } of runs.flat())
      expect(`${sentence} ${topic && ruleOf(topic, true)}`).not.to.match(
        /timestamp|prev\b|record|heartbeat/,
      );
  });

  it('show the paper’s protocol before aliases and alternative timestamps', () => {
    for (const { name } of SITUATIONS.slice(
      4,
      SITUATIONS.findIndex((each) => each.name === 'update'),
    )) {
      for (const { sentence, topic } of play(name))
        expect(`${sentence} ${topic && ruleOf(topic, false)}`, name).not.to.match(
          /no body|alias|alternative|needs either|2 disks/,
        );
    }
    expect(sentencesOf(play('cure'), /^Ann reads/)).to.deep.equal(['Ann reads “Ann 5★”.']);
  });

  it('gossip a record again whose message was dropped, and draw the loss', () => {
    const steps = play('drop');
    expect(sentencesOf(steps, /gossips record rm-1:1/)).to.have.length(2);
    const { arrows } = diagramOf(steps, () => true, LINKS, 600);
    expect(arrows.filter(({ kind }) => kind === 'gossip').map(({ fate }) => fate)).to.deep.equal([
      'lost',
      'delivered',
    ]);
  });

  it('give a fresh read the rating that a causal read has missed', () => {
    expect(sentencesOf(play('fresh'), /^Bob reads/)).to.deep.equal([
      'Bob reads “no ratings”.',
      'Bob reads “Ann 5★”.',
    ]);
  });

  it('keep the later of two writes, in whichever order they arrive', () => {
    const steps = play('conflict');
    const remarks = steps.flatMap(({ sentence }) => /It .* pm/.exec(sentence)?.[0] ?? []);
    expect(remarks).to.have.members(['It keeps 9 pm', 'It changes to 9 pm']);
    expect(replicasAt(steps.at(-1)).map((replica) => replica?.show?.hour)).to.deep.equal([9, 9]);
  });

  it('draw a whole partition, with its cut and its timestamps', () => {
    const links = linksOf(addressOf('situation=partition&end').plan.situation);
    const { width, lanes, stretches, dots } = diagramOf(play('partition'), () => true, links, 620);
    expect(width).to.be.at.most(620);
    expect(stretches.map(({ state, lane }) => [state, lanes[lane], lanes[lane + 1]])).to.deep.equal(
      [['cut', 'rm-2', 'rm-3']],
    );
    const labels = dots.filter(({ lane }) => lanes[lane] === 'Bob').map(({ label }) => label);
    expect(labels.filter((label) => label !== '')).to.deep.equal([
      '2★',
      '[0,0,1]',
      'read',
      'read',
      '[1,1,1]',
    ]);
  });

  it('follow one update, which has two records and executes once at each replica', () => {
    const steps = play('update');
    expect(sentencesOf(steps, /accepts it as record/)).to.have.length(2);
    const executors = steps.filter(({ sentence }) => sentence.includes('executes update Ann:1'));
    expect(executors.map(({ host }) => host)).to.have.members(['rm-1', 'rm-2', 'rm-3']);
    for (const replica of replicasAt(steps.at(-1))) {
      expect(replica?.ratings).to.deep.equal({ Ann: 4 });
      expect(replica?.inspection.valueTimestamp).to.deep.equal([1, 1, 0]);
    }
    expect(stepOn(steps, 'second').sentence).to.include('(no body)');
    expect(stepOn(steps, 'either').sentence).to.include('needs either rm-1:1 or rm-2:1');
    const { arrows } = diagramOf(steps, () => true, LINKS, 600);
    expect(arrows).to.have.length(steps.filter(({ received }) => received !== null).length);
    expect(arrows.filter(({ kind }) => kind === 'gossip')).to.have.length(4);
  });

  it('let a query wait, and name the column in which the replica is behind', () => {
    const steps = play('fetch');
    const { sentence, vectors, scene } = stepOn(steps, 'waits');
    expect(sentence).to.include('rm-3 waits: the query needs rm-1:2, and it has rm-1:1');
    expect(vectors).to.deep.equal([
      { title: 'prev of the query', counts: [2, 0, 0], marked: [0] },
      { title: 'value timestamp', counts: [1, 0, 0], marked: [] },
    ]);
    expect(scene.replicas['rm-3']?.inspection.requests.total).to.equal(1);
    expect(stepOn(steps, 'resumes').sentence).to.include('answers fe-2');
    const answer = steps.find(({ received }) => received?.parcel?.kind === 'fetched');
    const [record] = contentsOf(scene, answer?.received?.parcel ?? null).fields;
    expect(record?.join(' ')).to.match(/^record rm-1:2 update Ann:2, rate 5★; depends on rm-1:1$/);
    expect(sentencesOf(steps, /^Ann reads/)).to.deep.equal(['Ann reads “Ann 5★”.']);
  });

  it('give a stale answer to a client whose query has no timestamp', () => {
    const steps = play('stale');
    const query = steps.find(({ received }) => received?.parcel?.kind === 'client-query');
    expect(query?.received?.parcel).to.have.nested.property('prev.size', 0);
    expect(sentencesOf(steps, /^rm-3 waits/)).to.deep.equal([]);
    expect(sentencesOf(steps, /^Ann reads/)).to.deep.equal(['Ann reads “Ann 2★”.']);
  });

  it('retry an update at another front end, without a further record', () => {
    const steps = play('retry');
    expect(stepOn(steps, 'retry').sentence).to.include('retries update Ann:1 at fe-2');
    expect(sentencesOf(steps, /knows this id already/)).to.have.length(2);
    for (const replica of replicasAt(steps.at(-1)))
      expect(replica?.inspection.log.total).to.equal(2);
  });

  it('hold a record back until its dependency arrives', () => {
    const steps = play('dependency');
    const { sentence, scene } = stepOn(steps, 'early');
    expect(sentence).to.include('holds rm-2:1 back until it has rm-1:1');
    expect(scene.replicas['rm-3']?.ratings).to.deep.equal({});
    expect(
      sentencesOf(steps, /^rm-3 .*executes update Ann:1 and executes update Bob:1/),
    ).to.have.length(1);
  });

  it('work on both sides of a partition, and merge afterwards', () => {
    expect(sentencesOf(play('partition'), /^Bob reads/)).to.deep.equal([
      'Bob reads “Bob 2★”.',
      'Bob reads “Ann 5★, Bob 2★”.',
    ]);
  });

  it('keep records through a snapshot until every peer has reported them', () => {
    const steps = play('discard');
    expect(sentencesOf(steps, /^rm-1 .*(snapshot|discard)/)).to.deep.equal([
      'rm-1 saves a snapshot, but keeps records rm-1:1 and rm-2:1, which rm-3 may lack.',
      'rm-1 receives a heartbeat from rm-3, notes that rm-3 has (rm-1:1 rm-2:1) and may discard records rm-1:1 and rm-2:1.',
      'rm-1 saves a snapshot.',
      'rm-1 discards records rm-1:1 and rm-2:1.',
    ]);
    expect(stepOn(steps, 'release').sentence).to.include('rm-1 and rm-3 is open');
    const totals = replicasAt(steps.at(-1)).map((replica) => replica?.inspection.log.total);
    expect(totals).to.deep.equal([0, 2, 2]);
  });

  it('elect another primary, whichever replica the seed makes the first', () => {
    const killed = [1, 2, 3].map((seed) => {
      const steps = play('election', seed);
      const [, kill] = steps;
      expect(replicasAt(kill).some((replica) => replica?.isPrimary)).to.equal(false);
      expect(sentencesOf(steps, /becomes the primary/)).not.to.be.empty;
      expect(sentencesOf(steps, /ticket bought, 9 left/)).to.have.length(1);
      const orders = replicasAt(steps.at(-1)).flatMap((replica) => replica?.order ?? []);
      for (const { entries, commit } of orders)
        expect([entries.map(({ kind }) => kind), commit]).to.deep.equal([
          ['no-op', 'no-op', 'update'],
          3,
        ]);
      return kill?.host;
    });
    expect(new Set(killed).size).to.be.greaterThan(1);
  });
});
