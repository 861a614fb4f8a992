/** Counts what a restore replayed and left out, and describes it. Memory does not grow with the archive. */

import { shortened } from '../../base/text/phrases.js';
import { numberOf, type UpdateBody } from '../../log/record.js';
import { isRecorded } from '../../log/update-form.js';
import { isBuiltInUpdate } from '../../engine/execution/index.js';
import type { Choice } from './restore-cut.js';
import { describeTime, isoTime } from './point-in-time.js';
import { withoutMark } from '../../wire/random-mark.js';

/** The number of updates that a report lists, and the length at which it cuts a line. */
const EXAMPLES = 5;
const LINE_LENGTH = 200;

const counted = (count: number): string => `${count} ${count === 1 ? 'update' : 'updates'}`;

function example(body: UpdateBody, detail: string): string {
  const line = `    ${isoTime(body.stamp.physicalMs)} ${numberOf(body)} ${body.operation} ${detail}`;
  return shortened(line, LINE_LENGTH);
}

export class ReplayReport {
  replayed = 0;
  /** The operations of the replayed updates whose log holds only the call. */
  readonly called = new Set<string>();
  #dropping = 0;
  readonly #firstDropping: string[] = [];
  #failed = 0;
  #lastMs = 0;
  #leftOut = 0;
  #dependent = 0;
  #earliestDependentMs = Number.POSITIVE_INFINITY;
  readonly #leftOutByOperation = new Map<string, number>();
  readonly #firstLeftOut: string[] = [];
  #differing = 0;
  readonly #firstDiffering: string[] = [];

  note({ update: { body, error }, isForced, reason }: Choice): void {
    const { operation, user, stamp } = body;
    const args = withoutMark(body.args);
    if (reason === null) {
      this.replayed++;
      if (!isRecorded(body) && !isBuiltInUpdate(operation)) this.called.add(operation);
      if (!isForced && error !== undefined) this.#failed++;
      this.#lastMs = Math.max(this.#lastMs, stamp.physicalMs);
      return;
    }
    if (++this.#leftOut <= EXAMPLES)
      this.#firstLeftOut.push(example(body, `${user && `by ${user} `}${JSON.stringify(args)}`));
    this.#leftOutByOperation.set(operation, (this.#leftOutByOperation.get(operation) ?? 0) + 1);
    if (reason === 'later') return;
    this.#dependent++;
    this.#earliestDependentMs = Math.min(this.#earliestDependentMs, stamp.physicalMs);
  }

  noteDropped(body: UpdateBody, writes: string): void {
    if (++this.#dropping <= EXAMPLES) this.#firstDropping.push(example(body, writes));
  }

  droppedLines(): string[] {
    if (this.#dropping === 0) return [];
    const what = `${counted(this.#dropping)} wrote tables or columns that this version has dropped, or values that it cannot convert`;
    return [
      `  warning: ${what}; to get those values, export with an earlier --service`,
      ...this.#firstDropping,
    ];
  }

  noteDifference(body: UpdateBody, how: string): void {
    if (++this.#differing <= EXAMPLES) this.#firstDiffering.push(example(body, how));
  }

  lines(): string[] {
    const last = this.replayed === 0 ? '' : `, the latest from ${describeTime(this.#lastMs)}`;
    const failed = this.#failed === 0 ? '' : `; ${this.#failed} had failed in the cluster`;
    return [
      `  replayed ${counted(this.replayed)}${last}${failed}`,
      ...this.#leftOutLines(),
      ...this.#differenceLines(),
    ];
  }

  #leftOutLines(): string[] {
    if (this.#leftOut === 0) return ['  left out nothing'];
    const operations = [...this.#leftOutByOperation]
      .sort(([, one], [, other]) => other - one)
      .map(([operation, count]) => `${operation} ${count}`);
    const lines = [
      `  left out ${counted(this.#leftOut)} (${operations.join(', ')}), beginning with`,
      ...this.#firstLeftOut,
    ];
    if (this.#dependent === 0) return lines;
    const earliest = `the earliest is from ${describeTime(this.#earliestDependentMs)}`;
    const why = 'written earlier, but may depend on an update that is left out';
    return [...lines, `  of those, ${counted(this.#dependent)} ${why}; ${earliest}`];
  }

  #differenceLines(): string[] {
    if (this.#differing === 0) return [];
    const remedy = 'check that --service names the code that the cluster ran';
    return [
      `  warning: ${counted(this.#differing)} had another outcome in the cluster; ${remedy}`,
      ...this.#firstDiffering,
    ];
  }
}
