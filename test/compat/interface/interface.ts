/** The public interface as a list of facts. A later build may add facts, and must keep the recorded ones. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { read, ROOT } from '../../docs/pages.js';
import { recorded } from '../releases.js';
import { declaredLines } from './declared.js';
import { outputLines } from './output.js';
import { typeLines } from './types.js';

export const INTERFACE_FILE = recorded('interface.txt');

interface Entry {
  readonly types: string;
  readonly default: string;
  readonly browser?: Entry | string;
}

/** Returns the package's entry points, for Node and for browsers. */
function entryPoints(): [name: string, entry: Entry][] {
  const { exports } = JSON.parse(read('package.json')) as {
    exports: Record<string, Entry | string>;
  };
  return Object.entries(exports).flatMap(([path, entry]): [string, Entry][] => {
    // A plain file is no module.
    if (typeof entry === 'string') return [];
    const name = `hearsay${path.slice(1)}`;
    const { browser } = entry;
    if (browser === undefined) return [[name, entry]];
    return [
      [name, entry],
      [`${name}[browser]`, typeof browser === 'string' ? { ...entry, default: browser } : browser],
    ];
  });
}

async function exportLines([name, entry]: [string, Entry]): Promise<string[]> {
  const module = (await import(pathToFileURL(join(ROOT, entry.default)).href)) as object;
  return Object.entries(module).map(([key, value]) => `export ${name} ${key}: ${typeof value}`);
}

export const recordedInterface = (): string[] =>
  readFileSync(INTERFACE_FILE, 'utf8')
    .split('\n')
    .filter((line) => line !== '');

export async function currentInterface(): Promise<string[]> {
  const entries = entryPoints();
  const declarations = new Map(entries.map(([name, { types }]) => [name, join(ROOT, types)]));
  return [
    ...(await Promise.all(entries.map(exportLines))).flat(),
    ...typeLines(declarations, recordedInterface()),
    ...(await declaredLines()),
    ...(await outputLines()),
  ].map((line) => line.trimEnd());
}

/** Sorts facts, and omits each that a longer one implies. */
export function asRecord(facts: readonly string[]): string {
  const implied = new Set(
    facts.flatMap((fact) =>
      Array.from(fact.matchAll(/[.(<:]/g), ({ index }) => fact.slice(0, index)),
    ),
  );
  return `${[...new Set(facts)]
    .filter((fact) => !implied.has(fact))
    .sort()
    .join('\n')}\n`;
}
