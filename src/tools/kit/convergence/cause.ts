/** Records two executions of one order, and names the first schema or statement at which they differ. */

import type { Database, SqlValue, StateDatabase } from '../../../platform/ports/database.js';
import type { Arguments } from '../../../engine/contract/contract.js';
import type { Service } from '../../../engine/service/define.js';
import type { History } from './history.js';
import { nameOf, type Stage, stageWords } from './report.js';

/** A parsed argument, or a statement that ran. Values are JSON. */
interface Step {
  readonly number: number | null;
  readonly stage: Stage;
  /** The argument's name, or the SQL. */
  readonly text: string;
  readonly params: string;
  readonly result: string;
  /** After a write: the hash of the visible state. */
  readonly hash?: string;
}

/** The statement guard inspects each statement only once, so its own statements differ between executions. */
const OF_GUARD = /^EXPLAIN |\b(?:sqlite_|pragma_)/i;
/** The visible state of a merged table. Only its columns have schemas. */
const OF_MERGED_TABLE = /^SELECT \* FROM "(\w+)" ORDER BY "/;
const RECORDED: readonly PropertyKey[] = ['all', 'get', 'run', 'arrays'];
const TEXT_SHOWN = 200;

export class Recorder {
  readonly steps: Step[] = [];
  /** The rows that each statement of the visible state returned. */
  readonly tables = new Map<string, unknown>();
  readonly #recordsChecks: boolean;

  constructor(recordsChecks: boolean) {
    this.#recordsChecks = recordsChecks;
  }

  onArguments(number: number, args: Arguments): void {
    for (const [text, value] of Object.entries(args))
      this.steps.push({ number, stage: 'args', text, params: '', result: jsonOf(value) });
  }

  /** Returns a database that records its statements. With `service`, it also records the effect of each write. */
  observe(
    database: StateDatabase,
    number: number | null,
    stage: Stage,
    service?: Service,
  ): Database {
    if (stage === 'check' && !this.#recordsChecks) return database;
    const record = (method: PropertyKey, [text, params = []]: SqlCall, result: unknown): void => {
      if (OF_GUARD.test(text)) return;
      const hash = method === 'run' && service ? { hash: hashInOrder(service, database) } : {};
      this.steps.push({
        number,
        stage,
        text,
        params: jsonOf(params),
        result: jsonOf(result),
        ...hash,
      });
      if (stage === 'visibleState') this.tables.set(text, result);
    };
    return new Proxy(database, {
      get(_, name) {
        const member: unknown = Reflect.get(database, name);
        if (typeof member !== 'function') return member;
        return (...call: SqlCall): unknown => {
          const result: unknown = member.apply(database, call);
          if (RECORDED.includes(name)) record(name, call, result);
          return result;
        };
      },
    });
  }
}

type SqlCall = [sql: string, params?: readonly SqlValue[]];

/** A visible state without a total order must not make a write look guilty. */
function hashInOrder(service: Service, database: StateDatabase): string {
  const pragma = 'reverse_unordered_selects';
  const setting = Number(database.get(`PRAGMA ${pragma}`)?.[pragma]);
  database.exec(`PRAGMA ${pragma} = OFF`);
  try {
    return service.stateHash(database);
  } finally {
    database.exec(`PRAGMA ${pragma} = ${setting}`);
  }
}

/** Returns the lines that name the first difference, or no line if the records show none. */
export function causeOf(history: History, first: Recorder, second: Recorder): string[] {
  const [ones, others] = [first.steps, second.steps];
  // The second execution ends early if it throws, and its error is reported already.
  const at = others.findIndex((step, place) => jsonOf(step) !== jsonOf(ones[place]));
  const [one, other] = [ones[at], others[at]];
  if (one === undefined || other === undefined) return [];
  const both = (field: 'params' | 'result'): string =>
    `  ${short(one[field])}, then ${short(other[field])}`;
  const statement = `  ${one.text.trim().replace(/\s+/g, ' ')}`;
  // The step of the earlier update is the one that the other execution lacks.
  const { number, stage } = one.stage === 'args' || one.number === null ? other : one;
  if (number === null)
    return ['the first difference is in this statement of the visible state:', statement];
  const begin = `the first difference is in ${stageWords(stage, number)}`;
  if (one.text !== other.text || one.number !== other.number)
    return [`${begin}, which takes another path: look for a value from outside the update`];
  if (stage === 'args') {
    const argument = `argument ${one.text} of ${history[number]?.operation}`;
    return [
      `the first difference is in the schema of ${argument}, which parses ${nameOf(number)} as`,
      both('result'),
    ];
  }
  if (one.params !== other.params) {
    const columns = differingColumns(first, second).join(', ');
    const suspects = columns === '' ? 'apply' : `apply and in the schema of ${columns}`;
    return [
      `${begin}, which passes other values to this statement; look for a value from outside the update in ${stage === 'apply' ? suspects : stage}:`,
      ...[statement, both('params')],
    ];
  }
  if (one.result === other.result)
    return [`${begin}, where this statement writes other rows:`, statement];
  return [`${begin}, where this statement has another result:`, statement, both('result')];
}

type Rows = readonly Readonly<Record<string, unknown>>[];

/** Returns the merged columns, such as `tasks.due`, whose final values differ. */
function differingColumns(first: Recorder, second: Recorder): string[] {
  return [...first.tables].flatMap(([statement, result]) => {
    const [ones, others] = [result, second.tables.get(statement) ?? []] as [Rows, Rows];
    const [, table] = OF_MERGED_TABLE.exec(statement) ?? [];
    if (table === undefined || ones.length !== others.length) return [];
    return Object.keys(ones[0] ?? {})
      .filter((name) => ones.some((row, at) => jsonOf(row[name]) !== jsonOf(others[at]?.[name])))
      .map((name) => `${table}.${name}`);
  });
}

const jsonOf = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) => (typeof each === 'bigint' ? `${each}` : each)) ??
  'nothing';

const short = (text: string): string =>
  text.length > TEXT_SHOWN ? `${text.slice(0, TEXT_SHOWN)}…` : text;
