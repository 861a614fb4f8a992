/** The opening of the story: the problem, and the paper's protocol with one record for each update. */

import type { Action } from './actions.js';
import {
  about,
  agreed,
  atOnce,
  calm,
  cue,
  cut,
  dropping,
  hold,
  open,
  rate,
  read,
  type Situation,
} from './script.js';

const ONE_SERVER = { processes: ['Ann', 'fe-1', 'rm-1'], keepsTimestamps: false } as const;
const ANN_ALONE = ['Ann', 'fe-1', 'fe-2', 'rm-1', 'rm-2'] as const;
const TWO_SITES = ['Bob', ...ANN_ALONE] as const;

/** Each front end has one replica, as in the paper. */
const PAIRED = [cut('fe-1', 'rm-2'), cut('fe-2', 'rm-1')];

/** Each client has one front end, too. */
export const APART = [...PAIRED, cut('Ann', 'fe-2'), cut('Bob', 'fe-1')];

const DESTROY: Action = { verb: 'destroy', replica: 'rm-1' };

/** Ann changes her rating at rm-1, and reads at rm-2 before the gossip arrives. */
const OVERTAKING = {
  isSparse: true,
  setUp: [...PAIRED, rate('Ann', 2)],
  cues: [
    cue(atOnce, hold('rm-1', 'rm-2')),
    cue(atOnce, rate('Ann', 5)),
    cue(calm, cut('Ann', 'fe-1')),
    cue(about('moves'), read('Ann')),
  ],
} as const;

export const PROBLEM: readonly [Situation, ...Situation[]] = [
  {
    name: 'server',
    title: 'One server',
    introduction:
      'A cinema keeps the ratings of a film on one server, rm-1. What if that server fails? This story builds a service that keeps working, one step at a time.',
    prompt: 'First, Ann rates the film. Press Next, or the right arrow key.',
    chapter: 1,
    cast: ONE_SERVER,
    features: [],
    setUp: [],
    cues: [cue(atOnce, rate('Ann', 4))],
    end: {
      when: calm,
      lesson: 'One server is simple: it has the only copy, so every answer is up to date.',
    },
  },
  {
    name: 'loss',
    title: 'A lost rating',
    introduction: 'Ann’s rating is on one disk. Then a fire breaks out in the server room.',
    prompt: 'What will Ann read?',
    chapter: 1,
    cast: ONE_SERVER,
    features: [],
    setUp: [rate('Ann', 4)],
    cues: [cue(atOnce, DESTROY), cue(atOnce, read('Ann'))],
    end: {
      when: calm,
      lesson:
        'With one server, one failure stops the service and loses the data. The remedy is a second copy on another machine.',
    },
  },
  {
    name: 'second',
    title: 'A second server',
    introduction:
      'The cinema adds a second server with its own copy. Ann uses rm-1, and Bob uses rm-2. The fire breaks out again.',
    prompt: 'How does Ann’s rating reach rm-2?',
    chapter: 1,
    cast: { processes: TWO_SITES, keepsTimestamps: false },
    features: [],
    isSparse: true,
    setUp: APART,
    cues: [cue(atOnce, rate('Ann', 4)), cue(agreed, DESTROY), cue(atOnce, read('Bob'))],
    end: {
      when: calm,
      lesson:
        'A replica replies at once, and passes the update on in the background. This is lazy replication. It is fast, and a copy survives the fire.',
    },
  },
  {
    name: 'lag',
    title: 'A stale read',
    introduction:
      'Lazy copies have a price. Ann changes her 2★ to 5★ while the link between the replicas is slow. Then she loses her front end, and reads at the other.',
    prompt: 'What will Ann read?',
    chapter: 1,
    cast: { processes: ANN_ALONE, keepsTimestamps: false },
    features: [],
    ...OVERTAKING,
    end: {
      when: calm,
      lesson:
        'Ann has read a rating that she had already replaced. rm-2 was behind, and could not know it. It needs a way to compare what it has with what Ann has seen.',
    },
  },
];

export const COUNTING: readonly Situation[] = [
  {
    name: 'timestamps',
    title: 'Timestamps',
    introduction:
      'Each replica numbers the updates that it accepts, and calls them records: rm-1:2 is the second record of rm-1. A timestamp has one count for each replica.',
    prompt:
      'New: the timestamps below. A client’s timestamp counts what the client has seen. A replica’s value timestamp counts what its data include.',
    chapter: 1,
    cast: { processes: TWO_SITES, keepsTimestamps: true },
    features: ['timestamps'],
    isSparse: true,
    setUp: APART,
    cues: [cue(atOnce, rate('Ann', 4)), cue(agreed, rate('Bob', 3))],
    end: {
      when: agreed,
      lesson:
        'The timestamp [1,1] stands for the records rm-1:1 and rm-2:1. It covers Ann’s [1,0], because it is at least as great in every column. So it includes all that Ann has seen.',
    },
  },
  {
    name: 'cure',
    title: 'No stale read',
    introduction:
      'This is “A stale read” again. This time Ann sends her timestamp with each request, under the name prev.',
    prompt:
      'New: a diagram, in which time runs to the right, and buttons to rate and read. What will rm-2 do with Ann’s query?',
    chapter: 1,
    cast: { processes: ANN_ALONE, keepsTimestamps: true },
    features: ['timestamps', 'diagram', 'rate', 'read'],
    ...OVERTAKING,
    cues: [...OVERTAKING.cues, cue(about('waits'), open('rm-1', 'rm-2'))],
    end: {
      when: calm,
      lesson:
        'A replica answers only if its value timestamp covers the query’s prev. Otherwise the query waits. So no client reads older data than it has seen.',
    },
  },
  {
    name: 'drop',
    title: 'A lost message',
    introduction:
      'Networks lose messages. So each replica reports its timestamp to its peers, which keep these reports in a timestamp table.',
    prompt:
      'New: click a message to open or drop it, and click a link to hold or cut it. How does rm-1 know that its gossip was lost?',
    chapter: 3,
    cast: { processes: TWO_SITES, keepsTimestamps: true },
    features: ['timestamps', 'diagram', 'table', 'messages', 'rate', 'read', 'cut', 'drop'],
    isSparse: true,
    setUp: APART,
    cues: [cue(atOnce, rate('Ann', 4)), dropping('gossip')],
    end: {
      when: (progress) => agreed(progress) && progress.topic === 'table',
      lesson:
        'A replica gossips a record again until its timestamp table shows that the peer has the record. So a lost message only costs time.',
    },
  },
];
