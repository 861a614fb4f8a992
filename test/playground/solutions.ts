/** Solves each exercise as a student would: from its text and its first scene, by the rules of the course. */

import type { Action } from '../../lab/playground/actions.js';
import { REPLICAS, type ReplicaName } from '../../lab/playground/cast.js';
import type { Answer } from '../../lab/playground/exercises/exercise.js';
import { vectorOf } from '../../lab/playground/notation.js';
import type { Player } from '../../lab/playground/player.js';
import type { RunningReplica } from '../../lab/playground/scene.js';
import { cut, forget, gossip, hold, kill, rate, read, take } from '../../lab/playground/script.js';
import { linkIndexOf } from '../../lab/playground/cast.js';

/** What the page shows at the first step. */
export function sheetOf({ situation, posed, timeline }: Player) {
  const { scene } = timeline.steps[0] ?? {};
  if (scene === undefined || posed === null) throw new Error('no exercise is shown');
  const text = `${situation.introduction} ${situation.prompt}`;
  const replica = (name: string) => scene.replicas[name as ReplicaName] as RunningReplica;
  const isOpen = (from: string, to: string) => scene.links[linkIndexOf({ from, to })] === 'open';
  return {
    text,
    replica,
    isOpen,
    names: [...new Set(text.match(/rm-\d/g))] as [ReplicaName, ReplicaName, ReplicaName],
    stars: [...text.matchAll(/(\d)★/g)].map(([, count]) => Number(count)) as [number, number],
    labels: posed.task.kind === 'prediction' ? posed.task.labels : [],
    value: (name: string) => replica(name).inspection.valueTimestamp,
    row: (name: string, peer: string) =>
      replica(name).inspection.table.find((row) => row.name === peer)?.timestamp ?? [],
    prev: (name: string) =>
      scene.clients.flatMap((each) =>
        each.name === name ? vectorOf(scene, '', each.prev).counts : [],
      ),
    reached: (frontend: string) =>
      REPLICAS.filter((name) => isOpen(frontend, name) && scene.replicas[name]),
  };
}

type Sheet = ReturnType<typeof sheetOf>;
type Counts = readonly number[];

const sum = (counts: Counts): number => counts.reduce((one, other) => one + other, 0);
const zip = (
  ones: Counts,
  others: Counts,
  join: (one: number, other: number) => number,
): number[] => ones.map((one, column) => join(one, others[column] ?? 0));
const at = (counts: Counts, name: ReplicaName): number => counts[REPLICAS.indexOf(name)] ?? 0;

export const PREDICTIONS: Readonly<Record<string, (sheet: Sheet) => Answer>> = {
  covers({ names: [asked], prev, value, labels }) {
    const lacking = REPLICAS.filter((name) => at(prev('Ann'), name) > at(value(asked), name));
    const ending = ['at once', lacking[0] ?? '', 'both'][lacking.length] ?? '';
    return [labels.findIndex((label) => label.endsWith(ending))];
  },
  merge: ({ names: [one, other], value }) => zip(value(one), value(other), Math.max),
  accept: ({ names: [accepting], prev, value }) =>
    REPLICAS.map((name) =>
      name === accepting ? at(value(name), name) + 1 : at(prev('Ann'), name),
    ),
  copies: ({ reached }) => [Math.min(2, reached('fe-1').length)],
  retry: ({ reached }) => [new Set([...reached('fe-1'), ...reached('fe-2')]).size, 1],
  select: ({ names: [, sender, receiver], value, row }) =>
    zip(value(sender), row(sender, receiver), (has, reported) => Math.max(0, has - reported)),
  discard({ names: [saver], value, row }) {
    const rows = REPLICAS.map((peer) => (peer === saver ? value(saver) : row(saver, peer)));
    const everywhere = sum(rows.reduce((least, each) => zip(least, each, Math.min)));
    return [everywhere, sum(value(saver)) - everywhere];
  },
  causal: ({ names: [source, asked], prev, value }) => [
    Math.max(at(prev('Bob'), source), at(value(asked), source)) - 1,
  ],
  fresh({ reached, replica, stars: [, latest] }) {
    const isNew = reached('fe-2').some((name) => replica(name).ratings['Ann'] === latest);
    return [reached('fe-2').length < 2 ? 2 : Number(isNew)];
  },
  conflict({ replica, labels }) {
    const shows = REPLICAS.flatMap((name) => replica(name).show ?? []);
    const [last] = shows.toSorted((one, other) => other.stamp.physicalMs - one.stamp.physicalMs);
    return [labels.indexOf(`All have ${last?.hour} pm`)];
  },
  majority: ({ names: [alone], reached, labels }) => [
    labels.indexOf(reached('fe-2').includes(alone) ? 'Only the rating' : 'Both'),
  ],
  survivors: ({ names: [, , ahead], replica }) => [
    replica(ahead).order.last + 1,
    replica(ahead).tickets,
  ],
};

/** After each action the student presses Skip, unless a pattern names the sentence to step to. */
export type Moves = readonly (Action | RegExp)[];

export const GOALS: Readonly<Record<string, (sheet: Sheet) => Moves>> = {
  concurrent({ names: [one, other], text }) {
    const [first = [], second = []] = (text.match(/\[.*?\]/g) ?? []).map(
      (each) => JSON.parse(each) as Counts,
    );
    const ratings = (client: 'Ann' | 'Bob', length: number) =>
      Array.from({ length }, () => rate(client, 3));
    const shared = at(second, one);
    return [
      ...ratings('Ann', shared),
      gossip('off'),
      ...ratings('Ann', at(first, one) - shared),
      ...ratings('Bob', at(second, other)),
    ];
  },
  wait: () => [gossip('off'), rate('Bob', 3), cut('Bob', 'fe-2'), read('Bob')],
  twice({ text }) {
    const [client, frontend] = text.includes('Ann')
      ? (['Ann', 'fe-1'] as const)
      : (['Bob', 'fe-2'] as const);
    return [rate(client, 3), /that the update is done/, cut(client, frontend)];
  },
  'one-copy': ({ names: [victim], stars: [stars] }) => [
    ...REPLICAS.filter((name) => name !== victim).map((name) => cut('fe-1', name)),
    ...[gossip('off'), rate('Ann', stars), kill(victim)],
  ],
  early: ({ names: [ofAnn, , third] }) => [
    hold(ofAnn, third),
    rate('Ann', 5),
    read('Bob'),
    rate('Bob', 1),
  ],
  stale: ({ stars: [, latest] }) => [
    gossip('off'),
    rate('Ann', latest),
    cut('Ann', 'fe-1'),
    forget('Ann'),
    read('Ann'),
  ],
  depose: ({ names: [old] }) => [
    ...REPLICAS.filter((name) => name !== old).map((name) => cut(old, name)),
    /becomes the primary/,
    take('Bob'),
  ],
};
