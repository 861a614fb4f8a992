/** Makes Kysely write the SQL and the parameters that a service's database takes. Updates replay through this code. */

import {
  type BinaryOperationNode,
  ColumnNode,
  ColumnUpdateNode,
  type CompiledQuery,
  DefaultConnectionProvider,
  DefaultInsertValueNode,
  type Dialect,
  DummyDriver,
  type InsertQueryNode,
  JSONReferenceNode,
  Kysely,
  type OffsetNode,
  type OnConflictNode,
  type OperationNode,
  OperatorNode,
  PrimitiveValueListNode,
  type QueryId,
  RawNode,
  ReferenceNode,
  type RootOperationNode,
  SelectQueryNode,
  SqliteAdapter,
  SqliteIntrospector,
  SqliteQueryCompiler,
  TableNode,
  type UpdateQueryNode,
  ValueListNode,
  ValueNode,
  ValuesNode,
} from 'kysely';
import { isPlainObject } from '../../base/any-realm.js';
import { InvariantError } from '../../base/assert.js';
import { orElse } from '../../base/or-else.js';
import type { SqlValue } from '../../platform/ports/database.js';
import type { Defaults } from './declared-defaults.js';
import { type Encoding, type Form, hasKind, type TableColumns } from './encodings.js';
import { withPathValues } from './path-values.js';
import { RecordingExecutor } from './plugins.js';
import { encodingWithin, yieldsJson } from './result-columns.js';

/** A statement of another instance of Kysely lacks the optional members. */
export interface Compiled extends CompiledQuery {
  /** The operands that may be text, and that `in` compares with numbers. In `sql`, no text matches a number. */
  readonly comparedWithNumbers?: Encoding;
  /** Whether `sql` uses the JSON text of a `->` path, although the statement means its value. */
  readonly comparesJsonText?: boolean;
  /** Compiles a statement without those two mistakes. That is not for `apply` or `seed`. */
  readonly recompile?: (query: RootOperationNode) => Compiled;
}

export function newKysely<Tables>(tables: TableColumns, defaults: Defaults): Kysely<Tables> {
  const dialect: Dialect = {
    createAdapter: () => new SqliteAdapter(),
    createDriver: () => new RejectingDriver(),
    createIntrospector: (kysely) => new SqliteIntrospector(kysely),
    createQueryCompiler: () => new Compiler(tables, defaults),
  };
  const driver = dialect.createDriver();
  const executor = new RecordingExecutor(
    dialect.createQueryCompiler(),
    dialect.createAdapter(),
    new DefaultConnectionProvider(driver),
  );
  return new Kysely({ config: { dialect }, dialect, driver, executor });
}

/** Kysely's own DummyDriver would report that a statement has no rows. */
class RejectingDriver extends DummyDriver {
  override async acquireConnection(): Promise<never> {
    throw new InvariantError(
      "a service cannot wait for Kysely's execute: write all(db, statement), get(db, statement) or run(db, statement)",
    );
  }
}

/** Quotes with backticks, because SQLite reads an unknown name in double quotes as text. */
class Compiler extends SqliteQueryCompiler {
  readonly #tables: TableColumns;
  readonly #defaults: Defaults;
  #corrects = false;
  #comparedWithNumbers: Form[] = [];
  #hasJsonPath = false;

  constructor(tables: TableColumns, defaults: Defaults) {
    super();
    this.#tables = tables;
    this.#defaults = defaults;
  }

  override compileQuery(query: RootOperationNode, id: QueryId): Compiled {
    return this.#compile(query, id, false);
  }

  #compile(query: RootOperationNode, id: QueryId, corrects: boolean): Compiled {
    this.#corrects = corrects;
    this.#comparedWithNumbers = [];
    this.#hasJsonPath = false;
    const corrected = (): RootOperationNode => withPathValues(query, this.#tables);
    return {
      ...super.compileQuery(corrects ? corrected() : query, id),
      query,
      comparedWithNumbers: this.#comparedWithNumbers,
      comparesJsonText: !corrects && this.#hasJsonPath && orElse(() => corrected() !== query, true),
      recompile: (other) => this.#compile(other, id, true),
    };
  }

  protected override getLeftIdentifierWrapper(): string {
    return '`';
  }

  protected override getRightIdentifierWrapper(): string {
    return '`';
  }

  protected override sanitizeIdentifier(identifier: string): string {
    return identifier.replaceAll('`', '``');
  }

