/** Exercises for chapter 4: causal reads, fresh reads and conflicting writes. */

import { compareNames } from '../../../src/base/ids.js';
import { HOURS, STARS } from '../actions.js';
import { REPLICAS } from '../cast.js';
import { listOf, writeTimeText } from '../notation.js';
import { agreed, atOnce, calm, cue, forget, gossip, rate, read, schedule } from '../script.js';
import type { Exercise } from './exercise.js';
import { outcomesIn, replicaAt, seenAt, starsIn, valueAt } from './observations.js';
import { between, OWN_FRONTENDS, route, shuffled } from './set-up.js';

const causal: Exercise = {
  name: 'causal',
  title: 'What does a causal read return?',
  chapter: 4,
  vary(random) {
    const [source, asked] = shuffled(random, REPLICAS);
    const history = shuffled(random, STARS).slice(0, 4);
    const [gossiped, seen] = [between(random, 1, 3), between(random, 1, 4)];
    return {
      introduction: `Ann has given ${listOf(history.map((stars) => `${stars}★`))}, in the records ${source}:1 to ${source}:4. Gossip is off, so a replica fetches only what a query needs. Bob now reads at ${asked}.`,
      prompt: 'Which rating of Ann will Bob read?',
      features: ['timestamps', 'diagram'],
      isSparse: true,
      setUp: [
        ...[...OWN_FRONTENDS, ...route('Ann', source), ...route('Bob', source)],
        ...history.flatMap((stars, at) => [
          rate('Ann', stars),
          ...(at + 1 === seen ? [read('Bob')] : []),
          ...(at + 1 === gossiped ? [gossip('off')] : []),
        ]),
        ...route('Bob', asked),
      ],
      cues: [cue(atOnce, read('Bob'))],
      end: {
        when: calm,
        lesson: `The answer includes what Bob has seen and what ${asked} has, so the greater of their two counts decides. A causal read need not include Ann’s latest rating.`,
      },
      task: {
        kind: 'prediction',
        form: 'options',
        labels: history.map((stars) => `${stars}★`),
        observe: (steps) => [history.findIndex((stars) => stars === starsIn(outcomesIn(steps)[0]))],
        explain([first]) {
          const column = REPLICAS.indexOf(source);
          return `Bob has seen ${source}:${seenAt(first, 'Bob')[column]}, and ${asked} has ${source}:${valueAt(first, asked)[column]}.`;
        },
      },
    };
  },
};

const fresh: Exercise = {
  name: 'fresh',
  title: 'What does a fresh read return?',
  chapter: 4,
  vary(random) {
    const [first, second, third] = shuffled(random, REPLICAS);
    const [old, latest] = shuffled(random, STARS);
    const [holders, reached] = random.pick([
      [
        [first, second],
        [second, third],
      ],
      [[first], [first, second]],
      [[first], [second, third]],
      [[first], [second, third]],
      [[first, second], [first]],
      [[first, second], [third]],
    ] as const);
    return {
      introduction: `Gossip is off. Ann has changed her ${old}★ to ${latest}★, and ${listOf(holders.toSorted(compareNames))} stored that. Bob’s front end reaches only ${listOf(reached.toSorted(compareNames))}.`,
      prompt: 'What will Bob get from a fresh read?',
      features: ['timestamps', 'diagram'],
      isSparse: true,
      setUp: [
        ...[...OWN_FRONTENDS, ...route('Ann', ...holders), rate('Ann', old)],
        ...[gossip('off'), rate('Ann', latest), ...route('Bob', ...reached)],
      ],
      cues: [cue(atOnce, { verb: 'fresh', client: 'Bob' })],
      end: {
        when: calm,
        lesson:
          'A fresh read needs the reports of two replicas, and fails with fewer. It includes all that those two have. So it can only miss an update that was stored on one disk.',
      },
      task: {
        kind: 'prediction',
        form: 'options',
        labels: [`The old ${old}★`, `The new ${latest}★`, 'An error'],
        observe: (steps) => [
          [old, latest, undefined].indexOf(starsIn(outcomesIn(steps)[0]) as typeof old),
        ],
        explain() {
          const informed = reached.filter((name) => holders.some((holder) => holder === name));
          return `The front end gets ${reached.length} of the 2 reports that it needs. The ${latest}★ are at ${informed.length} of the replicas that it reaches.`;
        },
      },
    };
  },
};

