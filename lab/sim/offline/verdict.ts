/** Judges the ledger against the marks that the replicas hold at the end. */

import type { Failure } from '../../../src/offline/api.js';
import { SUPERSEDED } from '../../../src/offline/sending/call-order.js';
import { compareStamps } from '../../../src/timestamp/stamp.js';
import type { Exemption } from '../../check/exemptions.js';
import type { Loss } from '../../check/history.js';
import { checkLastCalls, mayBeSuperseded, predecessorsOf } from './last-calls.js';
import { idOf, type Ledger, type MarkUpdate } from './ledger.js';

const DAY_MS = 86_400_000;

/** For this long, the cluster must report what became of an update. */
const PROMISED_MS = 90 * DAY_MS + 3_600_000;

export interface FinalState {
  /** How often each key has taken effect. */
  readonly marks: Readonly<Record<string, number>>;
  /** The ids of the updates whose records a fault has destroyed. */
  readonly losses: ReadonlyMap<string, Loss>;
  readonly nowMs: number;
  /** The greatest error of the members' clocks. */
  readonly clockSkewMs: number;
}

export interface Verdict {
  readonly problems: readonly string[];
  /** One entry for each update that needed an exemption. */
  readonly exemptions: readonly Exemption[];
}

export function judgeLedger(ledger: Ledger, final: FinalState): Verdict {
  for (const update of ledger.updates.values()) {
    // The device's report is no refusal, so such an update must take effect once, like any done update.
    if (isLeftAtRetiredBranch(ledger, update, final)) update.failure = null;
    checkEffect(ledger, update, final.marks[update.key] ?? 0);
    for (const failure of update.failures) checkFailure(ledger, { ...update, failure }, final);
  }
  checkExecutions(ledger, final.clockSkewMs);
  const problems: string[] = [];
  const exempted = new Map<MarkUpdate, Loss>();
  for (const { words, mayBeLost, isExcused } of ledger.suspicions.values()) {
    if (isExcused?.() === true) continue;
    const lost = mayBeLost.find((update) => lossOf(update, final) !== undefined);
    if (lost === undefined) problems.push(`offline: ${words}`);
    else exempted.set(lost, lossOf(lost, final) as Loss);
  }
  const restores = Array.from(ledger.vanished, (): Exemption => 'restore');
  return { problems, exemptions: [...exempted.values(), ...restores] };
}

/** Judges what each replica has executed so far. */
export function checkExecutions(ledger: Ledger, clockSkewMs: number): void {
  for (const executed of ledger.executions.values()) {
    checkOrder(ledger, executed);
    checkLastCalls(
      ledger,
      [...executed].filter(({ isDone }) => isDone),
      clockSkewMs,
    );
  }
}

/** As in a history, a forced update and an update with two copies are never lost. */
const lossOf = ({ isForced, sent }: MarkUpdate, { losses }: FinalState): Loss | undefined =>
  isForced || sent === null ? undefined : losses.get(idOf(sent));

/** Whether only a retired branch had this erased update, and no restore has undone it. That branch resubmits it on its return (rules K7, K13). */
const isLeftAtRetiredBranch = (
  { backedUp }: Ledger,
  update: MarkUpdate,
  final: FinalState,
): boolean =>
  update.isErased &&
  (backedUp === null || update.key in backedUp) &&
  lossOf(update, final) === 'retired unreachable';

/** Returns what the client may conclude. A stored update that is not listed at the end counts as done. */
function fateOf(update: MarkUpdate): 'done' | 'refused' | 'unknown' | 'rejected' | 'withdrawn' {
  const { device, call, position, failure } = update;
  if (call === 'rejected') return 'rejected';
  if (device === null) return call === 'resolved' ? 'done' : 'unknown';
  if (call !== 'resolved' && position === 0) return 'rejected';
  return update.isWithdrawn ? 'withdrawn' : (failure?.outcome ?? 'done');
}

function checkEffect(ledger: Ledger, update: MarkUpdate, effects: number): void {
  const { key, device, outcome, failures } = update;
  const fate = fateOf(update);
  const words = `${key} is ${fate}, and took effect ${effects} times`;
  const most = fate === 'done' || fate === 'unknown' ? 1 : 0;
  if (effects > most) ledger.suspect(words);
  if (effects === 0 && fate === 'done') ledger.suspect(words, { mayBeLost: [update] });
  const outcomes = [
    fate === 'withdrawn' ? 'refused' : fate,
    ...failures.map((failure) => (failure.isLost === true ? 'done' : failure.outcome)),
    // A store forgets the outcome of an id that was dismissed, erased or replaced.
    ...(update.isDismissed || update.isErased || failures.length > Number(update.failure !== null)
      ? ['unknown']
      : []),
  ];
  if (outcome !== null && !outcomes.includes(outcome))
    ledger.suspect(`${key} is ${fate}, but its outcome was ${outcome}`);
  if (device === null) ledger.count(`prepared and ${fate}`);
  else if (fate !== 'refused' && fate !== 'unknown') ledger.count(fate);
  if (update.hasWaited) ledger.count(`waited, then ${fate}`);
}