  /** Passes the list of `in` as one parameter. Otherwise each length would be another statement to prepare. */
  protected override visitBinaryOperation(node: BinaryOperationNode): void {
    const { leftOperand, operator, rightOperand: list } = node;
    if (comparesWithList(node) && PrimitiveValueListNode.is(list))
      return super.visitBinaryOperation({ ...node, rightOperand: ValueNode.create(list.values) });
    const isIn = OperatorNode.is(operator) && ['in', 'not in'].includes(operator.operator);
    if (!isIn || !PrimitiveValueListNode.is(list) || !list.values.every(isExactInJson))
      return super.visitBinaryOperation(node);
    if (list.values.some(Number.isInteger)) this.#noteComparedWithNumbers(leftOperand);
    this.visitNode(leftOperand);
    // `+value` has no affinity, so it takes that of the left operand (https://sqlite.org/datatype3.html, 4.2).
    const value = this.#corrects ? '+value' : 'value';
    this.append(` ${operator.operator} (select ${value} from json_each(`);
    this.appendValue(storedValuesOf(list.values));
    this.append('))');
  }

  protected override visitJSONReference(node: JSONReferenceNode): void {
    this.#hasJsonPath ||= yieldsJson(node);
    super.visitJSONReference(node);
  }

  /** Accepts no rows, and rows that omit different columns. Kysely would write NULL instead of a column's default. */
  protected override visitInsertQuery(node: InsertQueryNode): void {
    const { into, columns = [], values } = node;
    const first = this.#firstColumnOf(into);
    if (first === undefined || values === undefined || !ValuesNode.is(values))
      return super.visitInsertQuery(node);
    if (values.values.length === 0) {
      const noRows = RawNode.createWithSql('select null where false');
      return super.visitInsertQuery({ ...node, columns: [first], values: noRows });
    }
    const withDefault = (value: OperationNode, at: number): OperationNode => {
      if (!DefaultInsertValueNode.is(value)) return value;
      const name = `${into?.table.identifier.name}.${columns[at]?.column.name}`;
      return RawNode.createWithSql(this.#defaults.get(name.toLowerCase()) ?? 'null');
    };
    const rows = values.values.map((row) =>
      ValueListNode.is(row) ? ValueListNode.create(row.values.map(withDefault)) : row,
    );
    super.visitInsertQuery({ ...node, values: ValuesNode.create(rows) });
  }

  /** Accepts changes that are all undefined. The statement still counts and returns its rows. */
  protected override visitUpdateQuery(node: UpdateQueryNode): void {
    const first = node.updates?.length === 0 ? this.#firstColumnOf(node.table) : undefined;
    if (first === undefined) return super.visitUpdateQuery(node);
    super.visitUpdateQuery({ ...node, updates: [ColumnUpdateNode.create(first, first)] });
  }

  protected override visitOnConflict(node: OnConflictNode): void {
    const first = node.updates?.length === 0 ? this.#firstColumnOf(this.#insertedTable) : undefined;
    if (first === undefined) return super.visitOnConflict(node);
    super.visitOnConflict({ ...node, updates: [ColumnUpdateNode.create(first, first)] });
  }

  /** SQLite accepts OFFSET only after LIMIT. */
  protected override visitOffset(node: OffsetNode): void {
    const select = this.parentNode;
    if (select !== undefined && SelectQueryNode.is(select) && select.limit === undefined)
      this.append('limit -1 ');
    super.visitOffset(node);
  }

  #noteComparedWithNumbers(node: OperationNode): void {
    const encoding = this.#encodingOf(node);
    if (!hasKind(encoding, 'number')) this.#comparedWithNumbers.push(...encoding);
  }

  #encodingOf(node: OperationNode): Encoding {
    return orElse(() => encodingWithin(this.nodeStack, node, this.#tables), []);
  }

  get #insertedTable(): TableNode | undefined {
    return (this.parentNode as InsertQueryNode | undefined)?.into;
  }

  #firstColumnOf(table: OperationNode | undefined): ColumnNode | undefined {
    if (table === undefined || !TableNode.is(table)) return undefined;
    const name = this.#tables.get(table.table.identifier.name.toLowerCase())?.[0]?.[0];
    return name === undefined ? undefined : ColumnNode.create(name);
  }
}

/** Kysely writes `tags <> ['a']` as `tags <> ('a')`, which holds for every row. The list is one value of a JSON column. */
const comparesWithList = ({ leftOperand, operator }: BinaryOperationNode): boolean =>
  (ReferenceNode.is(leftOperand) || JSONReferenceNode.is(leftOperand)) &&
  OperatorNode.is(operator) &&
  EQUALITIES.has(operator.operator);

const EQUALITIES: ReadonlySet<string> = new Set([
  ...['=', '==', '!=', '<>'],
  ...['is', 'is not', 'is distinct from', 'is not distinct from'],
]);

const isExactInJson = (value: unknown): boolean =>
  typeof value === 'string' || Number.isSafeInteger(value);

/** Encodes parameters as a merged table stores its values. The statement guard judges all other values. */
export const storedValuesOf = (parameters: readonly unknown[]): SqlValue[] =>
  parameters.map((value) => {
    if (typeof value === 'string') return value.toWellFormed();
    if (typeof value === 'boolean') return Number(value);
    if (Array.isArray(value) || isPlainObject(value)) return JSON.stringify(value);
    return value as SqlValue;
  });
