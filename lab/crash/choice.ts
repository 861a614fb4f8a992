/** Orders the crash points of a run so that any first part of the list has as many different situations as possible. */

import type { Random } from '../../src/base/random.js';
import { type Crash, CRASHES } from './disk.js';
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

const KINDS = Object.keys(CRASHES) as Crash['kind'][];

export const describeOperation = ({ kind, path, target }: Operation): string =>
  `${kind} ${path}${target && ` to ${target}`}`;

/** Operations that differ only in their numbers are the same situation. Longer writes can tear in more ways. */
const situationOf = (operation: Operation): string =>
  `${describeOperation(operation).replaceAll(/\d+/g, 'N')} ${String(operation.bytes.length).length}`;

const isOfSubject = ({ path }: Operation): boolean => path.startsWith(SUBJECT);

export const drawCrash = (random: Random): Crash => ({
  kind: random.pick(KINDS),
  seed: random.below(2 ** 32),
});

/** Returns the points after each of the subject's operations, and after each acknowledgement, by situation. */
export function crashPointsIn(operations: readonly Operation[], random: Random): CrashPoint[][] {
  return bySituation(
    operations.flatMap((operation, at) => {
      if (!isOfSubject(operation) && operation.kind !== 'acknowledged') return [];
      return KINDS.flatMap((kind) =>
        Array.from({ length: kind === 'torn writes' ? tearsAfter(operation) : 1 }, (_, tear) => {
          const point = { count: at + 1, crash: { kind, seed: random.below(2 ** 32) } };
          return [`${kind} ${tear} ${situationOf(operation)}`, point] as const;
        }),
      );
    }),
  );
}

/** Returns the power cuts right after an acknowledgement. Even the smallest sample needs some of those. */
export const cutsAfterAcknowledgementsIn = (operations: readonly Operation[]): CrashPoint[] =>
  operations.flatMap(({ kind }, at) =>
    kind === 'acknowledged' ? [{ count: at + 1, crash: { kind: 'power cut', seed: 0 } }] : [],
  );

/** Returns a failure for each of the subject's writes and syncs, by situation. */
export function failuresIn(operations: readonly Operation[]): Failure[][] {
  const calls = operations.filter(
    (each) => isOfSubject(each) && (each.kind === 'write' || each.kind === 'sync'),
  );
  return bySituation(
    calls.flatMap((operation, at) =>
      (['ENOSPC', 'EIO'] as const).map(
        (code) => [`${code} ${situationOf(operation)}`, { call: at + 1, code }] as const,
      ),
    ),
  );
}

function bySituation<Item>(items: readonly (readonly [situation: string, item: Item])[]): Item[][] {
  const groups = new Map<string, Item[]>();
  for (const [situation, item] of items)
    groups.set(situation, [...(groups.get(situation) ?? []), item]);
  return [...groups.values()];
}

/** Yields one random item of each group, then a second one of each, and so on. */
export function* inTurns<Item>(
  groups: readonly (readonly Item[])[],
  random: Random,
): Generator<Item> {
  const shuffled = <Each>(items: readonly Each[]): Each[] =>
    items
      .map((item) => ({ item, rank: random.below(2 ** 32) }))
      .sort((one, other) => one.rank - other.rank)
      .map(({ item }) => item);
  for (
    let open = shuffled(groups.map(shuffled));
    open.length > 0;
    open = open.filter((group) => group.length > 0)
  )
    for (const group of open) yield* group.splice(-1);
}
