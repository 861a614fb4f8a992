/** Judges a run: what clients saw, what became of the replicas, and whether the run proved anything. */

import { digestOf } from '../../../src/base/digest.js';
import type { MemberId } from '../../../src/base/ids.js';
import { checkHistory } from '../../check/check-history.js';
import { countPartialChecks, type Exemption } from '../../check/exemptions.js';
import type { History, HistoryOperation } from '../../check/history.js';
import { DIVERGED } from '../../../src/server/replica/state/comparison-results.js';
import { pack } from '../../../src/wire/msgpack.js';
import type { TraceEvent } from '../../../src/wire/messages.js';
import { unreturned, withLosses } from './losses.js';
import { describePlan, type Plan } from '../plan.js';
import type { HistoryRecorder } from './recorder.js';
import type { World } from '../world.js';

/** Counted, because a run in which nothing happened proves nothing. */
export interface PlayFigures {
  readonly virtualMs: number;
  readonly acknowledged: number;
  /** Of the acknowledged updates, the forced ones. */
  readonly ordered: number;
  readonly answered: number;
  readonly fresh: number;
  readonly failed: number;
  readonly unknown: number;
  /** The longest that a request which ended well took, ms. */
  readonly longestMs: number;
  readonly convergenceMs: number;
  /** The number of the last view. */
  readonly views: number;
  /** Comparisons of two states under load. */
  readonly cuts: number;
  /** What changed among the members. */
  readonly membership: Readonly<Record<string, number>>;
  /** How often each kind of fault struck, and what the network did to frames. */
  readonly faults: Readonly<Record<string, number>>;
  readonly frames: Readonly<Record<string, number>>;
  /** How the updates of offline clients ended, and what their tabs met. */
  readonly offline: Readonly<Record<string, number>>;
  readonly exemptions: Readonly<Record<string, number>>;
  readonly partialChecks: Readonly<Record<string, number>>;
}

export interface PlayReport {
  readonly plan: Plan;
  /** What must not be, in words; empty when all promises held. */
  readonly problems: readonly string[];
  readonly figures: PlayFigures;
  readonly features: readonly string[];
  readonly history: History;
  /** Of all that clients saw and replicas became: equal seeds give equal digests. */
  readonly digest: string;
  /** What processes traced and what the faults were, when that was asked for. */
  readonly events: readonly TraceEvent[];
}

export interface JudgeInit {
  readonly plan: Plan;
  readonly world: World;
  readonly recorder: HistoryRecorder;
  readonly strikes: ReadonlyMap<string, number>;
  readonly lostDisks: ReadonlySet<MemberId>;
  readonly convergenceMs: number;
  /** What was wrong while it was played. */
  readonly problems: readonly string[];
  readonly offline: PlayFigures['offline'];
  /** The exemptions that updates of offline clients and of homes needed. */
  readonly offlineExemptions: readonly Exemption[];
}

export function judge(init: JudgeInit): PlayReport {
  const { plan, world, recorder, lostDisks } = init;
  const recorded = recorder.history({ finalHashes: world.stateHashes() });
  const history = withLosses(recorded, world, lostDisks);
  const { violations, exemptions, notes } = checkHistory(history);
  const problems = [
    ...init.problems,
    ...recorder.overdue,
    ...blamedOnService(recorder.operations),
    ...world.halted.map((halt) => `a replica stopped by itself: ${halt}`),
    ...world.brokenRules(),
    ...clockDamage(world),
    ...unreturned(world, lostDisks),
    // The simulated services converge, so a report is either a false alarm or a fault of the protocol.
    ...world.said.filter((line) => line.includes(`${DIVERGED}:`)),
    ...violations.map(({ promise, words }) => `${promise}: ${words}`),
  ];
  // What a run failed to prove matters only when it found nothing.
  if (problems.length === 0) problems.push(...emptiness(init));
  const exempted: Record<string, number> = {
    ...exemptions,
    'declared lost': world.updatesDeclaredLost,
  };
  for (const name of init.offlineExemptions) exempted[name] = (exempted[name] ?? 0) + 1;
  const figures = {
    ...figuresOf(init, recorder.operations),
    exemptions: exempted,
    partialChecks: countPartialChecks(notes),
  };
  return {
    plan,
    problems,
    figures,
    features: [...world.features],
    history,
    digest: digestOf(pack([describePlan(plan), history, figures])),
    events: world.events,
  };
}

