/** Exercises for chapter 6: majorities, and what an election keeps. */

import { compareNames, nameOf } from '../../../src/base/ids.js';
import { orderedIn } from '../../../src/log/forced-log.js';
import { REPLICAS } from '../cast.js';
import { listOf } from '../notation.js';
import { atOnce, calm, cue, cut, kill, open, rate, take } from '../script.js';
import type { Exercise } from './exercise.js';
import { outcomesIn, replicaAt } from './observations.js';
import { between, isolate, route, shuffled } from './set-up.js';

const BOB_ALONE = { processes: ['Bob', 'fe-2', ...REPLICAS], keepsTimestamps: true } as const;

const sales = (count: number) => Array.from({ length: count }, () => take('Bob'));

const majority: Exercise = {
  name: 'majority',
  title: 'A ticket during a partition',
  chapter: 6,
  vary(random) {
    const [alone, one, other] = shuffled(random, REPLICAS);
    const reached = random.pick([[alone], [alone], [one], [one, other]] as const);
    return {
      introduction: `${alone} is cut off from its peers. Bob’s front end reaches only ${listOf(reached.toSorted(compareNames))}. Bob rates the film, and then asks for a ticket.`,
      prompt: 'Which of his two requests will succeed?',
      features: ['timestamps', 'diagram', 'order'],
      cast: BOB_ALONE,
      setUp: [...sales(between(random, 0, 2)), ...route('Bob', ...reached), ...isolate(alone)],
      cues: [cue(atOnce, rate('Bob', 4)), cue(calm, take('Bob'))],
      end: {
        when: calm,
        lesson:
          'One replica is enough for a rating. A sale needs a replica that belongs to a connected majority. That majority elects a primary if it has none.',
      },
      task: {
        kind: 'prediction',
        form: 'options',
        labels: ['Neither', 'Only the rating', 'Only the ticket', 'Both'],
        observe(steps) {
          const [isRated, isSold] = outcomesIn(steps).map(({ kind }) => kind === 'updated');
          return [Number(isRated) + 2 * Number(isSold)];
        },
        explain: () =>
          `Bob’s requests get to a group of ${reached[0] === alone ? 1 : 2} of the 3 replicas, and a majority is 2.`,
      },
    };
  },
};

const survivors: Exercise = {
  name: 'survivors',
  title: 'What does an election keep?',
  chapter: 6,
  vary(random, primary) {
    const old = primary(BOB_ALONE);
    const [behind = old, ahead = old] = shuffled(random, REPLICAS).filter((name) => name !== old);
    return {
      introduction: `${behind} was cut off and has missed some sales. Now the primary ${old} is killed, and ${behind} reaches ${ahead} again. They elect a primary, which begins its view with an empty entry.`,
      prompt: `What will ${behind} have when that entry is committed?`,
      features: ['timestamps', 'diagram', 'order'],
      cast: BOB_ALONE,
      setUp: [
        ...sales(between(random, 0, 3)),
        ...[...route('Bob', old, ahead), ...isolate(behind)],
        ...sales(between(random, 1, 3)),
      ],
      cues: [cue(atOnce, kill(old)), cue(atOnce, open(behind, ahead))],
      end: {
        when({ scene: { replicas } }) {
          const { entries = [], commit, last } = replicas[behind]?.order ?? {};
          return commit === last && entries.length > 1 && entries.at(-1)?.kind === 'no-op';
        },
        lesson: `Each committed entry is on a majority, so ${ahead} has them all. The new view keeps every sale, and adds one empty entry. ${behind} copies that log.`,
      },
      task: {
        kind: 'prediction',
        form: 'fields',
        labels: ['commit number', 'tickets left'],
        observe(steps) {
          const { order, tickets } = replicaAt(steps.at(-1), behind);
          return [order.commit, tickets];
        },
        explain([first]) {
          const { order, tickets } = replicaAt(first, ahead);
          return `${ahead} has ${order.last} entries and ${tickets} tickets left, and the empty entry is number ${order.last + 1}.`;
        },
      },
    };
  },
};

const depose: Exercise = {
  name: 'depose',
  title: 'Replace a running primary',
  chapter: 6,
  vary(random, primary) {
    const old = primary(BOB_ALONE);
    const [one = old, other = old] = REPLICAS.filter((name) => name !== old);
    return {
      introduction: `${old} is the primary. You cannot kill it, but you control the links.`,
      prompt: 'Make another replica the primary, and let Bob buy a ticket from it.',
      features: ['timestamps', 'diagram', 'order', 'take', 'cut'],
      cast: BOB_ALONE,
      setUp: [...sales(between(random, 0, 3)), cut('fe-2', random.pick([one, other]))],
      cues: [],
      end: null,
      task: {
        kind: 'goal',
        actionsMax: 5,
        hint: `A backup votes for a new primary only if it no longer hears ${old} itself.`,
        lesson: `The two backups are a majority, so they can do without ${old}. Alone, ${old} can commit nothing, so the two primaries never both sell a ticket.`,
        isReached({ outcomes: [outcome], scene }) {
          if (outcome?.kind !== 'updated') return false;
          const seq = orderedIn(outcome.message.timestamp);
          const entries = [one, other].flatMap((name) => scene.replicas[name]?.order.entries ?? []);
          return entries.some(
            ({ seq: at, born }) => at === seq && born.owner !== null && nameOf(born.owner) !== old,
          );
        },
      },
    };
  },
};

export const ON_ELECTIONS = [majority, survivors, depose];
