/** Exercises for chapter 3: what replicas gossip, hold back and discard. */

import { nameOf, type Origin } from '../../../src/base/ids.js';
import { REPLICAS } from '../cast.js';
import { countsText } from '../notation.js';
import { about, agreedAmong, atOnce, cue, gossip } from '../script.js';
import type { Exercise } from './exercise.js';
import { replicaAt, reportedAt, valueAt } from './observations.js';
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

const select: Exercise = {
  name: 'select',
  title: 'What goes into the gossip?',
  chapter: 3,
  vary(random) {
    const [sender, receiver, third] = shuffled(random, REPLICAS);
    return {
      introduction: `Gossip has been off, and is now switched on. ${third} reaches no peer. Each replica shows what its peers have reported.`,
      prompt: `How many records of each replica will ${sender} send to ${receiver}?`,
      features: ['timestamps', 'diagram', 'table'],
      isSparse: true,
      setUp: [
        ...[...OWN_FRONTENDS, ...scatter(random, 2), gossip('off')],
        ...write(random, sender, between(random, 1, 3)),
        ...write(random, receiver, between(random, 1, 2)),
        ...write(random, third, between(random, 0, 2)),
        ...visit(third, sender),
        ...write(random, third, between(random, 0, 1)),
        ...isolate(third),
      ],
      cues: [cue(atOnce, gossip('on'))],
      end: {
        when: agreedAmong([sender, receiver]),
        lesson: `${sender} sends each record that it has and that ${receiver} has not reported, whichever replica wrote the record, though those of others wait a second or two. So subtract the report from its own timestamp, column by column.`,
      },
      task: {
        kind: 'prediction',
        form: 'fields',
        labels: REPLICAS,
        observe(steps) {
          const records = steps
            .flatMap(({ sent }) => sent)
            .flatMap(({ from, to, parcel }) =>
              from === sender && to === receiver && parcel?.kind === 'gossip' ? parcel.records : [],
            );
          const numbersOf = (name: string) =>
            records.filter(({ origin }) => nameOf(origin) === name).map(({ seq }) => seq);
          return REPLICAS.map((name) => new Set(numbersOf(name)).size);
        },
        explain: ([first]) =>
          `${sender} has ${countsText(valueAt(first, sender))}, and ${receiver} has reported ${countsText(reportedAt(first, sender, receiver))}.`,
      },
    };
  },
};

const discard: Exercise = {
  name: 'discard',
  title: 'Which records may go?',
  chapter: 3,
  vary(random) {
    const [saver, near, far] = shuffled(random, REPLICAS);
    return {
      introduction: `The log of ${saver} still has every record that its value timestamp counts. Now ${saver} saves a snapshot.`,
      prompt: `How many records will ${saver} discard, and how many will it keep?`,
      features: ['timestamps', 'diagram', 'table', 'discarding'],
      isSparse: true,
      setUp: [
        ...[...OWN_FRONTENDS, ...write(random, far, 1), ...scatter(random, 2), ...isolate(far)],
        ...write(random, near, between(random, 1, 2)),
        ...write(random, saver, between(random, 0, 2)),
        gossip('off'),
        ...write(random, saver, between(random, 0, 2)),
      ],
      cues: [cue(atOnce, { verb: 'snapshot', replica: saver })],
      end: {
        when: about('discards'),
        lesson: `A record may go only if every peer has reported it. So the least count of each column in the table of ${saver} says how many records go.`,
      },
      task: {
        kind: 'prediction',
        form: 'fields',
        labels: ['discards', 'keeps'],
        observe(steps) {
          const lengthAt = (at: number) => replicaAt(steps.at(at), saver).inspection.log.total;
          return [lengthAt(0) - lengthAt(-1), lengthAt(-1)];
        },
        explain([first]) {
          const reportOf = (peer: typeof near) => countsText(reportedAt(first, saver, peer));
          return `${saver} has ${countsText(valueAt(first, saver))}. ${near} has reported ${reportOf(near)}, and ${far} ${reportOf(far)}.`;
        },
      },
    };
  },
};

const early: Exercise = {
  name: 'early',
  title: 'Let an effect overtake its cause',
  chapter: 3,
  vary(random) {
    const [ofAnn, ofBob, third] = shuffled(random, REPLICAS);
    return {
      introduction: `Ann uses ${ofAnn}, and Bob uses ${ofBob}. An update depends on all that its client has seen.`,
      prompt: `Make ${third} hold back a record of ${ofBob}, because a record that it depends on is missing.`,
      features: ['timestamps', 'diagram', 'inside', 'messages', 'rate', 'read', 'cut', 'drop'],
      isSparse: true,
      setUp: [
        ...OWN_FRONTENDS,
        ...scatter(random, 1),
        ...route('Ann', ofAnn),
        ...route('Bob', ofBob),
      ],
      cues: [],
      end: null,
      task: {
        kind: 'goal',
        actionsMax: 6,
        hint: `Hold the link between ${ofAnn} and ${third}, and let Ann rate. Bob’s rating depends on hers only if he has read hers first. Do not skip far: after a second or two, ${ofBob} passes Ann’s record on.`,
        lesson: `${third} keeps Bob’s record out of its log until the missing record arrives. So no reader there sees the effect without its cause.`,
        isReached: (step) =>
          replicaAt(step, third).inspection.early.items.some(
            ({ origin, obstacle }) =>
              nameOf(origin as Origin) === ofBob && obstacle?.kind === 'dependencies',
          ),
      },
    };
  },
};

export const ON_GOSSIP = [select, discard, early];
