/**
 * Loads the service that `--service` names. A user's module may import another copy of this package,
 * so a service is recognized by its members, not by `instanceof`.
 */

import { readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { HearsayError, thrownText } from '../../base/errors.js';
import { type ReleasedService, upgradeService } from '../../compat/service.js';
import type { Service } from '../../engine/contract/define.js';
import { asServiceFile, withLoggedLeftovers } from '../../engine/environment/leftover-log.js';
import { serviceByName, services } from '../../services/registry.js';
import { PACKAGE } from '../cli/package.js';
import { afterRunning } from '../cli/running-time.js';
import type { Compilation } from './compile.js';
import { COMPILED_ENDING, type CompiledService, moduleUrlOf, positionText } from './compiled.js';
import { LoadError } from './load-error.js';

/** Limits a top-level await in the module. */
export const LOAD_LIMIT_MS = 20_000;
export const STILL_LOADING = `it is still loading after ${LOAD_LIMIT_MS / 1000} s: keep the service in a file of its own`;

const TYPESCRIPT = /\.[cm]?tsx?$/i;

/** Node.js fails like this for a missing `hearsay`, for imported TypeScript, and for an import without its ending. */
const COMPILER_HELPS: readonly unknown[] = [
  'ERR_MODULE_NOT_FOUND',
  'ERR_UNKNOWN_FILE_EXTENSION',
  'ERR_UNSUPPORTED_DIR_IMPORT',
];

const MEMBERS: Readonly<Record<Exclude<keyof ReleasedService, 'permissions'>, string>> = {
  name: 'string',
  version: 'number',
  oldestVersion: 'number',
  schemaHash: 'string',
  operations: 'object',
  settings: 'object',
  orderingOf: 'function',
  lookUp: 'function',
  parse: 'function',
  check: 'function',
  query: 'function',
  apply: 'function',
  applyForced: 'function',
  forget: 'function',
  createTables: 'function',
  bringForward: 'function',
  seed: 'function',
  stateHash: 'function',
  hashing: 'function',
  visibleState: 'function',
};

/** Whether the value of `--service` is a path. The name of a service has no dot or slash. */
export const isServiceFile = (nameOrFile: string): boolean => /[./\\]/.test(nameOrFile);

/**
 * Returns the built-in service of that name, or loads the service in that file. Rejects with HearsayError
 * INVALID unless the file exports exactly one service whose name differs from the built-in names.
 */
export async function loadService(nameOrFile: string): Promise<Service> {
  if (!isServiceFile(nameOrFile)) return serviceByName(nameOrFile);
  const file = resolve(nameOrFile);
  if (!statSync(file, { throwIfNoEntry: false })?.isFile()) {
    throw invalid(
      `there is no file ${file}: --service takes the path of a module that exports a service`,
    );
  }
  if (file.endsWith(COMPILED_ENDING))
    return loadCompiled(JSON.parse(readFileSync(file, 'utf8')) as CompiledService);
  if (!TYPESCRIPT.test(file)) {
    try {
      return await load(pathToFileURL(file).href, file);
    } catch (error) {
      if (!needsCompiler(error)) throw error;
    }
  }
  const compilation = await compileOnce(file);
  if ('problem' in compilation) throw new LoadError(file, compilation.problem);
  return loadCompiled(compilation.compiled);
}

/** Like `loadService`, for a service that is already compiled. */
export const loadCompiled = (compiled: CompiledService): Promise<Service> =>
  load(moduleUrlOf(compiled), compiled.file);

/** Imports modules that a service will need. The service's own import reports any failure. */
export const preload = (urls: readonly string[]): Promise<unknown> =>
  Promise.allSettled(urls.map((url) => import(url)));

const compilations = new Map<string, Promise<Compilation>>();

/** Compiles a file at the first call. A command loads its service several times, and must get the same one. */
export function compileOnce(file: string): Promise<Compilation> {
  const compile = async (): Promise<Compilation> => {
    const { compileService } = await import('./compile.js');
    return compileService(file);
  };
  const compilation = compilations.get(file) ?? compile();
  compilations.set(file, compilation);
  return compilation;
}

/** Node.js also gives no position for a syntax error, and the compiler does. */
function needsCompiler(error: unknown): boolean {
  const cause = error instanceof Error ? error.cause : undefined;
  if (cause instanceof SyntaxError) return true;
  return cause instanceof Error && 'code' in cause && COMPILER_HELPS.includes(cause.code);
}

async function load(url: string, file: string): Promise<Service> {
  const service = exportedService(await importModule(url, file), file);
  if (services.has(service.name)) {
    throw invalid(
      `the service in ${file} is called ${service.name}, like a built-in service: rename it`,
    );
  }
  return withLoggedLeftovers(service);
}

async function importModule(url: string, file: string): Promise<Readonly<Record<string, unknown>>> {
  let cancel: (() => void) | undefined;
  const late = new Promise<never>((_, reject) => {
    cancel = afterRunning(LOAD_LIMIT_MS, () => reject(new Error(STILL_LOADING)));
  });
  try {
    const loading = asServiceFile(() => import(url)) as Promise<Readonly<Record<string, unknown>>>;
    return await Promise.race([loading, late]);
  } catch (cause) {
    const why = thrownText(cause).replaceAll(url, file);
    const position = ownPositionOf(cause);
    throw new LoadError(file, position === null ? why : `${position}: ${why}`, cause);
  } finally {
    cancel?.();
  }
}

const FRAME = /^ +at (?:.* \()?(file:\S+):(\d+):(\d+)\)?$/gm;

/** Returns the innermost position of an error outside of packages, or null. */
function ownPositionOf(error: unknown): string | null {
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  const library = pathToFileURL(join(PACKAGE, 'dist', 'src')).href;
  for (const [, url = '', line, column] of stack.matchAll(FRAME)) {
    if (url.includes('/node_modules/') || url.startsWith(library) || url.endsWith('.compiled'))
      continue;
    return positionText(fileURLToPath(url), Number(line), Number(column));
  }
  return null;
}

function exportedService(module: Readonly<Record<string, unknown>>, file: string): Service {
  const { default: main } = module;
  const found = isService(main) ? [main] : [...new Set(Object.values(module).filter(isService))];
  const [service, ...others] = found;
  if (service === undefined) {
    throw invalid(`${file} exports no service: it needs "export default defineService({ … })"`);
  }
  if (others.length > 0) {
    const names = found.map(({ name }) => name).join(', ');
    throw invalid(
      `${file} exports several services, ${names}: make one of them the default export`,
    );
  }
  const missing = Object.entries(MEMBERS).find(
    ([name, type]) => typeof service[name as keyof Service] !== type,
  );
  if (missing === undefined) return upgradeService(service);
  throw invalid(
    `the service in ${file} was made by another version of hearsay: run "npm install ${PACKAGE}" in ${dirname(file)}`,
  );
}

/** Every version of `defineService` sets these two members. */
const isService = (value: unknown): value is Service =>
  typeof value === 'object' && value !== null && 'schemaHash' in value && 'operations' in value;

const invalid = (message: string): HearsayError => new HearsayError('INVALID', message);