type Failed = MarkUpdate & { readonly failure: Failure };

function checkFailure(ledger: Ledger, update: Failed, final: FinalState): void {
  const { key, failure } = update;
  const { outcome, code, message } = failure;
  const cause =
    failure.isLost === true
      ? causeOfLoss(ledger, update, final)
      : message === SUPERSEDED.message && mayBeSuperseded(ledger, update)
        ? 'superseded'
        : (outcome === 'refused' ? causeOfRefusal : causeOfDoubt)(update, final);
  if (cause === null) ledger.suspect(`${key} is ${outcome} without a cause: ${code}: ${message}`);
  else ledger.count(`${outcome} (${cause})`);
}

function causeOfLoss(ledger: Ledger, update: Failed, final: FinalState): string | null {
  const { backedUp } = ledger;
  const { key, failure, claimsAtMs } = update;
  if (update.isErased && lossOf(update, final) === 'lost disk') return 'lost disk';
  if (isLeftAtRetiredBranch(ledger, update, final)) return 'retired branch';
  if (backedUp === null) return null;
  if (failure.outcome === 'refused') return key in backedUp ? null : 'lost';
  return (claimsAtMs[0] as number) < final.nowMs - PROMISED_MS ? 'too old at a restore' : null;
}

const hasFailedParent = ({ dependsOn }: MarkUpdate): boolean =>
  dependsOn !== null && (dependsOn.isWithdrawn || dependsOn.failures.length > 0);

function causeOfRefusal(update: MarkUpdate, final: FinalState): string | null {
  if (hasFailedParent(update)) return 'dependant';
  if (isRejectedByService(update)) return 'service';
  return hasWrongStamp(update, final) ? 'wrong clock' : null;
}

function causeOfDoubt(update: MarkUpdate, final: FinalState): string | null {
  const { failure, claimsAtMs, hasIndefiniteError } = update;
  if (hasFailedParent(update) && failure?.message.includes('before a restore') === true)
    return 'dependant';
  // An update that had no claim before the days passed must not expire.
  if (failure?.code === 'EXPIRED' && (claimsAtMs[0] ?? Infinity) < final.nowMs - PROMISED_MS)
    return 'expired';
  if (claimsAtMs.length < 2 && !hasIndefiniteError) return null;
  if (isRejectedByService(update)) return 'refused retry';
  return hasWrongStamp(update, final) ? 'wrong clock' : null;
}

const isRejectedByService = ({ isRefusable, failure }: MarkUpdate): boolean =>
  isRefusable && (failure?.code === 'REFUSED' || failure?.code === 'INVALID');

/** A stored stamp never changes, so a replica rejects it if a member's clock was wrong at the stamping or since. */
const hasWrongStamp = ({ failure }: MarkUpdate, { clockSkewMs }: FinalState): boolean =>
  failure?.code === 'EXPIRED'
    ? clockSkewMs > DAY_MS
    : clockSkewMs > 0 && failure?.message.includes("update's stamp is") === true;

/** Whether later updates may overtake this update. */
function mayBeLate(ledger: Ledger, update: MarkUpdate): boolean {
  const isLate = ({ hasWaited, wasPassed, failures }: MarkUpdate): boolean =>
    hasWaited || wasPassed || failures.length > 0;
  return [update, ...predecessorsOf(ledger, update)].some(isLate);
}

/** An unknown update may execute after later updates (rule A27). */
function checkOrder(ledger: Ledger, executed: ReadonlySet<MarkUpdate>): void {
  const lastOfDevice = new Map<string, MarkUpdate>();
  for (const update of executed) {
    const { key, device, sent } = update;
    if (update.hasWaited && !update.mayOvertake)
      ledger.suspect(`${key} has waited in an ordered queue`);
    const fate = fateOf(update);
    if (fate !== 'done' && fate !== 'unknown')
      ledger.suspect(`${key} is ${fate}, but was executed`, {
        mayBeLost: update.failure?.isLost === true ? [update] : [],
      });
    if (device === null || fate !== 'done' || mayBeLate(ledger, update)) continue;
    const last = lastOfDevice.get(device);
    lastOfDevice.set(device, update);
    if (last?.sent == null || sent === null) continue;
    if (last.position > update.position) {
      const words = `a replica executed ${last.key} before the earlier ${key}`;
      ledger.suspect(words, { mayBeLost: [update] });
    } else if (compareStamps(last.sent.stamp, sent.stamp) >= 0)
      ledger.suspect(`${last.key} has a later stamp than the later ${key}`);
  }
}