/** The workloads' operations have no bugs. The checkers accept any failure, and a later request may heal its cause. */
function blamedOnService(operations: readonly HistoryOperation[]): Set<string> {
  const messages = operations.flatMap(({ outcome }) =>
    'message' in outcome ? outcome.message : [],
  );
  return new Set(messages.filter((message) => message.includes('a bug in the service')));
}

/** Several clocks at once may jump by an hour, and a majority moves the stamps. Only one clock jumps further. */
const STAMPS_AHEAD_MAX_MS = 24 * 3_600_000;

/** What wrong clocks have left behind, now that they are right again (rules A31, A32). */
function clockDamage({ sites }: World): string[] {
  return sites.flatMap(({ name, driver }) => {
    if (driver === null) return [];
    const { floorAheadMs, stampsAheadMs } = driver.figures;
    if (floorAheadMs > 0) return [`a clock left the floor of ${name} ${floorAheadMs} ms ahead`];
    if (stampsAheadMs <= STAMPS_AHEAD_MAX_MS) return [];
    return [`a clock left the stamps of ${name} ${stampsAheadMs} ms ahead`];
  });
}

/** Why a run without violation proves nothing. */
function emptiness({ plan, world, recorder, strikes }: JudgeInit): string[] {
  const { progress } = recorder;
  const changesMembers = plan.faults.some((kind) => kind.changesMembers === true);
  const missing = plan.faults.filter(({ name }) => !strikes.has(name));
  return [
    ...missing.map(({ name }) => `this run proves nothing: "${name}" never struck`),
    ...(progress.acknowledged === 0 ? ['this run proves nothing: no update succeeded'] : []),
    ...(plan.workloads.some(({ isForced }) => isForced) && progress.ordered === 0
      ? ['this run proves nothing: no forced update succeeded']
      : []),
    ...(changesMembers && world.membershipCounts.configurations < plan.replicas
      ? ['this run proves nothing: the members never changed']
      : []),
    ...(progress.fresh === 0 ? ['this run proves nothing: no fresh query succeeded'] : []),
    ...(plan.frontends > 1 && progress.travelled === 0
      ? ['this run proves nothing: no session used two front ends']
      : []),
  ];
}

function figuresOf(
  { world, recorder, strikes, convergenceMs, offline }: JudgeInit,
  operations: readonly HistoryOperation[],
): Omit<PlayFigures, 'exemptions' | 'partialChecks'> {
  const { acknowledged, ordered, answered, fresh } = recorder.progress;
  const views = world.replicas.map(({ driver }) => driver?.figures.viewNumber ?? 0);
  const count = (kind: string): number =>
    operations.reduce((sum, { outcome }) => sum + Number(outcome.kind === kind), 0);
  const longestMs = operations.reduce((longest, { outcome, calledMs, returnedMs }) => {
    const endedWell = outcome.kind === 'updated' || outcome.kind === 'answered';
    return endedWell && returnedMs !== null ? Math.max(longest, returnedMs - calledMs) : longest;
  }, 0);
  return {
    virtualMs: world.scheduler.playedMs,
    acknowledged,
    ordered,
    answered,
    fresh,
    failed: count('failed'),
    unknown: count('unknown'),
    longestMs,
    convergenceMs,
    views: Math.max(...views),
    cuts: world.cuts,
    membership: { ...world.membershipCounts },
    faults: Object.fromEntries(strikes),
    frames: { ...world.network.statistics },
    offline,
  };
}
