/** Exercises for chapter 2: the records, copies and retries of an update. */

import { STARS } from '../actions.js';
import { CLIENTS, REPLICAS } from '../cast.js';
import { countsText, listOf } from '../notation.js';
import { agreed, atOnce, calm, cue, cut, gossip, isTravelling, kill, rate } from '../script.js';
import type { Exercise } from './exercise.js';
import { hasTraced, outcomesIn, seenAt, valueAt } from './observations.js';
import { between, OWN_FRONTENDS, route, scatter, shuffled, visit, write } from './set-up.js';

const accept: Exercise = {
  name: 'accept',
  title: 'The timestamp of a new record',
  chapter: 2,
  vary(random) {
    const [accepting, other] = shuffled(random, REPLICAS);
    return {
      introduction: `Ann rates the film, and only ${accepting} gets her update. She has not seen the latest records. The reply names her new record, and what she had seen.`,
      prompt: 'What will Ann’s timestamp be after the reply?',
      features: ['timestamps', 'diagram'],
      isSparse: true,
      setUp: [
        ...[...OWN_FRONTENDS, ...scatter(random, 2), ...visit(accepting)],
        ...[accepting, other].flatMap((name) => write(random, name, between(random, 1, 2))),
      ],
      cues: [cue(atOnce, rate('Ann', random.pick(STARS)))],
      end: {
        when: calm,
        lesson: `${accepting} gives the record the next number in its own column. The other columns stay as in Ann’s prev, because the update depends only on what Ann has seen.`,
      },
      task: {
        kind: 'prediction',
        form: 'fields',
        labels: REPLICAS,
        observe: (steps) =>
          steps.findLast(({ topic }) => topic === 'learns')?.vectors.at(-1)?.counts ?? [],
        explain([first]) {
          const own = valueAt(first, accepting)[REPLICAS.indexOf(accepting)] ?? 0;
          return `Ann’s prev is ${countsText(seenAt(first, 'Ann'))}. The own count of ${accepting} is ${own}, so the new record is ${accepting}:${own + 1}.`;
        },
      },
    };
  },
};

const copies: Exercise = {
  name: 'copies',
  title: 'How many copies?',
  chapter: 2,
  vary(random, primary) {
    const order = shuffled(random, REPLICAS);
    const lost = order.slice(0, random.pick([0, 1, 2, 2, 3]));
    const cast = { processes: ['Ann', 'fe-1', ...REPLICAS], keepsTimestamps: true } as const;
    const dead = lost.find((name) => name !== primary(cast));
    return {
      introduction:
        'Ann rates the film through fe-1. The map shows which links are cut, and which replicas are down.',
      prompt: 'Which reply will Ann get?',
      features: ['timestamps', 'diagram'],
      cast,
      setUp: [
        ...lost.map((name) => (name === dead ? kill(name) : cut('fe-1', name))),
        ...(random.chance(1, 2) ? [cut(order[1], order[2])] : []),
      ],
      cues: [cue(atOnce, rate('Ann', random.pick(STARS)))],
      end: {
        when: calm,
        lesson:
          'A front end sends an update to two of the running replicas that it reaches. It asks a third only if one of the two is slow. If it reaches only one, that copy is enough. Later gossip does not count.',
      },
      task: {
        kind: 'prediction',
        form: 'options',
        labels: ['An error', 'Stored on 1 disk', 'Stored on 2 disks', 'Stored on 3 disks'],
        observe: (steps) =>
          outcomesIn(steps).map((each) => (each.kind === 'updated' ? each.message.copies : 0)),
        explain() {
          const reached = REPLICAS.filter((name) => !lost.includes(name));
          return `fe-1 reaches ${reached.length} of the 3 replicas${reached.length === 0 ? '' : `: ${listOf(reached)}`}.`;
        },
      },
    };
  },
};

