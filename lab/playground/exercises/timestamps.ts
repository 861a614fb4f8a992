/** Exercises for chapter 1: covering, merging and concurrent timestamps. */

import { REPLICAS } from '../cast.js';
import { countsText } from '../notation.js';
import { agreedAmong, atOnce, calm, cue, gossip, read } from '../script.js';
import type { Exercise } from './exercise.js';
import { hasTraced, seenAt, valueAt } from './observations.js';
import {
  between,
  isolate,
  OWN_FRONTENDS,
  route,
  scatter,
  shuffled,
  visit,
  write,
} from './set-up.js';

const covers: Exercise = {
  name: 'covers',
  title: 'Will the replica answer?',
  chapter: 1,
  vary(random) {
    const asked = random.pick(REPLICAS);
    const peers = REPLICAS.filter((name) => name !== asked);
    const seen = peers.filter(() => random.chance(1, 2));
    return {
      introduction: `Gossip is off. Ann has read at other replicas, and now sends a query to ${asked}.`,
      prompt: `Will ${asked} answer at once?`,
      features: ['timestamps', 'diagram'],
      isSparse: true,
      setUp: [
        ...[...OWN_FRONTENDS, ...scatter(random, 2), ...visit(...peers), gossip('off')],
        ...seen.flatMap((peer) => write(random, peer, between(random, 1, 2))),
        ...visit(...seen),
        ...scatter(random, 1),
        ...route('Ann', asked),
      ],
      cues: [cue(atOnce, read('Ann'))],
      end: {
        when: calm,
        lesson: `Compare Ann’s timestamp with the value timestamp of ${asked}, column by column. The query waits for each column in which Ann’s count is greater.`,
      },
      task: {
        kind: 'prediction',
        form: 'options',
        labels: [
          'It answers at once',
          ...peers.map((peer) => `It waits for records of ${peer}`),
          'It waits for records of both',
        ],
        observe(steps) {
          const lacking = steps.find(({ topic }) => topic === 'waits')?.vectors[0]?.marked ?? [];
          const [first, second] = peers.map((peer) => lacking.includes(REPLICAS.indexOf(peer)));
          return [Number(first) + 2 * Number(second)];
        },
        explain: ([first]) =>
          `Ann has ${countsText(seenAt(first, 'Ann'))}, and ${asked} has ${countsText(valueAt(first, asked))}.`,
      },
    };
  },
};

const merge: Exercise = {
  name: 'merge',
  title: 'Merge two timestamps',
  chapter: 1,
  vary(random) {
    const [one, other, third] = shuffled(random, REPLICAS);
    return {
      introduction: `Gossip has been off, and is now switched on. ${one} and ${other} reach each other, and ${third} reaches neither.`,
      prompt: `What will the value timestamp of ${one} be when the gossip is over?`,
      features: ['timestamps', 'diagram'],
      setUp: [
        ...[...OWN_FRONTENDS, ...scatter(random, 2), gossip('off')],
        ...REPLICAS.flatMap((name) => write(random, name, between(random, 1, 2))),
        ...visit(third, random.pick([one, other])),
        ...write(random, third, between(random, 1, 2)),
        ...isolate(third),
      ],
      isSparse: true,
      cues: [cue(atOnce, gossip('on'))],
      end: {
        when: agreedAmong([one, other]),
        lesson: `Both replicas end with the merge of their timestamps, which has the greater count of each column. The records that only ${third} has do not arrive.`,
      },
      task: {
        kind: 'prediction',
        form: 'fields',
        labels: REPLICAS,
        observe: (steps) => valueAt(steps.at(-1), one),
        explain: ([first]) =>
          `${one} has ${countsText(valueAt(first, one))}, and ${other} has ${countsText(valueAt(first, other))}.`,
      },
    };
  },
};

const concurrent: Exercise = {
  name: 'concurrent',
  title: 'Make two timestamps concurrent',
  chapter: 1,
  vary(random) {
    const [one, other] = shuffled(random, REPLICAS);
    const [shared, ofAnn, ofBob] = [
      between(random, 0, 1),
      between(random, 1, 2),
      between(random, 1, 2),
    ];
    const countsOf = (atOne: number, atOther: number) =>
      REPLICAS.map((name) => (name === one ? atOne : name === other ? atOther : 0));
    const wanted = [countsOf(shared + ofAnn, 0), countsOf(shared, ofBob)] as const;
    return {
      introduction: `Ann’s ratings go to ${one}, and Bob’s go to ${other}. Two timestamps are concurrent if neither covers the other.`,
      prompt: `Give ${one} the value timestamp ${countsText(wanted[0])} while ${other} has ${countsText(wanted[1])}.`,
      features: ['timestamps', 'diagram', 'rate', 'gossip', 'cut'],
      isSparse: true,
      setUp: [...OWN_FRONTENDS, ...route('Ann', one), ...route('Bob', other)],
      cues: [],
      end: null,
      task: {
        kind: 'goal',
        actionsMax: shared + ofAnn + ofBob + 3,
        hint: 'Each rating adds one to the column of the replica that accepts it. Switch gossip off once the two replicas have all the records that they should share.',
        lesson:
          'Each replica has a record that the other lacks, so neither is simply behind. A single number could not express that.',
        isReached: (step) =>
          [one, other].every((name, at) => valueAt(step, name).join() === wanted[at]?.join()),
      },
    };
  },
};

const wait: Exercise = {
  name: 'wait',
  title: 'Make Bob’s query wait',
  chapter: 1,
  vary(random) {
    const [behind, ahead] = shuffled(random, REPLICAS);
    const earlier = between(random, 0, 3);
    return {
      introduction: `fe-1 reaches only ${behind}, and fe-2 only ${ahead}. Bob uses fe-2, and moves to fe-1 if he loses that link.`,
      prompt: `Make a query of Bob wait at ${behind}.`,
      features: ['timestamps', 'diagram', 'rate', 'read', 'gossip', 'cut'],
      isSparse: true,
      setUp: [...write(random, ahead, earlier), ...route('Ann', behind), ...route('Bob', ahead)],
      cues: [],
      end: null,
      task: {
        kind: 'goal',
        actionsMax: 6,
        hint: `Bob must have seen a record that ${behind} lacks. Stop the gossip, and let Bob rate and get his reply. Then cut his link to fe-2.`,
        lesson:
          'The query carried Bob’s timestamp, so the replica could see that it was behind. It waits instead of giving an old answer.',
        isReached(step, steps) {
          if (step.host !== behind || !hasTraced(step, 'query waits')) return false;
          const passing = steps.find(({ sent }) => sent.some((trip) => trip === step.received));
          return passing?.received?.from === 'Bob';
        },
      },
    };
  },
};

export const ON_TIMESTAMPS = [covers, merge, concurrent, wait];
