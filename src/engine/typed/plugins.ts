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

/** The source of a `transformResult` that only returns its result. Calling the function could have effects. */
const RETURNS_RESULT =
  /^[^;]*?(?:\)\s*\{\s*return|=>(?:\s*\{\s*return)?)\s*(?:Promise\.resolve\()?(?:\w+\.)?result\)?[;\s}]*$/;

const COMMENTS = /\/\*[^]*?\*\/|(?<![:'"`])\/\/.*/g;

const sourceOf = (plugin: { transformResult: unknown }): string =>
  String(plugin.transformResult).replaceAll(COMMENTS, '');

const skippedPluginsOf = (statement: OperationNode): KyselyPlugin[] =>
  (transformations?.get(statement)?.plugins ?? []).filter(
    (plugin) =>
      typeof plugin.transformResult === 'function' && !RETURNS_RESULT.test(sourceOf(plugin)),
  );

/** Whether a plugin of the statement does anything with its result. */
export const skipsPlugin = (statement: OperationNode): boolean =>
  skippedPluginsOf(statement).length > 0;

type Effect = 'none' | 'changes' | 'unknown';

/** Judges what the statement's plugins would have done to these decoded rows. */
export function effectOfPlugins(statement: OperationNode, rows: readonly UnknownRow[]): Effect {
  const plugins = rows.length === 0 ? [] : skippedPluginsOf(statement);
  const effects = new Set(plugins.map((plugin) => effectOf(plugin, statement, rows)));
  return (['changes', 'unknown'] as const).find((effect) => effects.has(effect)) ?? 'none';
}

/** Code that goes on after a promise cannot have a trial. */
const GOES_ON = /\b(?:await|yield|then)\b/;
/** An object with other rows, or an assignment to the rows or to a member of one. */
const REPLACES_ROWS =
  /[{,]\s*rows\s*:(?!\s*(?:\w+\.)?result\.rows\s*[,}])(?![^}]*\}\s*=)|\.rows\s*=(?!=)|\bof\s+(?:[\w.]+\.)?rows\b[^]*?\brow(?:\.\w+|\[[^\]]*\])\s*=(?![=>])/;

function effectOf(
  plugin: KyselyPlugin,
  statement: OperationNode,
  rows: readonly UnknownRow[],
): Effect {
  const isInheritedFrom = ({ prototype }: { prototype: KyselyPlugin }): boolean =>
    plugin.transformResult === prototype.transformResult;
  // `renamingIn` finds what this plugin would change.
  if (isInheritedFrom(CamelCasePlugin)) return 'none';
  if (isInheritedFrom(ParseJSONResultsPlugin)) return hasJsonText(rows) ? 'changes' : 'none';
  const source = sourceOf(plugin);
  if (onlyObserves(source)) return 'none';
  const effect = GOES_ON.test(source) ? 'unknown' : effectInTrial(plugin, statement, rows);
  return effect === 'unknown' && REPLACES_ROWS.test(source) ? 'changes' : effect;
}

/** Runs a plugin on a copy of the rows. The effect is unknown if the plugin returns another object. */
function effectInTrial(
  plugin: KyselyPlugin,
  statement: OperationNode,
  rows: readonly UnknownRow[],
): Effect {
  const queryId = transformations?.get(statement)?.queryId;
  if (queryId === undefined) return 'unknown';
  const result = { rows: structuredClone(rows) as UnknownRow[] };
  let isReturned = false;
  // A promise reads `then` of its value at once. Nothing else shows that value without waiting.
  // oxlint-disable-next-line unicorn/no-thenable -- the getter returns undefined
  Object.defineProperty(result, 'then', { get: () => void (isReturned = true) });
  const returned: unknown = orElse(() => plugin.transformResult({ queryId, result }), null);
  const isSameObject = isReturned || returned === result;
  if (!isSameObject) Promise.resolve(returned).catch(() => {});
  if (!isSame(result.rows, rows)) return 'changes';
  return isSameObject ? 'none' : 'unknown';
}

const hasJsonText = (value: unknown): boolean =>
  typeof value === 'string'
    ? /^[[{]/.test(value) && jsonIn(value) !== undefined
    : isContainer(value) && Object.values(value).some(hasJsonText);

const COUNTS_ROWS = /\b(?:\w+\.)?result\.rows\.length\b/g;
/** A call that only prints. Its arguments hold no assignment and no further call. */
const PRINTS = /\b(?:JSON\.stringify|(?:console|log|logger)\.(?:debug|info|log|table))\([^()=]*\)/g;

/** Spares an ordinary logger the trial, and its output. Returns whether a function at most counts or prints the rows of its result, and then returns that result, as a logger does. */
function onlyObserves(source: string): boolean {
  const body = source
    .replace(/^[^)]*\)/, '')
    .replaceAll(COUNTS_ROWS, '')
    .replaceAll(PRINTS, '');
  const ending = /(?:\breturn\s+|,\s*)(?:Promise\.resolve\()?(?:\w+\.)?result\)?[;\s}]*$/.exec(
    body,
  );
  if (ending === null) return false;
  const [, parameter = 'result'] = /^[^(]*\(\s*(\w+)/.exec(source) ?? [];
  const escapes = new RegExp(`\\b(?:result|rows|${parameter}(?!\\.queryId))\\b`);
  return !escapes.test(body.slice(0, ending.index));
}
