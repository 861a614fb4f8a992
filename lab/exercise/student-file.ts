/** Loads a student's four functions, and guards each call against wrong results, changed arguments and endless loops. */

import { readFile } from 'node:fs/promises';
import { inspect } from 'node:util';
import { compileFunction, createContext, Script } from 'node:vm';
import { transform, type TransformFailure } from 'esbuild';
import { HearsayError } from '../../src/base/errors.js';
import { Failure } from './guarantees.js';
import { NAMES } from './notation.js';
import type { Functions } from './replica.js';

/** A run takes about a millisecond, so only an endless loop reaches this time. */
const LIMIT_MS = 2000;

const isTimestamp = (value: unknown): boolean =>
  NAMES.every((name) => Number.isInteger((value as Record<string, unknown> | null)?.[name]));

const isPartOf = (value: unknown, [log]: readonly unknown[]): boolean =>
  Array.isArray(value) && value.every((record) => (log as unknown[]).includes(record));

const isBoolean = (value: unknown): boolean => typeof value === 'boolean';

type ResultTest = (result: unknown, given: readonly unknown[]) => boolean;

const RESULTS: Readonly<Record<keyof Functions, readonly [string, ResultTest]>> = {
  merge: ['a timestamp with a whole number for each replica', isTimestamp],
  isStable: ['true or false', isBoolean],
  chooseGossip: ['an array of records from the log', isPartOf],
  mayDiscard: ['true or false', isBoolean],
};

export async function loadFunctions(file: string): Promise<Functions> {
  const source = await readFile(file, 'utf8').catch((cause: unknown) => {
    throw new HearsayError(
      'INVALID',
      `cannot read ${file}; name your copy of examples/own-replica.ts`,
      { cause },
    );
  });
  const exported = evaluate(file, await compile(file, source));
  const guardedFunctions = Object.entries(RESULTS).map(([name, result]) => {
    const own = exported[name];
    if (typeof own !== 'function')
      throw new HearsayError(
        'INVALID',
        `${file} exports no function ${name}; begin with a copy of examples/own-replica.ts`,
      );
    return [name, guarded(name, own as (...given: unknown[]) => unknown, ...result)];
  });
  return Object.fromEntries(guardedFunctions) as Functions;
}

async function compile(file: string, source: string): Promise<string> {
  try {
    // Outside strict mode, a write to a frozen argument would fail in silence.
    return (await transform(source, { loader: 'ts', format: 'cjs', banner: '"use strict";' })).code;
  } catch (cause) {
    const [error] = (cause as Partial<TransformFailure>).errors ?? [];
    if (error?.location == null) throw cause;
    throw new HearsayError(
      'INVALID',
      `${file}:${error.location.line}:${error.location.column + 1}: ${error.text}`,
    );
  }
}

function evaluate(file: string, code: string): Record<string, unknown> {
  const module = { exports: {} };
  const require = (name: string): never => {
    throw new Error(`remove the import of ${name}, because the file must stand alone`);
  };
  try {
    const body = compileFunction(code, ['module', 'require']) as (...given: unknown[]) => void;
    withinLimit(() => body(module, require));
  } catch (error) {
    throw new HearsayError('INVALID', `${file} does not load: ${messageOf(error)}`);
  }
  return module.exports;
}

const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : show(error);
const show = (value: unknown): string =>
  inspect(value, { breakLength: Number.POSITIVE_INFINITY, compact: true, depth: 3 });

function freeze(value: unknown): void {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return;
  for (const part of Object.values(Object.freeze(value))) freeze(part);
}

/** The function that is running, so that an endless loop can be named. */
let running: { readonly name: string; readonly given: readonly unknown[] } | null = null;

const describeCall = (): string =>
  running === null ? 'the code' : `${running.name}(${running.given.map(show).join(', ')})`;

function guarded(
  name: string,
  own: (...given: unknown[]) => unknown,
  expected: string,
  fits: ResultTest,
) {
  return (...given: unknown[]): unknown => {
    freeze(given);
    running = { name, given };
    let result: unknown;
    try {
      result = own(...given);
    } catch (error) {
      const message = messageOf(error);
      const hint = /read.only|not extensible|Cannot delete/.test(message)
        ? ' Copy an argument before you change it.'
        : '';
      throw new Failure(null, `${describeCall()} throws: ${message}.${hint}`);
    }
    if (fits(result, given)) return result;
    throw new Failure(
      null,
      `${describeCall()} returns ${show(result)}, but must return ${expected}.`,
    );
  };
}

export class EndlessLoop extends Failure {}

const context = createContext({ work: null });
const CALL = new Script('work()');

/** Runs synchronous work, and stops it after `LIMIT_MS`. */
export function withinLimit<Result>(work: () => Result): Result {
  context['work'] = work;
  running = null;
  try {
    return CALL.runInContext(context, { timeout: LIMIT_MS }) as Result;
  } catch (error) {
    if ((error as NodeJS.ErrnoException | null)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT')
      throw error;
    throw new EndlessLoop(null, `${describeCall()} does not return within ${LIMIT_MS / 1000} s.`);
  }
}
