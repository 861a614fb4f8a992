/** Collects the additions to a statement's text, at each place where SQLite compares or sorts values. */

import { assert } from '../../../base/assert.js';
import { show } from '../../../base/text/phrases.js';
import { type Bound, isBound, noTime } from './bounds.js';
import { ANY_INSTANT, AS_TIME, INSTANT } from './names.js';
import { unionOf, type Value } from './values.js';

export interface Range {
  readonly start: number;
  readonly end: number;
}

/** Text around a range. An edit may change its texts until the statement is complete. */
export interface Edit extends Range {
  before: string;
  after: string;
  /** The range's own text is dropped. */
  readonly replaces?: true;
}

export class Rewrite {
  readonly written: string;
  readonly bounds: Bound[] = [];
  readonly edits: Edit[] = [];
  /** The present edits will be dropped. */
  isTrying = false;

  constructor(written: string) {
    this.written = written;
  }

  /** Of two edits with one range, the later is the outer. */
  get sql(): string {
    const insertions = [
      ...this.edits.map(({ end, after, replaces }) => ({ at: end, text: after, replaces })),
      ...this.edits
        .map(({ start, before }) => ({ at: start, text: before, replaces: false }))
        .toReversed(),
    ].sort((one, other) => one.at - other.at);
    let [sql, position] = ['', 0];
    for (const { at, text, replaces } of insertions) {
      sql += replaces ? text : this.written.slice(position, at) + text;
      position = at;
    }
    return sql + this.written.slice(position);
  }

  textOf({ start, end }: Range): string {
    return this.written.slice(start, end);
  }

  enclose({ start, end }: Range, before: string, after: string): Edit {
    const edit = { start, end, before, after };
    this.edits.push(edit);
    return edit;
  }

  /** The range must have no other edit inside. */
  replace({ start, end }: Range, text: string): void {
    this.edits.push({ start, end, before: '', after: text, replaces: true });
  }

  /** Runs `work`, and drops its edits. */
  tried<Result>(work: () => Result): Result {
    const [edits, bounds] = [this.edits.length, this.bounds.length];
    const wasTrying = this.isTrying;
    this.isTrying = true;
    const result = work();
    this.isTrying = wasTrying;
    this.edits.length = edits;
    this.bounds.length = bounds;
    return result;
  }

  /** Handles `=`, `<`, BETWEEN, IN and the like. If one operand is a datetime, all must be times. The `marked` operands get the collation. */
  compare(operands: readonly Value[], marked = operands.slice(0, 1)): void {
    const compared = operands.filter(({ isNull }) => !isNull);
    if (compared.length < 2) return;
    const { datetime } = unionOf(compared.map(({ type }) => type));
    if (datetime === null || compared.some(({ isCollated }) => isCollated))
      return this.#keepCollation(compared, marked);
    const { otherTexts } = datetime;
    this.expectTimes(compared);
    if (otherTexts !== null) {
      const texts = otherTexts.map((text) => `, '${text.replaceAll("'", "''")}'`).join('');
      for (const { type, enclose } of compared)
        if (!type.isStoredSpelling) enclose(` ${AS_TIME}(`, `${texts})`);
    }
    for (const value of marked) this.#mark(value, INSTANT);
  }

  /** Handles ORDER BY, GROUP BY, DISTINCT, `max` and the like, which return their values unchanged. */
  sort(values: readonly Value[], marked = values): void {
    const { datetime, isStoredSpelling } = unionOf(values.map(({ type }) => type));
    if (datetime === null || values.some(({ isCollated }) => isCollated))
      return this.#keepCollation(values, marked);
    for (const value of marked) this.#mark(value, isStoredSpelling ? INSTANT : ANY_INSTANT);
  }

  /** If one value is a datetime, throws InvariantError for a literal that is no time, and notes the parameters. */
  expectTimes(values: readonly Value[]): void {
    const otherTexts = unionOf(values.map(({ type }) => type)).datetime?.otherTexts;
    if (!otherTexts || values.some(({ isCollated }) => isCollated)) return;
    for (const constant of values.flatMap(({ constants = [] }) => constants)) {
      if ('parameter' in constant) this.bounds.push({ parameter: constant.parameter, otherTexts });
      else {
        const { literal } = constant;
        assert(
          isBound(literal, otherTexts),
          `${noTime(show(literal), typeof literal === 'number')}, in SQL: ${this.written}`,
        );
      }
    }
  }

  /** Names the collation that SQLite would choose without the marks inside these values. */
  #keepCollation(values: readonly Value[], marked: readonly Value[]): void {
    if (!values.some(({ hasMark, isCollated }) => hasMark && !isCollated)) return;
    const collation =
      values.find(({ explicitCollation }) => explicitCollation)?.explicitCollation ??
      values.find(({ type }) => type.implicitCollation)?.type.implicitCollation;
    for (const value of marked) this.#mark(value, collation ?? 'BINARY');
  }

  #mark(value: Value, collation: string): void {
    const [open, close] = value.needsParentheses ? ['(', ')'] : ['', ''];
    value.enclose(open, `${close} COLLATE ${collation} `);
    value.hasMark = true;
  }
}
