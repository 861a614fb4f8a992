/** Checks that each call has one decision, and that the decisions of each home form one serial order (rules Q3 to Q5). */

import { isDeepStrictEqual } from 'node:util';
import type { Service } from '../../../src/engine/service/define.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { type Execution, observeExecutions } from '../audit/executions.js';
import { NO_SLIP, type Ring, RINGS, type Slip, slipsIn, soldOut, stockIn } from './till-service.js';

/** A slip, or the text of a refusal. */
export type Outcome = Slip | string;

/** After `lost`, unsent decisions may be gone. After `doubted`, two disks may have decided side by side. */
export type DiskFate = 'intact' | 'lost' | 'doubted';

export interface Call extends Ring {
  /** The different outcomes that replicas have executed. */
  readonly decisions: Outcome[];
  /** The outcomes that clients have got. A `lasting` one was confirmed by the office. */
  readonly answers: { readonly outcome: Outcome; readonly isLasting: boolean }[];
  /** The highest number that a client had got when this call began. */
  readonly calledAfter: number;
  /** The call was sent once, and has failed for certain. */
  hasFailed: boolean;
}

export class HomeOracle {
  readonly #calls = new Map<string, Call>();
  readonly #highest = new Map<string, number>();
  /** By home, the first slip that a replica has executed before its predecessor, or that has not set the stock. */
  readonly #outOfOrder = new Map<string, string>();
  /** The write times of all decisions. Each contains its session. */
  readonly #stamps = new Set<string>();
  #isOver = false;

  observe(service: Service): Service {
    return observeExecutions(service, (execution) => this.#onExecuted(execution));
  }

  begin(ring: Ring): Call {
    const calledAfter = this.#highest.get(ring.home) ?? 0;
    const call = { ...ring, decisions: [], answers: [], calledAfter, hasFailed: false };
    this.#calls.set(ring.tag, call);
    return call;
  }

  onAnswer(call: Call, outcome: Outcome, isLasting: boolean): void {
    call.answers.push({ outcome, isLasting });
    if (typeof outcome === 'string') return;
    this.#highest.set(call.home, Math.max(this.#highest.get(call.home) ?? 0, outcome.number));
  }

  /** Whether the session of an update has rung at a till. Prepared updates have sessions of their own. */
  isOfCashier(update: string): boolean {
    const [session = ''] = update.split(':');
    return [...this.#stamps].some((stamp) => stamp.includes(session));
  }

  #onExecuted({ db, args, operation, stamp, result, decided = result }: Execution): void {
    const call = RINGS.includes(operation) ? this.#calls.get(String(args['tag'])) : undefined;
    if (call === undefined || decided === undefined || this.#isOver) return;
    this.#stamps.add(stamp);
    const outcome = decided.kind === 'refused' ? decided.message : (decided.value as Slip);
    if (!call.decisions.some((each) => isDeepStrictEqual(each, outcome)))
      call.decisions.push(outcome);
    if (typeof outcome === 'string' || this.#outOfOrder.has(call.home)) return;
    const count = db.get('SELECT count(*) AS n FROM till_slips WHERE home = ?', [call.home])?.['n'];
    if (count !== outcome.number || stockIn(db, call.home) !== outcome.left)
      this.#outOfOrder.set(call.home, `a replica has executed ${show(outcome)} out of order`);
  }

  /** Returns the broken promises of one home. A later restore or recovery may fork the logs, so the oracle stops here. */
  finish(home: string, fate: DiskFate, db: Database): string[] {
    this.#isOver = true;
    const calls = [...this.#calls.values()].filter((call) => call.home === home);
    const slips = slipsIn(db, home);
    const problems = calls.flatMap((call) => problemsOf(call, fate, slips));
    if (fate !== 'doubted') problems.push(...breaksIn(slips, stockIn(db, home)));
    if (fate === 'intact') problems.push(...[this.#outOfOrder.get(home) ?? []].flat());
    return problems.map((problem) => `homes: at ${home}, ${problem}`);
  }
}

const show = (outcome: unknown): string => JSON.stringify(outcome);

function problemsOf(call: Call, fate: DiskFate, slips: readonly Slip[]): string[] {
  const { tag, decisions, answers } = call;
  const isInOrder = (outcome: Outcome): boolean =>
    typeof outcome === 'string'
      ? !slips.some((slip) => slip.tag === tag) &&
        [NO_SLIP, ...slips].some(
          (slip) =>
            outcome === soldOut(slip, slip.left) &&
            slip.left + call.count < 0 &&
            slip.number >= call.calledAfter,
        )
      : slips.some((slip) => isDeepStrictEqual(slip, outcome));
  const problems = answers
    .filter(({ outcome }) => !decisions.some((each) => isDeepStrictEqual(each, outcome)))
    .map(
      ({ outcome }) =>
        `${tag} has returned ${show(outcome)}, but was decided as ${show(decisions)}`,
    );
  if (call.hasFailed && decisions.length > 0)
    problems.push(`${tag} has failed for certain, but was decided`);
  if (fate === 'doubted') return problems;
  if (fate === 'intact' && decisions.length > 1)
    problems.push(`${tag} has the decisions ${show(decisions)}`);
  const lasting =
    fate === 'intact' ? decisions : answers.flatMap((each) => (each.isLasting ? each.outcome : []));
  for (const outcome of lasting.filter((each) => !isInOrder(each)))
    problems.push(`${show(outcome)} of ${tag} has no place in the final order`);
  const [first] = decisions;
  if (fate === 'intact' && typeof first === 'object' && first.number <= call.calledAfter)
    problems.push(
      `${show(first)} precedes number ${call.calledAfter}, which was answered before its call`,
    );
  return problems;
}

/** Runs the slips one after another. */
function breaksIn(slips: readonly Slip[], stock: number): string[] {
  let last = NO_SLIP;
  for (const slip of slips) {
    const isNext = slip.number === last.number + 1 && slip.after === last.tag;
    if (!isNext || slip.left !== last.left + slip.count || slip.left < 0)
      return [`${show(slip)} follows ${show(last)}`];
    last = slip;
  }
  return stock === last.left ? [] : [`the stock is ${stock} after ${show(last)}`];
}
