/** Each prepared situation shows what its title promises, on the real cores. */

import { expect } from 'chai';
import { addressOf } from '../../lab/playground/address.js';
import { contentsOf } from '../../lab/playground/message-contents.js';
import { storyOf } from '../../lab/playground/story.js';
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
    const { arrows } = storyOf(steps, () => true).diagram;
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
    expect(record?.join(' ')).to.match(/^record rm-1:2 update Ann:2, .*"stars":5.*on rm-1:1$/);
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
      'rm-1 receives a heartbeat from rm-3, notes that rm-3 has rm-1:1 rm-2:1 and may discard records rm-1:1 and rm-2:1.',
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
      return kill?.host;
    });
    expect(new Set(killed).size).to.be.greaterThan(1);
  });
});
