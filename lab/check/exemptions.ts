/**
 * Every case in which the simulator and chaos waive a check. Each exemption quotes the sentence of
 * docs/reference/guarantees.md that permits it, and a run prints how often each applied.
 */

import type { History, HistoryOperation, Loss } from './history.js';
import { isCopied } from './relations.js';

export const EXEMPTIONS = {
  'lost disk':
    'If the only disk with an update is lost, sessions that saw the update continue without it once you replace or retire that replica.',
  'retired unreachable':
    'If a replica is retired while it does not answer, the updates that only it holds are missing until it returns.',
  'declared lost':
    '`retire --force` and `recover --force` lose the updates that only the replicas declared lost hold.',
  'doubted home':
    'If a shop runs on an old or damaged disk without its link, the numbers of its home can repeat.',
  'broken connection':
    "If its connection breaks before the answer, an update may lose to one that was acknowledged up to 1 s earlier, plus any error of the members' clocks.",
  'skewed clocks': "Across front ends, this holds as far as the members' clocks agree.",
  restore: 'Their live queries then go back in time.',
} as const;

export type Exemption = keyof typeof EXEMPTIONS;

/** The exemptions under which an update may vanish from a history. */
export const LOSSES = ['lost disk', 'retired unreachable'] as const satisfies (Exemption & Loss)[];

export type ExemptionCounts = Record<string, number>;

/** Counts the exemptions that applied, and lists the others with 0. */
export const countExemptions = (applied: readonly Exemption[]): ExemptionCounts =>
  Object.fromEntries(
    Object.keys(EXEMPTIONS).map((name) => [name, applied.filter((each) => each === name).length]),
  );

/**
 * Marks the updates whose records a fault has destroyed, given by `session:n`. If an update was acknowledged with two
 * copies, it must last, so the destroyed record can only belong to an earlier attempt.
 */
export function markLosses(history: History, losses: ReadonlyMap<string, Loss>): History {
  const numbers = new Map<string, readonly [least: number, most: number]>();
  const operations = history.operations.map((operation) => {
    const { kind, outcome, session } = operation;
    if (kind !== 'update') return operation;
    // A failed update may have got no number, so only bounds are known for the later ones.
    const [leastBefore, mostBefore] = numbers.get(session) ?? [0, 0];
    const [least, most] = [leastBefore + Number(outcome.kind !== 'failed'), mostBefore + 1];
    numbers.set(session, [least, most]);
    const isCausal = outcome.kind === 'updated' && outcome.order === undefined;
    if (!isCausal && outcome.kind !== 'unknown') return operation;
    const mark = isCopied(outcome) ? 'lostAttempt' : 'mayBeLost';
    for (let n = least; n <= most; n++) {
      const loss = losses.get(`${session}:${n}`);
      if (loss !== undefined) return { ...operation, [mark]: loss };
    }
    return operation;
  });
  return { ...history, operations };
}

const BROKEN_CONNECTION_MS = 1000;

/** Returns why `later` may lose to an update that was acknowledged before `later` was sent, or null. */
export function excuseToLose(later: HistoryOperation, earlier: HistoryOperation): Exemption | null {
  const gapMs = later.calledMs - (earlier.returnedMs ?? 0) - (later.clockSkewMs ?? 0);
  if (later.wasInterrupted === true && gapMs <= BROKEN_CONNECTION_MS) return 'broken connection';
  return later.answeredBy !== earlier.answeredBy && gapMs < 0 ? 'skewed clocks' : null;
}

/** Groups the checkers' notes on partial checks by kind, without the names of keys and items. */
export function countPartialChecks(notes: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const note of notes) {
    const kind = note.replace(/ ".*?"|:.*/g, '');
    counts[kind] = (counts[kind] ?? 0) + 1;
  }
  return counts;
}

/** Formats both kinds of counts for the output of a run. */
export function waiverLines(exemptions: ExemptionCounts, partialChecks: ExemptionCounts): string[] {
  const list = (counts: ExemptionCounts): string =>
    Object.entries(counts)
      .map(([name, count]) => `${name} ${count}`)
      .join(', ') || 'none';
  return [`exemptions: ${list(exemptions)}`, `partial checks: ${list(partialChecks)}`];
}
