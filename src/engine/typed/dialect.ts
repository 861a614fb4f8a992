/** Makes Kysely write the SQL and the parameters that a service's database takes. Updates replay through this code. */

import {
  type BinaryOperationNode,
  DummyDriver,
  Kysely,
  OperatorNode,
  PrimitiveValueListNode,
  SqliteAdapter,
  SqliteIntrospector,
  SqliteQueryCompiler,
} from 'kysely';
import { isPlainObject } from '../../base/any-realm.js';
import { InvariantError } from '../../base/assert.js';
import type { SqlValue } from '../../platform/ports/database.js';

export const newKysely = <Tables>(): Kysely<Tables> =>
  new Kysely({
    dialect: {
      createAdapter: () => new SqliteAdapter(),
      createDriver: () => new RejectingDriver(),
      createIntrospector: (kysely) => new SqliteIntrospector(kysely),
      createQueryCompiler: () => new Compiler(),
    },
  });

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
  protected override getLeftIdentifierWrapper(): string {
    return '`';
  }

  protected override getRightIdentifierWrapper(): string {
    return '`';
  }

  protected override sanitizeIdentifier(identifier: string): string {
    return identifier.replaceAll('`', '``');
  }

  /** Passes the list of `in` as one parameter. Otherwise each length would be another statement, and those are limited. */
  protected override visitBinaryOperation(node: BinaryOperationNode): void {
    const { leftOperand, operator, rightOperand: list } = node;
    const isIn = OperatorNode.is(operator) && ['in', 'not in'].includes(operator.operator);
    if (!isIn || !PrimitiveValueListNode.is(list) || !list.values.every(isExactInJson))
      return super.visitBinaryOperation(node);
    this.visitNode(leftOperand);
    this.append(` ${operator.operator} (select value from json_each(`);
    this.appendValue(storedValuesOf(list.values));
    this.append('))');
  }
}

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
