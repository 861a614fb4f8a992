/** The story: all prepared situations, in the order in which a student meets them. */

import { APART, COUNTING, PROBLEM } from './opening.js';
import {
  about,
  agreed,
  ALL_FEATURES,
  atOnce,
  calm,
  cue,
  cut,
  type Feature,
  forget,
  gossip,
  hold,
  isTravelling,
  kill,
  open,
  primaryOf,
  type Progress,
  rate,
  read,
  schedule,
  type Situation,
  take,
} from './script.js';

/** The panels and controls that the story has introduced when the third replica appears. */
const KNOWN: readonly Feature[] = [
  'timestamps',
  'diagram',
  'inside',
  'discarding',
  'messages',
  'rate',
  'read',
  'cut',
  'drop',
];

/** fe-1 reaches only rm-1, and fe-2 only rm-3. Ann changes her rating at rm-1, and moves to fe-2. */
const LAGGING = {
  setUp: [
    ...[cut('fe-1', 'rm-2'), cut('fe-1', 'rm-3'), cut('fe-2', 'rm-1'), cut('fe-2', 'rm-2')],
    rate('Ann', 2),
    gossip('off'),
  ],
  cues: [cue(atOnce, rate('Ann', 5)), cue(calm, cut('Ann', 'fe-1'))],
} as const;

const moved = about('moves');

const logOfRm1 = ({ scene }: Progress) => scene.replicas['rm-1']?.inspection.log.items ?? [];

/** rm-2 has reported all records to rm-1, and rm-3 has not. */
function onlyRm3Lacks(progress: Progress): boolean {
  const lacking = logOfRm1(progress).map(
    ({ obstacle }) => obstacle?.kind === 'peers' && obstacle.names.join(),
  );
  return lacking.length > 1 && lacking.every((names) => names === 'rm-3');
}

const THREE_REPLICAS: readonly Situation[] = [
  {
    name: 'fetch',
    title: 'A query waits',
    introduction:
      'Ann gave 2★ earlier, and gossip has since been switched off. She changes her rating at rm-1. Then she moves to a front end that reaches only rm-3, and reads.',
    prompt:
      'New: a third replica, the inside of each replica, and the switch for gossip. Which two timestamps does rm-3 compare, and how does it know what to fetch?',
    chapter: 3,
    features: [...KNOWN, 'gossip'],
    setUp: LAGGING.setUp,
    cues: [...LAGGING.cues, cue(moved, read('Ann'))],
    end: {
      when: calm,
      lesson:
        'A query carries what its client has seen. A replica that is behind lets the query wait, and fetches the missing records. It answers only once it has them.',
    },
  },
  {
    name: 'stale',
    title: 'A read without a timestamp',
    introduction:
      'This is “A query waits” with one difference: Ann forgets her timestamp before she reads.',
    prompt: 'New: the button Forget. Why does rm-3 not wait this time?',
    chapter: 4,
    features: [...KNOWN, 'gossip', 'forget'],
    setUp: LAGGING.setUp,
    cues: [...LAGGING.cues, cue(moved, forget('Ann')), cue(atOnce, read('Ann'))],
    end: {
      when: calm,
      lesson:
        'Every replica covers an empty prev, and answers at once. Without its timestamp, a client can read a value that it has already overwritten.',
    },
  },
  {
    name: 'dependency',
    title: 'A dependency arrives late',
    introduction:
      'Ann reaches only rm-1, and Bob only rm-2. Bob reads Ann’s rating and then adds his own, while the link from rm-1 to rm-3 holds its messages.',
    prompt: 'What could a reader at rm-3 see, if rm-3 executed Bob’s update at once?',
    chapter: 3,
    features: [...KNOWN, 'gossip'],
    setUp: [cut('fe-1', 'rm-2'), cut('fe-1', 'rm-3'), cut('fe-2', 'rm-1'), cut('fe-2', 'rm-3')],
    cues: [
      cue(atOnce, hold('rm-1', 'rm-3')),
      cue(atOnce, rate('Ann', 5)),
      cue(calm, read('Bob')),
      cue(calm, rate('Bob', 1)),
      cue(about('early'), open('rm-1', 'rm-3')),
    ],
    end: {
      when: agreed,
      lesson:
        'An update depends on all that its client has seen. Every replica executes it after those updates, in whatever order the records arrive.',
    },
  },
];

