/** The prepared situations. A script only acts as a student could, and the cores do the rest. */

import type { Action } from './actions.js';
import { type ClientName, type ProcessName, REPLICAS } from './cast.js';
import type { Topic } from './rules.js';
import { isHeld, type Scene } from './scene.js';

/** The latest step, as far as a script needs it. */
export interface Progress {
  readonly scene: Scene;
  readonly topic: Topic | null;
}

type Condition = (progress: Progress) => boolean;

export interface Cue {
  readonly when: Condition;
  readonly action: (scene: Scene) => Action;
}

export interface Situation {
  /** The name in a link. */
  readonly name: string;
  readonly title: string;
  readonly introduction: string;
  /** These actions have run and settled before the first step. */
  readonly setUp: readonly Action[];
  /** Each cue waits for the cue before it. */
  readonly cues: readonly Cue[];
  /** Follows the last cue. A lesson is a general rule, so it stays true if a student interferes. */
  readonly end: { readonly when: Condition; readonly lesson: string } | null;
}

const atOnce: Condition = () => true;

/** No client waits, and only heartbeats travel. */
const calm: Condition = ({ scene }) =>
  scene.clients.every(({ openCalls }) => openCalls === 0) &&
  scene.trips.every((trip) => trip.isRoutine || isHeld(scene, trip));

const inspectionsOf = ({ replicas }: Scene) =>
  Object.values(replicas).flatMap((replica) => replica?.inspection ?? []);

/** All running replicas have executed the same records. */
const agreed: Condition = (progress) =>
  calm(progress) &&
  new Set(inspectionsOf(progress.scene).map(({ valueTimestamp }) => valueTimestamp.join())).size ===
    1;

const primaryOf = ({ replicas }: Scene) => REPLICAS.find((name) => replicas[name]?.isPrimary);

const cue = (when: Condition, action: Action): Cue => ({ when, action: () => action });
const rate = (client: ClientName, stars: number): Action => ({ verb: 'rate', client, stars });
const read = (client: ClientName): Action => ({ verb: 'read', client });
const cut = (...link: [ProcessName, ProcessName]): Action => ({ verb: 'cut', link });
const hold = (...link: [ProcessName, ProcessName]): Action => ({ verb: 'hold', link });
const open = (...link: [ProcessName, ProcessName]): Action => ({ verb: 'open', link });

/** fe-1 reaches only rm-1, and fe-2 only rm-3. Ann changes her rating at rm-1, and moves to fe-2. */
const LAGGING = {
  setUp: [
    ...[cut('fe-1', 'rm-2'), cut('fe-1', 'rm-3'), cut('fe-2', 'rm-1'), cut('fe-2', 'rm-2')],
    rate('Ann', 2),
    { verb: 'gossip', value: 'off' },
  ],
  cues: [cue(atOnce, rate('Ann', 5)), cue(calm, cut('Ann', 'fe-1'))],
} as const;

const moved: Condition = ({ topic }) => topic === 'moves';

const logOfRm1 = ({ scene }: Progress) => scene.replicas['rm-1']?.inspection.log.items ?? [];

/** rm-2 has reported all records to rm-1, and rm-3 has not. */
function onlyRm3Lacks(progress: Progress): boolean {
  const lacking = logOfRm1(progress).map(
    ({ obstacle }) => obstacle?.kind === 'peers' && obstacle.names.join(),
  );
  return lacking.length > 1 && lacking.every((names) => names === 'rm-3');
}

export const SITUATIONS: readonly [Situation, ...Situation[]] = [
  {
    name: 'update',
    title: 'One update',
    introduction:
      'Ann rates a film. Follow her update through a front end to two replicas, and by gossip to the third.',
    setUp: [],
    cues: [cue(atOnce, rate('Ann', 4))],
    end: {
      when: agreed,
      lesson:
        'Two replicas accept an update, and each writes a record. Gossip takes both records to every replica, which executes the update once.',
    },
  },
  {
    name: 'fetch',
    title: 'A query waits',
    introduction:
      'Ann gave 2★ earlier, and gossip has since been switched off. She changes her rating at rm-1. Then she moves to a front end that reaches only rm-3, and reads.',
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
    setUp: LAGGING.setUp,
    cues: [
      ...LAGGING.cues,
      cue(moved, { verb: 'forget', client: 'Ann' }),
      cue(atOnce, read('Ann')),
    ],
    end: {
      when: calm,
      lesson:
        'Every replica covers an empty prev, and answers at once. Without its timestamp, a client can read a value that it has already overwritten.',
    },
  },
  {
    name: 'retry',
    title: 'A retry',
    introduction:
      'Ann’s link breaks while the reply is on its way. She cannot know whether her rating was stored.',
    setUp: [],
    cues: [
      cue(atOnce, rate('Ann', 4)),
      cue(
        ({ scene }) => scene.trips.some(({ parcel }) => parcel?.kind === 'updated'),
        cut('Ann', 'fe-1'),
      ),
    ],
    end: {
      when: agreed,
      lesson:
        'A retry keeps the update’s id. A replica that knows the id writes no new record, and repeats its acknowledgement.',
    },
  },
  {
    name: 'dependency',
    title: 'A dependency arrives late',
    introduction:
      'Ann reaches only rm-1, and Bob only rm-2. Bob reads Ann’s rating and then adds his own, while the link from rm-1 to rm-3 holds its messages.',
    setUp: [cut('fe-1', 'rm-2'), cut('fe-1', 'rm-3'), cut('fe-2', 'rm-1'), cut('fe-2', 'rm-3')],
    cues: [
      cue(atOnce, hold('rm-1', 'rm-3')),
      cue(atOnce, rate('Ann', 5)),
      cue(calm, read('Bob')),
      cue(calm, rate('Bob', 1)),
      cue(({ topic }) => topic === 'early', open('rm-1', 'rm-3')),
    ],
    end: {
      when: agreed,
      lesson:
        'An update depends on all that its client has seen. Every replica executes it after those updates, in whatever order the records arrive.',
    },
  },
  {
    name: 'partition',
    title: 'A partition',
    introduction:
      'The network is split: Bob, fe-2 and rm-3 are on one side, and all other processes on the other side. Both clients rate the film.',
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
    name: 'discard',
    title: 'Discarding a record',
    introduction:
      'rm-3 hears nothing from its peers while Ann rates the film. Watch the log and the timestamp table of rm-1: when may its records go?',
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
      when: ({ topic }) => topic === 'discards',
      lesson:
        'A replica keeps a record for peers that may lack it. The record may go when it is executed, the timestamp table shows it at every peer, and a snapshot includes its effect.',
    },
  },
  {
    name: 'election',
    title: 'An election',
    introduction:
      'Ratings can merge, but a ticket must not be sold twice. So a primary puts all sales in one order. The primary is killed, and then Bob wants a ticket.',
    setUp: [],
    cues: [
      { when: atOnce, action: (scene) => ({ verb: 'kill', replica: primaryOf(scene) ?? 'rm-1' }) },
      cue((progress) => primaryOf(progress.scene) !== undefined && calm(progress), {
        verb: 'take',
        client: 'Bob',
      }),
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
    setUp: [],
    cues: [],
    end: null,
  },
];
