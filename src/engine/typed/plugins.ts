/** Finds out what Kysely's plugins do to a statement. Their `transformResult` is asynchronous, so a service cannot use what it returns. */

import {
  CamelCasePlugin,
  type ConnectionProvider,
  DeduplicateJoinsPlugin,
  DefaultQueryExecutor,
  type DialectAdapter,
  HandleEmptyInListsPlugin,
  type KyselyPlugin,
  type OperationNode,
  ParseJSONResultsPlugin,
  type QueryCompiler,
  type QueryId,
  type RootOperationNode,
  type UnknownRow,
  WithSchemaPlugin,
} from 'kysely';
import { jsonIn } from '../../base/or-else.js';
import { isContainer } from '../../base/json/same-values.js';
import { type Columns, nestedColumnsOf, type TableColumns } from './encodings.js';
import { resultColumnsOf } from './result-columns.js';
import { assert } from '../../base/assert.js';

interface Transformation {
  readonly written: OperationNode;
  readonly plugins: readonly KyselyPlugin[];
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
    (transformations ??= new WeakMap()).set(node, { written, plugins });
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

export const UNDECLARED_PLUGIN =
  "a plugin's transformResult cannot change rows in a service: pass the plugin through keepsRows of 'hearsay/kysely' if it changes none, or else change them in the service";

const declared = new WeakSet<KyselyPlugin>();

/** Declares that a plugin's `transformResult` leaves the rows as they are, and returns the plugin. A service then skips that function. */
export function keepsRows<Plugin extends KyselyPlugin>(plugin: Plugin): Plugin {
  assert(typeof plugin?.transformQuery === 'function', 'keepsRows takes a plugin of Kysely');
  declared.add(plugin);
  return plugin;
}

const isOneOf = (plugin: KyselyPlugin, ...known: { prototype: KyselyPlugin }[]): boolean =>
  known.some(({ prototype }) => plugin.transformResult === prototype.transformResult);

/** The plugins of a statement that may change its rows. */
export interface ResultPlugins {
  readonly known: readonly KyselyPlugin[];
  readonly unknown: readonly KyselyPlugin[];
}

export function resultPluginsOf(statement: OperationNode): ResultPlugins | undefined {
  const transformation = transformations?.get(statement);
  if (transformation === undefined) return undefined;
  const all = transformation.plugins.filter(
    (plugin) =>
      typeof plugin.transformResult === 'function' &&
      !declared.has(plugin) &&
      !isOneOf(plugin, DeduplicateJoinsPlugin, HandleEmptyInListsPlugin, WithSchemaPlugin),
  );
  const known = all.filter((plugin) => isOneOf(plugin, CamelCasePlugin, ParseJSONResultsPlugin));
  return {
    known,
    unknown: all.filter((plugin) => !known.includes(plugin)),
  };
}

/** `renamingIn` finds what `CamelCasePlugin` would change. */
export const knownPluginsChange = (
  { known }: ResultPlugins,
  rows: readonly UnknownRow[],
): boolean => known.some((plugin) => isOneOf(plugin, ParseJSONResultsPlugin)) && hasJsonText(rows);

const hasJsonText = (value: unknown): boolean =>
  typeof value === 'string'
    ? /^[[{]/.test(value) && jsonIn(value) !== undefined
    : isContainer(value) && Object.values(value).some(hasJsonText);
