/** Lets a reader load the build that its replica runs, although the files may have changed since the replica's start. */

import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { orElse } from '../../base/or-else.js';
import type { Service } from '../../engine/service/define.js';
import { COMPILED_ENDING, type CompiledService } from '../service-file/compiled.js';
import { compileOnce, loadCompiled, loadService } from '../service-file/own-service.js';
import { isServiceFile } from '../../server/service-flags.js';

export const READER_MAIN = fileURLToPath(new URL('./reader-main.js', import.meta.url));

/** Plain data, which a reader gets in its first message. */
export interface ReaderBuild {
  /** A text names a built-in service, or a file that only Node.js can load. */
  readonly source: CompiledService | string;
  readonly identity: string;
  /** The program and the service's packages, each with its state on disk. */
  readonly installed: readonly (readonly [path: string, state: string])[];
}

const PACKAGE_IMPORT = /(?<=^import\b[^"]*"|\bimport\(")file:[^"]+/gm;

const identityOf = ({ name, version, schemaHash, codeDigest }: Service): string =>
  JSON.stringify([name, version, schemaHash, codeDigest]);

const stateOf = (path: string): string =>
  orElse(() => {
    const { ino, size, mtimeMs } = statSync(path);
    return `${ino} ${size} ${mtimeMs}`;
  }, 'missing');

/** Call it at the start, with the service that `nameOrFile` has given. */
export async function readerBuildOf(nameOrFile: string, service: Service): Promise<ReaderBuild> {
  const source = isServiceFile(nameOrFile) ? await sourceIn(resolve(nameOrFile)) : nameOrFile;
  const packages = typeof source === 'string' ? [] : (source.code.match(PACKAGE_IMPORT) ?? []);
  const paths = new Set([
    READER_MAIN,
    ...packages.map((url) => orElse(() => fileURLToPath(url), url)),
  ]);
  const installed = [...paths].map((path) => [path, stateOf(path)] as const);
  return { source, identity: identityOf(service), installed };
}

async function sourceIn(file: string): Promise<ReaderBuild['source']> {
  if (file.endsWith(COMPILED_ENDING))
    return JSON.parse(readFileSync(file, 'utf8')) as CompiledService;
  const compilation = await compileOnce(file).catch(() => null);
  return compilation !== null && 'compiled' in compilation ? compilation.compiled : file;
}

/** Returns a file that an installation has replaced since the start. */
export const replacedFileOf = ({ installed }: ReaderBuild): string | undefined =>
  installed.find(([path, state]) => stateOf(path) !== state)?.[0];

export async function loadBuild({ source, identity }: ReaderBuild): Promise<Service> {
  const service = await (typeof source === 'string' ? loadService(source) : loadCompiled(source));
  if (identityOf(service) !== identity) throw new Error('the service has changed since the start');
  return service;
}