const TWO_COPIES: readonly Situation[] = [
  {
    name: 'update',
    title: 'One update',
    introduction:
      'So far, an update was on one disk when its client got the reply, so a fire could still lose it. hearsay therefore sends each update to two replicas, and waits for both.',
    prompt:
      'New: the button Kill. Why does one update raise two columns at every replica, but only one at Ann?',
    chapter: 2,
    features: [...KNOWN, 'gossip', 'kill'],
    setUp: [],
    cues: [cue(atOnce, rate('Ann', 4))],
    end: {
      when: agreed,
      lesson:
        'Two replicas accept an update, and each writes a record. Gossip takes both records to every replica, which executes the update once.',
    },
  },
  {
    name: 'retry',
    title: 'A retry',
    introduction:
      'Ann’s link breaks while the reply is on its way. She cannot know whether her rating was stored.',
    prompt: 'How do the replicas recognize the second attempt?',
    chapter: 2,
    features: [...KNOWN, 'gossip', 'kill'],
    setUp: [],
    cues: [cue(atOnce, rate('Ann', 4)), cue(isTravelling('updated'), cut('Ann', 'fe-1'))],
    end: {
      when: agreed,
      lesson:
        'A retry keeps the update’s id. A replica that knows the id writes no new record, and repeats its acknowledgement.',
    },
  },
  {
    name: 'discard',
    title: 'Discarding a record',
    introduction:
      'rm-3 hears nothing from its peers while Ann rates the film. Watch the log and the timestamp table of rm-1: when may its records go?',
    prompt:
      'New: the button Snapshot. Why must rm-1 keep its records, although it has executed them?',
    chapter: 3,
    features: [...KNOWN, 'gossip', 'kill', 'snapshot'],
    setUp: [],
    cues: [
      cue(atOnce, hold('rm-1', 'rm-3')),
      cue(atOnce, hold('rm-2', 'rm-3')),
      cue(atOnce, rate('Ann', 4)),
      cue(onlyRm3Lacks, { verb: 'snapshot', replica: 'rm-1' }),
      cue(atOnce, open('rm-1', 'rm-3')),
      cue(atOnce, open('rm-2', 'rm-3')),
      cue((progress) => logOfRm1(progress)[0]?.status === 'discardable', {
        verb: 'snapshot',
        replica: 'rm-1',
      }),
    ],
    end: {
      when: about('discards'),
      lesson:
        'A replica keeps a record for peers that may lack it. The record may go when it is executed, the timestamp table shows it at every peer, and a snapshot includes its effect.',
    },
  },
];

