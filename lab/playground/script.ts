/** The parts of a prepared situation. A script acts as a student could, and the cores do the rest. */

import { type Action, processesOf, type Verb } from './actions.js';
import {
  type ClientName,
  type Link,
  linkIndexOf,
  LINKS,
  type ProcessName,
  REPLICAS,
  type ReplicaName,
} from './cast.js';
import type { Topic } from './narration/rules.js';
import { isHeld, type Scene } from './scene.js';
import type { Cast } from './world.js';

/** The latest step, as far as a script needs it. */
export interface Progress {
  readonly scene: Scene;
  readonly topic: Topic | null;
}

export type Condition = (progress: Progress) => boolean;

export interface Cue {
  readonly when: Condition;
  readonly action: (scene: Scene) => Action;
}

/** A panel, a subject, or the controls of an action. `cut` stands for all controls of a link, and `kill` includes the start. */
export type Feature =
  | Exclude<Verb, 'hold' | 'open' | 'start' | 'destroy'>
  | 'timestamps'
  | 'diagram'
  | 'messages'
  /** The timestamp table, which `inside` shows too. */
  | 'table'
  | 'inside'
  /** The forced logs. */
  | 'order'
  | 'heartbeats'
  /** The sentences about records that may go. */
  | 'discarding';

export interface Situation {
  /** The name in a link. */
  readonly name: string;
  readonly title: string;
  readonly introduction: string;
  /** Follows the introduction: what is new on the page, or a question to think about. */
  readonly prompt: string;
  /** The chapter of the course that goes with the situation. */
  readonly chapter: number;
  /** By default, all processes take part, and clients keep their timestamps. */
  readonly cast?: Cast;
  readonly features: readonly Feature[];
  /** The links that the set-up leaves cut are not drawn, and cannot be opened. */
  readonly isSparse?: boolean;
  /** These actions have run and settled before the first step. */
  readonly setUp: readonly Action[];
  /** Each cue waits for the cue before it. */
  readonly cues: readonly Cue[];
  /** Follows the last cue. A lesson is a general rule, so it stays true if a student interferes. */
  readonly end: { readonly when: Condition; readonly lesson: string } | null;
}

export const ALL_FEATURES: readonly Feature[] = [
  ...([
    'timestamps',
    'diagram',
    'messages',
    'inside',
    'order',
    'heartbeats',
    'discarding',
  ] as const),
  ...(['rate', 'schedule', 'read', 'fresh', 'take', 'forget'] as const),
  ...(['cut', 'gossip', 'drop', 'kill', 'snapshot'] as const),
];

export function featureOf({ verb }: Action): Feature {
  if (verb === 'hold' || verb === 'open') return 'cut';
  return verb === 'start' || verb === 'destroy' ? 'kill' : verb;
}

/** Whether the situation's words do without timestamps and records. */
export const isPlain = ({ features }: Situation): boolean => !features.includes('timestamps');

const indexOf = ([from, to]: Link): number => linkIndexOf({ from, to });

/** Returns the links that exist in a situation. */
export function linksOf({ cast, isSparse, setUp }: Situation): Link[] {
  const lastVerbOn = (link: Link) =>
    setUp.findLast((action) => 'link' in action && indexOf(action.link) === indexOf(link))?.verb;
  return LINKS.filter(
    (link) =>
      link.every((end) => cast?.processes.includes(end) ?? true) &&
      !(isSparse === true && lastVerbOn(link) === 'cut'),
  );
}

/** Whether the situation has the processes and the link of an action. */
export function isPossibleIn(situation: Situation, action: Action): boolean {
  if ('link' in action)
    return linksOf(situation).some((link) => indexOf(link) === indexOf(action.link));
  return processesOf(action).every((name) => situation.cast?.processes.includes(name) ?? true);
}

export const atOnce: Condition = () => true;

/** No client waits, and only heartbeats travel. */
export const calm: Condition = ({ scene }) =>
  scene.clients.every(({ openCalls }) => openCalls === 0) &&
  scene.trips.every((trip) => trip.isRoutine || isHeld(scene, trip));

/** The running replicas among these have executed the same records. */
export const agreedAmong =
  (names: readonly ReplicaName[]): Condition =>
  (progress) => {
    const running = names.flatMap((name) => progress.scene.replicas[name] ?? []);
    const values = new Set(running.map(({ inspection }) => inspection.valueTimestamp.join()));
    return calm(progress) && values.size === 1;
  };

export const agreed = agreedAmong(REPLICAS);

export const about =
  (wanted: Topic): Condition =>
  ({ topic }) =>
    topic === wanted;

export const tripOfKind = ({ trips }: Scene, kind: string) =>
  trips.find(({ parcel }) => parcel?.kind === kind);

export const isTravelling =
  (kind: string): Condition =>
  ({ scene }) =>
    tripOfKind(scene, kind) !== undefined;

export const primaryOf = ({ replicas }: Scene): ReplicaName | undefined =>
  REPLICAS.find((name) => replicas[name]?.isPrimary);

export const cue = (when: Condition, action: Action): Cue => ({ when, action: () => action });

/** Drops the first message of a kind. */
export const dropping = (kind: string): Cue => ({
  when: isTravelling(kind),
  action: (scene) => ({ verb: 'drop', message: tripOfKind(scene, kind)?.id ?? 0 }),
});

export const rate = (client: ClientName, stars: number): Action => ({
  verb: 'rate',
  client,
  stars,
});
export const read = (client: ClientName): Action => ({ verb: 'read', client });
export const take = (client: ClientName): Action => ({ verb: 'take', client });
export const forget = (client: ClientName): Action => ({ verb: 'forget', client });
export const schedule = (client: ClientName, hour: number): Action => ({
  verb: 'schedule',
  client,
  hour,
});
export const gossip = (value: 'on' | 'off'): Action => ({ verb: 'gossip', value });
export const kill = (replica: ReplicaName): Action => ({ verb: 'kill', replica });

const changing =
  (verb: 'cut' | 'hold' | 'open') =>
  (from: ProcessName, to: ProcessName): Action => ({
    verb,
    link: LINKS[linkIndexOf({ from, to })] ?? [from, to],
  });
export const cut = changing('cut');
export const hold = changing('hold');
export const open = changing('open');
