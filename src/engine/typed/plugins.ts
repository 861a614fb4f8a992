/** Finds out what Kysely's plugins do to a statement. Their `transformResult` is asynchronous, so a service cannot use what it returns. */

import {
  CamelCasePlugin,
  type ConnectionProvider,
  DefaultQueryExecutor,
  type DialectAdapter,
  type KyselyPlugin,
  type OperationNode,
  ParseJSONResultsPlugin,
  type QueryCompiler,
  type QueryId,
  type RootOperationNode,
  type UnknownRow,
} from 'kysely';
import { jsonIn, orElse } from '../../base/or-else.js';
import { isContainer, isSame } from '../../base/json/same-values.js';
import { type Columns, nestedColumnsOf, type TableColumns } from './encodings.js';
import { continuesLater, onlyObserves, onlyReturnsResult, sourceOf } from './plugin-source.js';
import { resultColumnsOf } from './result-columns.js';

interface Transformation {
  readonly written: OperationNode;
  readonly plugins: readonly KyselyPlugin[];
  readonly queryId: QueryId;
}

/** By the statement or subquery that the plugins have produced. It exists only once a plugin is in use. */
let transformations: WeakMap<OperationNode, Transformation> | undefined;

/** A statement keeps its plugins private, so only its executor can record them. */
export class RecordingExecutor extends DefaultQueryExecutor {
  readonly #with: (plugins: KyselyPlugin[]) => RecordingExecutor;

  constructor(
    compiler: QueryCompiler,
    adapter: DialectAdapter,
    provider: ConnectionProvider,
    plugins: KyselyPlugin[] = [],
  ) {
    super(compiler, adapter, provider, plugins);
    this.#with = (others) => new RecordingExecutor(compiler, adapter, provider, others);
  }

  override transformQuery<Root extends RootOperationNode>(written: Root, id: QueryId): Root {
    const { plugins } = this;
    if (plugins.length === 0) return written;
    // A plugin may return the node itself, which statements without that plugin share.
    const node = { ...super.transformQuery(written, id) };
    (transformations ??= new WeakMap()).set(node, { written, plugins, queryId: id });
    return node;
  }

  override withPlugin(plugin: KyselyPlugin): RecordingExecutor {
    return this.#with([...this.plugins, plugin]);
  }

  override withPlugins(plugins: readonly KyselyPlugin[]): RecordingExecutor {
    return this.#with([...this.plugins, ...plugins]);
  }

  override withPluginAtFront(plugin: KyselyPlugin): RecordingExecutor {
    return this.#with([plugin, ...this.plugins]);
  }

  override withoutPlugins(): RecordingExecutor {
    return this.#with([]);
  }
}

/** Describes a column that the type of a row has, and that a plugin has renamed. */
export function renamingIn(
  statement: OperationNode,
  columns: Columns,
  tables: TableColumns,
): string | undefined {
  if (transformations === undefined) return undefined;
  const writtenOf = (node: OperationNode) => transformations?.get(node)?.written ?? node;
  const [lost] = lostNames(resultColumnsOf(statement, { tables, writtenOf }), columns);
  return (
    lost &&
    `a plugin renames the column ${lost}, and cannot rename it back in a service: remove the plugin, and name columns with "as"`
  );
}

const lostNames = (written: Columns, returned: Columns): string[] =>
  written.flatMap(([name, encoding], at) => {
    const found = returned.find(([other]) => other === name)?.[1];
    if (found !== undefined) return lostNames(nestedColumnsOf(encoding), nestedColumnsOf(found));
    // A plugin may drop a column on purpose.
    const successor = returned[at]?.[0];
    return successor === undefined || written.some(([other]) => other === successor) ? [] : name;
  });

export const SKIPPED_PLUGIN =
  "a plugin's transformResult does not run: remove it, and change the rows in the service";

const skippedPluginsOf = (statement: OperationNode): KyselyPlugin[] =>
  (transformations?.get(statement)?.plugins ?? []).filter(
    (plugin) =>
      typeof plugin.transformResult === 'function' && !onlyReturnsResult(sourceOf(plugin)),
  );

/** Whether a plugin of the statement does anything with its result. */
export const skipsPlugin = (statement: OperationNode): boolean =>
  skippedPluginsOf(statement).length > 0;

/** Returns false only if the statement's plugins would have left these decoded rows as they are. */
export const pluginsMayChange = (statement: OperationNode, rows: readonly UnknownRow[]): boolean =>
  rows.length > 0 && skippedPluginsOf(statement).some((each) => mayChange(each, statement, rows));

function mayChange(
  plugin: KyselyPlugin,
  statement: OperationNode,
  rows: readonly UnknownRow[],
): boolean {
  const isInheritedFrom = ({ prototype }: { prototype: KyselyPlugin }): boolean =>
    plugin.transformResult === prototype.transformResult;
  // `renamingIn` finds what this plugin would change.
  if (isInheritedFrom(CamelCasePlugin)) return false;
  if (isInheritedFrom(ParseJSONResultsPlugin)) return hasJsonText(rows);
  const source = sourceOf(plugin);
  if (onlyObserves(source)) return false;
  const queryId = transformations?.get(statement)?.queryId;
  return queryId === undefined || continuesLater(source) || !keepsRows(plugin, queryId, rows);
}

/** Runs a plugin on a copy of the rows. Its promise cannot be read in time, so the trial compares the lists that it derives. */
function keepsRows(plugin: KyselyPlugin, queryId: QueryId, rows: readonly UnknownRow[]): boolean {
  const derived: UnknownRow[][] = [];
  // `map`, `filter` and their like construct their result with the list's own class.
  class TracedRows extends Array<UnknownRow> {
    constructor(length = 0) {
      super(length);
      derived.push(this);
    }
  }
  const result = { rows: TracedRows.from(structuredClone(rows)) };
  let isReturned = false;
  // A promise reads `then` of its value at once. Nothing else shows that value without waiting.
  // oxlint-disable-next-line unicorn/no-thenable -- the getter returns undefined
  Object.defineProperty(result, 'then', { get: () => void (isReturned = true) });
  derived.length = 0;
  const returned: unknown = orElse(() => plugin.transformResult({ queryId, result }), null);
  const isKept = (list: readonly UnknownRow[]): boolean => isSame(Array.from(list), rows);
  if (isReturned || returned === result) return isKept(result.rows);
  Promise.resolve(returned).catch(() => {});
  return derived.length > 0 && [result.rows, ...derived].every(isKept);
}

const hasJsonText = (value: unknown): boolean =>
  typeof value === 'string'
    ? /^[[{]/.test(value) && jsonIn(value) !== undefined
    : isContainer(value) && Object.values(value).some(hasJsonText);
