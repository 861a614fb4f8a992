/**
 * Compiles a service file and the user's files that it imports into one module, with esbuild. Packages stay outside
 * the module, so that the service shares them with other code.
 */

import { readFile } from 'node:fs/promises';
import { dirname, extname, join, resolve, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import {
  build,
  type BuildFailure,
  type BuildOptions,
  type BuildResult,
  type Message,
  type OnResolveArgs,
  type OnResolveResult,
  type PluginBuild,
  stop,
  transform,
} from 'esbuild';
import { PACKAGE } from '../cli/package.js';
import { type CompiledService, positionText } from './compiled.js';

/** The result of one compilation. A problem is text for the user. */
export type Compilation = { readonly compiled: CompiledService } | { readonly problem: string };

type OnRead = (path: string) => void;

/** If the service's folder lacks these packages, the service gets those of the running command. */
const PROVIDED = /^(?:hearsay|zod)(?:\/|$)/;

/** A linked or cloned hearsay is outside of `node_modules`, and still a package. */
const LIBRARY = join(PACKAGE, 'dist', 'src', sep);
const MODULES = `${sep}node_modules${sep}`;

const SCRIPT = /\.[cm]?[jt]sx?$/;
const OWN_LOCATION = /\bimport\.meta\b|\b__(?:dir|file)name\b/;

/** Later errors often follow from the first ones. */
const ERRORS_SHOWN = 3;

const ASKED_BY_PLUGIN = Symbol('asked by the plugin');

/** The running compilations, which need esbuild's child process. */
let users = 0;

/** Compiles the file. Calls `onRead` for each source file, before reading it. */
export async function compileService(
  file: string,
  onRead: OnRead = () => {},
): Promise<Compilation> {
  users++;
  try {
    return compilationOf(file, await build(optionsFor(file, onRead)));
  } catch (error) {
    if (!isBuildFailure(error)) throw error;
    return compilationOf(file, error);
  } finally {
    // A server would otherwise keep esbuild's child process for life.
    if (--users === 0) await stop();
  }
}

const isBuildFailure = (error: unknown): error is BuildFailure =>
  error instanceof Error && 'errors' in error;

function optionsFor(file: string, onRead: OnRead): BuildOptions {
  const require = `process.getBuiltinModule('node:module').createRequire(${JSON.stringify(file)})`;
  return {
    entryPoints: [file],
    absWorkingDir: dirname(file),
    outfile: `${file}.mjs`,
    write: false,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: `node${process.versions.node}`,
    // Resolve packages as Node.js does.
    conditions: [],
    mainFields: ['main'],
    // The service must run as its author wrote it.
    treeShaking: false,
    ignoreAnnotations: true,
    charset: 'utf8',
    sourcemap: 'external',
    sourcesContent: false,
    // The user's CommonJS files need `require`.
    banner: { js: `const require = ${require};` },
    logLevel: 'silent',
    plugins: [{ name: 'service', setup: (plugin) => setup(plugin, onRead) }],
  };
}

function setup(plugin: PluginBuild, onRead: OnRead): void {
  plugin.onResolve({ filter: /./ }, (args) => resolveImport(plugin, args));
  plugin.onLoad({ filter: /./, namespace: 'file' }, ({ path }) => {
    onRead(path);
    return undefined;
  });
  plugin.onLoad({ filter: SCRIPT }, async ({ path }) => {
    const text = await readFile(path, 'utf8');
    if (!OWN_LOCATION.test(text)) return undefined;
    // If the file has an error, the build itself reports it.
    const contents = await withOwnLocation(path, text).catch(() => undefined);
    return contents === undefined ? undefined : { contents, loader: 'js' };
  });
}

/** Leaves packages outside the module, under their absolute paths. Returns undefined to leave an import to esbuild. */
async function resolveImport(
  plugin: PluginBuild,
  { path, kind, resolveDir, pluginData }: OnResolveArgs,
): Promise<OnResolveResult | undefined> {
  if (kind === 'entry-point' || pluginData === ASKED_BY_PLUGIN) return undefined;
  const isUrl = path.startsWith('file:');
  const wanted = isUrl ? fileURLToPath(path) : path;
  if (wanted.startsWith('.') && !isOfPackage(resolve(resolveDir, wanted))) return undefined;
  const findFrom = async (folder: string): Promise<string | undefined> => {
    const from = { kind, resolveDir: folder, pluginData: ASKED_BY_PLUGIN };
    const found = await plugin.resolve(wanted, from);
    return found.errors.length > 0 || found.external ? undefined : found.path;
  };
  const isProvided = PROVIDED.test(path);
  const found = (await findFrom(resolveDir)) ?? (isProvided ? await findFrom(PACKAGE) : undefined);
  if (found === undefined) return undefined;
  // Node.js imports neither TypeScript nor plain JSON.
  const isExternal = (isProvided || isOfPackage(found)) && !/\.(?:json|[cm]?tsx?)$/.test(found);
  if (!isExternal) return isUrl ? { path: found } : undefined;
  return { path: kind.startsWith('require') ? found : pathToFileURL(found).href, external: true };
}

const isOfPackage = (path: string): boolean => path.includes(MODULES) || path.startsWith(LIBRARY);

/** Makes `import.meta.url` and its siblings name the source file, so that the service finds the files beside it. */
async function withOwnLocation(path: string, text: string): Promise<string> {
  const [url, filename, folder] = [pathToFileURL(path).href, path, dirname(path)];
  const values = {
    'import.meta.url': url,
    'import.meta.filename': filename,
    'import.meta.dirname': folder,
    __filename: filename,
    __dirname: folder,
  };
  const { code } = await transform(text, {
    loader: extname(path).replace(/^\.[cm]?/, '') as 'js' | 'jsx' | 'ts' | 'tsx',
    define: Object.fromEntries(
      Object.entries(values).map(([name, value]) => [name, JSON.stringify(value)]),
    ),
    sourcefile: url,
    sourcemap: 'inline',
    logLevel: 'silent',
  });
  return code;
}

function compilationOf(
  file: string,
  { errors, outputFiles = [] }: Pick<BuildResult, 'errors'> & Partial<BuildResult>,
): Compilation {
  if (errors.length > 0) {
    const shown = errors.slice(0, ERRORS_SHOWN).map((error) => errorText(file, error));
    return { problem: shown.join('; ') };
  }
  const textOf = (ending: string): string =>
    outputFiles.find(({ path }) => path.endsWith(ending))?.text ?? '';
  return { compiled: { file, code: textOf('.mjs'), map: textOf('.mjs.map') } };
}

function errorText(file: string, { text, location }: Message): string {
  if (location === null) return text;
  const source = resolve(dirname(file), location.file);
  // esbuild counts columns in bytes.
  const before = Buffer.from(location.lineText).subarray(0, location.column).toString();
  const position = positionText(source, location.line, before.length + 1);
  const [, missing] = /^Could not resolve "((?:@[\w.-]+\/)?\w[\w.-]*)["/]/.exec(text) ?? [];
  const remedy = missing === undefined ? '' : `: run "npm install ${missing}" in ${dirname(file)}`;
  return `${position}: ${text}${remedy}`;
}
