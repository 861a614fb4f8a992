/**
 * Reads a service file and the user's files that it imports, without the compiler, whose start would delay every
 * command. The search is textual, so it may also find a file that only a comment names.
 */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { digestOf } from '../../base/digest.js';
import { PACKAGE } from '../cli/package.js';

/** The text of each file, by its absolute path. */
export type OwnFiles = ReadonlyMap<string, string>;

export const isTypeScript = (path: string): boolean => /\.[cm]?tsx?$/i.test(path);

export const SCRIPT = /\.[cm]?[jt]sx?$/;

/** If the service's folder lacks these packages, the service gets those of the running command. */
export const PROVIDED = /^(?:hearsay|zod)(?:\/|$)/;

/** A linked or cloned hearsay is outside of `node_modules`, and still a package. */
const LIBRARY = join(PACKAGE, 'dist', 'src', sep);
const MODULES = `${sep}node_modules${sep}`;

export const isOfPackage = (path: string): boolean =>
  path.includes(MODULES) || path.startsWith(LIBRARY);

const IMPORT = /\b(?:from|import|require)[\s(]*(?:'([^'\n]+)'|"([^"\n]+)")/g;

export function readOwnFiles(file: string): OwnFiles {
  const files = new Map<string, string>();
  const read = (importer: string, specifier: string): void => {
    try {
      const wanted = specifier.startsWith('file:') ? fileURLToPath(specifier) : specifier;
      const path = createRequire(importer).resolve(wanted);
      if (path.endsWith('.node') || !path.includes(sep) || files.has(path)) return;
      if (files.size === 0 || !isOfPackage(path)) files.set(path, readFileSync(path, 'utf8'));
    } catch {
      // If this is a real import, loading the service reports the failure.
    }
  };
  read(file, file);
  // The loop also visits the files that it adds.
  for (const [path, text] of files) {
    if (path.endsWith('.json')) continue;
    for (const [, single, double = single ?? ''] of text.matchAll(IMPORT))
      if (!PROVIDED.test(double)) read(path, double);
  }
  return files;
}

export const digestOfFiles = (files: OwnFiles): string =>
  digestOf([...files].map(([path, text]) => `${path} ${digestOf(text)}`).join('\n'));

/** Identifies a build on any machine, so paths and line endings do not count. */
export const digestOfCode = (files: OwnFiles): string =>
  digestOf(
    [...files.values()]
      .map((text) => digestOf(text.replaceAll('\r\n', '\n')))
      .sort()
      .join(),
  );
