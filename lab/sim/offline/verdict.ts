/** Judges the ledger against the marks that the replicas hold at the end. */

import { compareStamps } from '../../../src/timestamp/stamp.js';
import type { Loss } from '../../check/history.js';
import { idOf, type Ledger, type MarkUpdate } from './ledger.js';

const DAY_MS = 86_400_000;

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
  readonly exemptions: readonly Loss[];
}

export function judgeLedger(ledger: Ledger, final: FinalState): Verdict {
  for (const update of ledger.updates.values()) {
    checkEffect(ledger, update, final.marks[update.key] ?? 0);
    checkFailure(ledger, update, final);
  }
  for (const executed of ledger.executions.values()) checkOrder(ledger, executed);
  const problems: string[] = [];
  const exempted = new Map<MarkUpdate, Loss>();
  for (const { words, mayBeLost, isExcused } of ledger.suspicions.values()) {
    if (isExcused?.() === true) continue;
    const lost = mayBeLost.find((update) => lossOf(update, final) !== undefined);
    if (lost === undefined) problems.push(`offline: ${words}`);
    else exempted.set(lost, lossOf(lost, final) as Loss);
  }
  return { problems, exemptions: [...exempted.values()] };
}

/** As in a history, a forced update and an update with two copies are never lost. */
const lossOf = (
  { isForced, copies, sent }: MarkUpdate,
  { losses }: FinalState,
): Loss | undefined =>
  isForced || copies >= 2 || sent === null ? undefined : losses.get(idOf(sent));

/** Returns what the client may conclude. A stored update that is not listed at the end counts as done. */
function fateOf(update: MarkUpdate): 'done' | 'refused' | 'unknown' | 'rejected' {
  const { device, call, position, failure } = update;
  if (call === 'rejected') return 'rejected';
  if (device === null) return call === 'resolved' ? 'done' : 'unknown';
  if (call !== 'resolved' && position === 0) return 'rejected';
  return failure?.outcome ?? 'done';
}

function checkEffect(ledger: Ledger, update: MarkUpdate, effects: number): void {
  const { key, device, outcome } = update;
  const fate = fateOf(update);
  const words = `${key} is ${fate}, and took effect ${effects} times`;
  const most = fate === 'done' || fate === 'unknown' ? 1 : 0;
  if (effects > most) ledger.suspect(words);
  if (effects === 0 && fate === 'done') ledger.suspect(words, { mayBeLost: [update] });
  // A store forgets the outcome of a dismissed update.
  if (outcome !== null && outcome !== fate && !(outcome === 'unknown' && update.isDismissed))
    ledger.suspect(`${key} is ${fate}, but its outcome was ${outcome}`);
  if (device === null) ledger.count(`prepared and ${fate}`);
  else if (fate === 'done' || fate === 'rejected') ledger.count(fate);
}

function checkFailure(ledger: Ledger, update: MarkUpdate, final: FinalState): void {
  const { key, failure, dependsOn, sent } = update;
  if (dependsOn?.failure != null && sent !== null)
    ledger.suspect(`${key} was sent, although it depends on the failed ${dependsOn.key}`);
  if (failure === null) return;
  const { outcome, code, message } = failure;
  const cause = (outcome === 'refused' ? causeOfRefusal : causeOfDoubt)(update, final);
  if (cause === null) ledger.suspect(`${key} is ${outcome} without a cause: ${code}: ${message}`);
  else ledger.count(`${outcome} (${cause})`);
}

function causeOfRefusal(update: MarkUpdate, final: FinalState): string | null {
  if (update.dependsOn?.failure != null) return 'dependant';
  if (isRejectedByService(update)) return 'service';
  return hasWrongStamp(update, final) ? 'wrong clock' : null;
}

function causeOfDoubt(update: MarkUpdate, final: FinalState): string | null {
  const { failure, claimsAtMs, hasIndefiniteError } = update;
  // An update that had no claim before the days passed must not expire.
  if (failure?.code === 'EXPIRED' && (claimsAtMs[0] ?? Infinity) < final.nowMs - DAY_MS)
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

/** An unknown update may execute after later updates (rule A27). */
function checkOrder(ledger: Ledger, executed: ReadonlySet<MarkUpdate>): void {
  const lastOfDevice = new Map<string, MarkUpdate>();
  for (const update of executed) {
    const { key, device, sent } = update;
    const fate = fateOf(update);
    if (fate === 'refused' || fate === 'rejected')
      ledger.suspect(`${key} is ${fate}, but was executed`);
    if (device === null || fate !== 'done') continue;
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
