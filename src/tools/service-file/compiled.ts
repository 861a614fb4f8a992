/** A compiled service, and the positions of its code in the user's source files. */

import { SourceMap, type SourceMapPayload } from 'node:module';
import { isAbsolute, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** Plain data, so that threads and processes can share one version of a service while its files change. */
export interface CompiledService {
  /** The absolute path of the service file. */
  readonly file: string;
  /** An ES module that imports only packages. */
  readonly code: string;
  /** The source map of `code`, as JSON. */
  readonly map: string;
  /** The digest of the user's files that this version was made from. Absent for TypeScript. */
  readonly sources?: string;
  /** See `Service.codeDigest`. */
  readonly codeDigest?: string;
}

/** Stands for JavaScript that the compiler rejects. Node.js may still load its files, and otherwise this fails. */
export const uncompiled = (file: string, problem: string): CompiledService => ({
  file,
  code: `throw new Error(${JSON.stringify(problem)});`,
  map: JSON.stringify({ version: 3, sources: [], names: [], mappings: '' }),
});

/** The ending of a file that holds a CompiledService as JSON. */
export const COMPILED_ENDING = '.compiled.json';

/** The imports of hearsay and zod that a service file has. A process can load them before it has the next version. */
export interface Libraries {
  readonly file: string;
  readonly specifiers: readonly string[];
}

const LIBRARY_IMPORT = /(?<= from ")(?:hearsay(?:\/\w+)?|file:[^"]*\/zod\/[^"]*)(?=";$)/gm;

export const librariesOf = ({ file, code }: CompiledService): Libraries => ({
  file,
  specifiers: [...new Set(code.match(LIBRARY_IMPORT))],
});

/** Formats a position as editors and terminals expect it. Lines and columns count from 1. */
export function positionText(file: string, line: number, column: number): string {
  const near = relative('', file);
  return `${near.startsWith('..') || isAbsolute(near) ? file : near}:${line}:${column}`;
}

export interface SourcePosition {
  readonly url: URL;
  readonly line: number;
  readonly column: number;
}

export const sourcePositionText = ({ url, line, column }: SourcePosition): string =>
  positionText(fileURLToPath(url), line, column);

/** Returns a function that maps a position in the compiled code to the source, or to null for generated code. */
export function sourceFinder({
  file,
  map,
}: CompiledService): (line: number, column: number) => SourcePosition | null {
  let parsed: SourceMap | undefined;
  return (line, column) => {
    parsed ??= new SourceMap(JSON.parse(map) as SourceMapPayload);
    const entry = parsed.findEntry(line - 1, column - 1);
    if (!('originalSource' in entry) || entry.generatedLine !== line - 1) return null;
    const url = new URL(entry.originalSource, pathToFileURL(file));
    return { url, line: entry.originalLine + 1, column: entry.originalColumn + 1 };
  };
}

/**
 * Returns a URL that imports the service, and makes stack traces name its source files. The URL holds the code,
 * because a container may have no writable folder. Node.js applies no source map to such a URL.
 */
export function moduleUrlOf(compiled: CompiledService): string {
  const name = `${pathToFileURL(compiled.file).href}.compiled`;
  if (finders.size === 0) mapStackTraces();
  finders.set(name, sourceFinder(compiled));
  const code = Buffer.from(`${compiled.code}\n//# sourceURL=${name}\n`);
  return `data:text/javascript;base64,${code.toString('base64')}`;
}

const finders = new Map<string, ReturnType<typeof sourceFinder>>();

const COMPILED_FRAME = /(file:\S+\.compiled):(\d+):(\d+)/g;

function mapStackTraces(): void {
  const format = Error.prepareStackTrace.bind(Error);
  Error.prepareStackTrace = (error, sites): unknown => {
    const stack: unknown = format(error, sites);
    if (typeof stack !== 'string') return stack;
    return stack.replace(COMPILED_FRAME, (frame, name: string, line: string, column: string) => {
      const source = finders.get(name)?.(Number(line), Number(column)) ?? null;
      return source === null ? frame : `${source.url.href}:${source.line}:${source.column}`;
    });
  };
}