const CONSISTENCY: readonly Situation[] = [
  {
    name: 'partition',
    title: 'A partition',
    introduction:
      'The network is split: Bob, fe-2 and rm-3 are on one side, and all other processes on the other side. Both clients rate the film.',
    prompt:
      'Two updates are concurrent if neither client had seen the other’s update. How do the timestamps show that?',
    chapter: 4,
    features: KNOWN,
    setUp: [
      ...[cut('Ann', 'fe-2'), cut('Bob', 'fe-1'), cut('fe-1', 'rm-3')],
      ...[cut('fe-2', 'rm-1'), cut('fe-2', 'rm-2'), cut('rm-1', 'rm-3'), cut('rm-2', 'rm-3')],
    ],
    cues: [
      cue(atOnce, rate('Ann', 5)),
      cue(calm, rate('Bob', 2)),
      cue(calm, read('Bob')),
      cue(calm, open('rm-1', 'rm-3')),
      cue(atOnce, open('rm-2', 'rm-3')),
      cue(agreed, read('Bob')),
    ],
    end: {
      when: calm,
      lesson:
        'Both sides of a partition keep working. Neither side’s timestamp covers the other’s, so the updates are concurrent. Gossip merges them when a link returns.',
    },
  },
  {
    name: 'fresh',
    title: 'A fresh read',
    introduction:
      'Ann rates the film, and phones Bob to tell him. His timestamp knows nothing of her update. Gossip is off, and his front end reaches only rm-3 at first.',
    prompt: 'New: the button Fresh read. Bob reads twice. Why must his second read wait for rm-2?',
    chapter: 4,
    features: [...KNOWN, 'gossip', 'fresh'],
    isSparse: true,
    setUp: [
      cut('Ann', 'fe-2'),
      cut('Bob', 'fe-1'),
      cut('fe-1', 'rm-3'),
      cut('fe-2', 'rm-1'),
      gossip('off'),
    ],
    cues: [
      cue(atOnce, cut('fe-2', 'rm-2')),
      cue(atOnce, rate('Ann', 5)),
      cue(calm, read('Bob')),
      cue(calm, { verb: 'fresh', client: 'Bob' }),
      cue(
        ({ scene, topic }) => topic === 'fresh' && scene.trips.every(({ isRoutine }) => isRoutine),
        open('fe-2', 'rm-2'),
      ),
    ],
    end: {
      when: calm,
      lesson:
        'A causal read includes what its own client has seen. A fresh read also includes every update that is on two disks, because it asks two of the three replicas. With only one replica, it fails.',
    },
  },
  {
    name: 'conflict',
    title: 'Two conflicting writes',
    introduction:
      'Ann sets the show to 7 pm, and Bob sets it to 9 pm a moment later. Neither knows of the other, and the two replicas get the writes in opposite orders.',
    prompt:
      'New: the hour of the show. If each replica kept the write that arrives last, what would the two replicas have?',
    chapter: 4,
    cast: { processes: ['Ann', 'Bob', 'fe-1', 'fe-2', 'rm-1', 'rm-2'], keepsTimestamps: true },
    features: ['timestamps', 'diagram', 'inside', 'messages', 'schedule', 'read', 'cut', 'drop'],
    isSparse: true,
    setUp: APART,
    cues: [
      cue(atOnce, hold('rm-1', 'rm-2')),
      cue(atOnce, schedule('Ann', 7)),
      cue(calm, schedule('Bob', 9)),
      cue(calm, open('rm-1', 'rm-2')),
    ],
    end: {
      when: agreed,
      lesson:
        'Concurrent writes to one value have no causal order, so their write times decide. All replicas agree, but the earlier write is overwritten without a warning.',
    },
  },
  {
    name: 'election',
    title: 'An election',
    introduction:
      'Ratings can merge, but a ticket must not be sold twice. So a primary puts all sales in one order. The primary is killed, and then Bob wants a ticket.',
    prompt:
      'New: the primary’s log at each replica. A view is one primary’s term of office, and the commit number counts the entries that are final.',
    chapter: 6,
    features: [
      'timestamps',
      'diagram',
      'order',
      'discarding',
      'messages',
      'rate',
      'read',
      'take',
      'cut',
      'drop',
      'kill',
    ],
    setUp: [],
    cues: [
      { when: atOnce, action: (scene) => kill(primaryOf(scene) ?? 'rm-1') },
      cue((progress) => primaryOf(progress.scene) !== undefined && calm(progress), take('Bob')),
    ],
    end: {
      when: calm,
      lesson:
        'Two of three replicas are a majority. They can elect a primary, and commit the sales that it orders. Ratings need no primary.',
    },
  },
  {
    name: 'free',
    title: 'Free play',
    introduction:
      'Let Ann and Bob rate and read. Hold or cut a link, or kill a replica, at any step.',
    prompt:
      'All panels and controls are here. Can you make a client read older data than it has seen, without Forget?',
    chapter: 5,
    features: ALL_FEATURES,
    setUp: [],
    cues: [],
    end: null,
  },
];

export const PARTS: readonly {
  readonly title: string;
  readonly situations: readonly Situation[];
}[] = [
  { title: 'The problem', situations: PROBLEM },
  { title: 'Lazy replication', situations: [...COUNTING, ...THREE_REPLICAS] },
  { title: 'Two copies of each update', situations: TWO_COPIES },
  { title: 'Consistency and order', situations: CONSISTENCY },
];

export const SITUATIONS: readonly Situation[] = PARTS.flatMap(({ situations }) => situations);

export const [FIRST_SITUATION] = PROBLEM;