const conflict: Exercise = {
  name: 'conflict',
  title: 'Which write wins?',
  chapter: 4,
  vary(random) {
    const hours = shuffled(random, HOURS);
    const options = hours.slice(0, REPLICAS.length).sort((one, other) => one - other);
    return {
      introduction:
        'While gossip was off, each replica accepted another hour for the show. No write depends on another. Now gossip is switched on.',
      prompt: 'Which hour will the replicas have when the gossip is over?',
      features: ['timestamps', 'diagram'],
      isSparse: true,
      setUp: [
        ...[...OWN_FRONTENDS, gossip('off')],
        ...shuffled(random, REPLICAS).flatMap((name, at) => {
          const client = at === 1 ? 'Bob' : 'Ann';
          return [...route(client, name), schedule(client, hours[at] ?? 0), forget(client)];
        }),
      ],
      cues: [cue(atOnce, gossip('on'))],
      end: {
        when: agreed,
        lesson:
          'The write with the latest write time wins at every replica. Neither the order of arrival nor the hour itself matters.',
      },
      task: {
        kind: 'prediction',
        form: 'options',
        labels: [...options.map((hour) => `All have ${hour} pm`), 'They keep differing'],
        observe(steps) {
          const final = REPLICAS.map((name) => steps.at(-1)?.scene.replicas[name]?.show?.hour);
          const agreedOn = options.findIndex((hour) => final.every((each) => each === hour));
          return [agreedOn < 0 ? options.length : agreedOn];
        },
        explain([first]) {
          const writes = REPLICAS.flatMap((name) => replicaAt(first, name).show ?? []);
          return `The write times are ${listOf(writes.map(({ hour, stamp }) => `${writeTimeText(stamp)} for ${hour} pm`))}.`;
        },
      },
    };
  },
};

const stale: Exercise = {
  name: 'stale',
  title: 'Make Ann read the past',
  chapter: 4,
  vary(random) {
    const [first, second] = shuffled(random, REPLICAS);
    const [old, latest] = shuffled(random, STARS);
    return {
      introduction: `Ann has given ${old}★. fe-1 reaches only ${first}, and fe-2 only ${second}. Ann uses fe-1, and moves to fe-2 if she loses that link.`,
      prompt: `Let Ann change her rating to ${latest}★ and get the reply. Then make her read ${old}★.`,
      features: ['timestamps', 'diagram', 'rate', 'read', 'forget', 'gossip', 'cut'],
      cast: { processes: ['Ann', 'fe-1', 'fe-2', ...REPLICAS], keepsTimestamps: true },
      isSparse: true,
      setUp: [...route('Ann', first), ...route('Bob', second), rate('Ann', old)],
      cues: [],
      end: null,
      task: {
        kind: 'goal',
        actionsMax: 7,
        hint: `Keep the new rating from ${second}, and move Ann there. That replica would still fetch the rating, as long as Ann’s query says that she has seen it.`,
        lesson:
          'It took Forget. While a client keeps its timestamp, no lag and no move can show it older data than it has seen.',
        isReached({ outcomes }, steps) {
          if (starsIn(outcomes[0]) !== old) return false;
          const given = steps.flatMap(({ action }) =>
            action?.verb === 'rate' ? action.stars : [],
          );
          const repliedAt = steps.findIndex((step) => step.outcomes[0]?.kind === 'updated');
          // A read that began before the reply may rightly miss the rating.
          const isLater = steps
            .slice(repliedAt, -1)
            .some(({ scene }) => scene.clients[0]?.openCalls === 0);
          return given.includes(latest) && !given.includes(old) && isLater;
        },
      },
    };
  },
};

export const ON_CONSISTENCY = [causal, fresh, conflict, stale];
