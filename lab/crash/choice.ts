/** Orders the crash points of a run so that any first part of the list has as many different situations as possible. */

import type { Random } from '../../src/base/random.js';
import type { Crash } from './disk.js';
import type { Failure, Operation } from './recording.js';
import { SUBJECT } from './stage.js';

export interface CrashPoint {
  /** The operations that precede the crash. */
  readonly count: number;
  readonly crash: Crash;
}

/** A write of several sectors has the most torn states. */
const tearsAfter = ({ kind, bytes }: Operation): number =>
  kind === 'write' && bytes.length > 1000 ? 6 : 2;

type Kinds = readonly Crash['kind'][];

export const describeOperation = ({ kind, path, target }: Operation): string =>
  `${kind} ${path}${target && ` to ${target}`}`;

/** Operations that differ only in their numbers are the same situation. Longer writes can tear in more ways. */
const situationOf = (operation: Operation): string =>
  `${describeOperation(operation).replaceAll(/\d+/g, 'N')} ${String(operation.bytes.length).length}`;

const isOfSubject = ({ path }: Operation): boolean => path.startsWith(SUBJECT);

export const drawCrash = (kinds: Kinds, random: Random): Crash => ({
  kind: random.pick(kinds),
  seed: random.below(2 ** 32),
});

/** An item with the name of its situation. */
export type Situated<Item> = readonly [situation: string, item: Item];

/** Returns the points after each of the subject's operations, and after each acknowledgement. */
export const crashPointsIn = (
  operations: readonly Operation[],
  kinds: Kinds,
  random: Random,
): Situated<CrashPoint>[] =>
  operations.flatMap((operation, at) => {
    if (!isOfSubject(operation) && operation.kind !== 'acknowledged') return [];
    return kinds.flatMap((kind) =>
      Array.from({ length: kind === 'torn writes' ? tearsAfter(operation) : 1 }, (_, tear) => {
        const point = { count: at + 1, crash: { kind, seed: random.below(2 ** 32) } };
        return [`${kind} ${tear} ${situationOf(operation)}`, point] as const;
      }),
    );
  });

/** Returns the power cuts right after an acknowledgement. Even the smallest sample needs some of those. */
export const cutsAfterAcknowledgementsIn = (
  operations: readonly Operation[],
): Situated<CrashPoint>[] =>
  operations.flatMap(({ kind }, at) =>
    kind === 'acknowledged'
      ? [[kind, { count: at + 1, crash: { kind: 'power cut', seed: 0 } }] as const]
      : [],
  );

/** Returns the failures of each of the subject's writes and syncs. */
export const failuresIn = (operations: readonly Operation[]): Situated<Failure>[] =>
  operations
    .filter((each) => isOfSubject(each) && (each.kind === 'write' || each.kind === 'sync'))
    .flatMap((operation, at) =>
      (['ENOSPC', 'EIO'] as const).map(
        (code) => [`${code} ${situationOf(operation)}`, { call: at + 1, code }] as const,
      ),
    );

/** Takes one item of each situation, then a second one of each, and so on. Within a situation, the phases take turns. */
export function inTurns<Item>(
  phases: readonly (readonly Situated<Item>[])[],
  random: Random,
): Item[] {
  const shuffled = <Each>(items: readonly Each[]): Each[] =>
    items
      .map((item) => ({ item, rank: random.below(2 ** 32) }))
      .sort((one, other) => one.rank - other.rank)
      .map(({ item }) => item);
  const situations = new Map<string, Item[][]>();
  for (const [phase, items] of phases.entries()) {
    for (const [situation, item] of shuffled(items)) {
      const byPhase = situations.get(situation) ?? phases.map((): Item[] => []);
      situations.set(situation, byPhase);
      byPhase[phase]?.push(item);
    }
  }
  return interleaved(
    shuffled([...situations.values()].map((byPhase) => interleaved(shuffled(byPhase)))),
  );
}

function interleaved<Item>(lists: readonly (readonly Item[])[]): Item[] {
  const rounds = Math.max(0, ...lists.map(({ length }) => length));
  return Array.from({ length: rounds }, (_, at) =>
    lists.flatMap((list) => list.slice(at, at + 1)),
  ).flat();
}