const retry: Exercise = {
  name: 'retry',
  title: 'The records of a retry',
  chapter: 2,
  vary(random) {
    const reach = () =>
      shuffled(random, REPLICAS)
        .slice(0, between(random, 1, 2))
        .sort();
    const [first, second] = [reach(), reach()];
    const watched = random.pick(REPLICAS);
    return {
      introduction: `Gossip is off. Ann’s update goes through fe-1 to ${listOf(first)}, but the reply is lost. Her retry goes through fe-2 to ${listOf(second)}. Then gossip is switched on.`,
      prompt: `How many records will the update have, and how often will ${watched} execute it?`,
      features: ['timestamps', 'diagram'],
      cast: { processes: ['Ann', 'fe-1', 'fe-2', ...REPLICAS], keepsTimestamps: true },
      isSparse: true,
      setUp: [...route('Ann', ...first), ...route('Bob', ...second), gossip('off')],
      cues: [
        cue(atOnce, rate('Ann', random.pick(STARS))),
        cue(isTravelling('updated'), cut('Ann', 'fe-1')),
        cue(calm, gossip('on')),
      ],
      end: {
        when: agreed,
        lesson:
          'Each replica that gets the update from a front end writes one record, unless it knows the id already. All records have that id, so each replica executes the update once.',
      },
      task: {
        kind: 'prediction',
        form: 'fields',
        labels: ['records', 'executions'],
        observe: (steps) => [
          valueAt(steps.at(-1), watched).reduce((sum, count) => sum + count),
          steps.filter((step) => step.host === watched && hasTraced(step, 'executed rate')).length,
        ],
        explain() {
          const added = second.filter((name) => !first.includes(name));
          return `The first attempt reaches ${listOf(first)}, which makes ${first.length}. The retry adds ${added.length}${added.length === 0 ? '' : `, at ${listOf(added)}`}.`;
        },
      },
    };
  },
};

const twice: Exercise = {
  name: 'twice',
  title: 'Make an update arrive twice',
  chapter: 2,
  vary(random) {
    const [target, other] = shuffled(random, REPLICAS);
    const client = random.pick(CLIENTS);
    const pair = [target, other].sort();
    return {
      introduction: `Both front ends reach ${listOf(pair)}. A client that loses its front end retries at the other.`,
      prompt: `Make ${target} receive an update of ${client} whose id it knows already.`,
      features: ['timestamps', 'diagram', 'messages', 'rate', 'cut', 'drop'],
      isSparse: true,
      setUp: [...route('Ann', ...pair), ...route('Bob', ...pair)],
      cues: [],
      end: null,
      task: {
        kind: 'goal',
        actionsMax: 3,
        hint: `Let ${client} rate, and step until ${target} has accepted the update. Then keep the reply from reaching ${client}: drop it, or cut the link.`,
        lesson:
          'The sender could not know that the update had arrived. The id let the replica repeat its acknowledgement without a new record.',
        isReached({ host, received, sent, traces }) {
          const update = received?.parcel;
          if (host !== target || update?.kind !== 'update' || update.user !== client) return false;
          const isNew = traces.some(({ event }) => event.startsWith('accepted'));
          return !isNew && sent.some(({ parcel }) => parcel?.kind === 'acknowledged');
        },
      },
    };
  },
};

const oneCopy: Exercise = {
  name: 'one-copy',
  title: 'Lose an acknowledged rating',
  chapter: 2,
  vary(random) {
    const victim = random.pick(REPLICAS);
    const stars = random.pick(STARS);
    return {
      introduction:
        'Normally an acknowledged update is on two disks, so it outlives any one replica.',
      prompt: `Get a rating of ${stars}★ acknowledged to Ann. Then kill only ${victim}, so that no running replica has the rating.`,
      features: ['timestamps', 'diagram', 'rate', 'cut', 'gossip', 'kill'],
      cast: { processes: ['Ann', 'fe-1', ...REPLICAS], keepsTimestamps: true },
      setUp: [],
      cues: [],
      end: null,
      task: {
        kind: 'goal',
        actionsMax: 7,
        hint: `A front end is content with one copy if it reaches only one replica. Gossip must not take the record from ${victim} either.`,
        lesson:
          'The reply said “stored on 1 disk”, so Ann was warned. The rating returns only if that disk does. A real client can demand two copies, and gets an error instead.',
        isReached({ scene }, steps) {
          const isAcknowledged = steps.some(
            ({ host, outcomes, scene: then }) =>
              host === 'Ann' &&
              outcomes[0]?.kind === 'updated' &&
              then.replicas[victim]?.ratings['Ann'] === stars,
          );
          const others = REPLICAS.filter((name) => name !== victim).map(
            (name) => scene.replicas[name],
          );
          const isLost = others.every(
            (replica) => replica != null && replica.ratings['Ann'] === undefined,
          );
          const isUnderWay = scene.trips.some(({ isRoutine }) => !isRoutine);
          return isAcknowledged && scene.replicas[victim] === null && isLost && !isUnderWay;
        },
      },
    };
  },
};

export const ON_UPDATES = [accept, copies, retry, twice, oneCopy];
