/**
 * Line mode: exactly one line of output for each non-blank line of input, in order. Programs get JSON values or
 * `error CODE: …`, and people get sentences and tables. No answer can break the line or control the terminal.
 */

import { HearsayError } from '../../base/errors.js';
import { readArguments } from './arguments.js';
import type { OperationDescription } from '../../wire/messages.js';
import type { Client, QueryResult, UpdateResult } from '../../client/api.js';
import type { DegradedResults } from './degraded-results.js';
import { usageOf } from './pairs.js';
import { printable, printableJson } from '../../base/text/printable.js';
import { withSavedAddress } from './saved-address.js';
import { splitLine, type Word } from './split.js';
import { statusTable } from './status-table.js';
import { type Command, parseCommand, quoteWord } from './words.js';

/** The answer to one line. */
export interface Answer {
  /** One line, without its end. */
  readonly text: string;
  /** Why there is no value; null when there is one. */
  readonly error: HearsayError | null;
  /** The result of an update. */
  readonly done?: UpdateResult;
  /** The further answers of a watched query. The caller must end the iterator. */
  readonly changes?: AsyncIterableIterator<QueryResult>;
}

export interface LineModeInit {
  /** An error stands for a line that could not be read. */
  readonly lines: AsyncIterable<string | HearsayError>;
  /** Takes whole lines, ended by a newline. */
  readonly write: (text: string) => void;
  /** Answers with the objects of `--json` instead of values. */
  readonly json: boolean;
  /** A person types the lines and reads the answers. @default false */
  readonly isTyped?: boolean;
  /** Takes a line that comes while the next one is awaited. @default `write` */
  readonly tell?: (text: string) => void;
  /** Sees every result. @default no warnings */
  readonly degraded?: DegradedResults;
}

/** What answers look like: objects, one line each, or words for a person. */
type Form = 'json' | 'line' | 'words';

/**
 * Answers lines until `quit` or their end, one after the other, so that each sees what the ones before
 * it wrote. `watch` goes on answering until the next line comes. Gives the exit status: 0 when every line had a definite answer (an error may be one), else 3.
 */
export async function runLines(client: Client, init: LineModeInit): Promise<number> {
  const form = init.json ? 'json' : init.isTyped === true ? 'words' : 'line';
  let allDefinite = true;
  const lines = init.lines[Symbol.asyncIterator]();
  let next = lines.next();
  for (;;) {
    const taken = await next;
    if (taken.done === true) break;
    const line = taken.value;
    if (typeof line === 'string' && isBlank(line)) {
      next = lines.next();
      continue;
    }
    const readWords = (): readonly Word[] => {
      if (typeof line === 'string') return splitLine(line);
      throw line;
    };
    const answer = await answerLine(client, readWords, form, init.degraded);
    if (answer === 'quit') break;
    init.write(`${answer.text}\n`);
    if (answer.error?.definite === false) allDefinite = false;
    next = lines.next();
    if (answer.changes !== undefined) await tellChanges(answer.changes, next, form, init);
  }
  await lines.return?.();
  return allDefinite ? 0 : 3;
}

/** Prints each new answer until the next line or the end of input. */
async function tellChanges(
  changes: AsyncIterableIterator<QueryResult>,
  next: Promise<unknown>,
  form: Form,
  { write, tell = write, degraded }: LineModeInit,
): Promise<void> {
  const stop = (): void => void changes.return?.();
  next.then(stop, stop);
  try {
    for await (const result of changes) {
      degraded?.noteAnswer(result);
      tell(`${answerText(result, form)}\n`);
    }
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    tell(`${errorLine(error, form === 'json')}\n`);
  }
}

/** The answer to one command in words, as `hearsay query NAME key=value` has them; 'quit' is none. */
export async function answerWords(
  client: Client,
  words: readonly string[],
  json: boolean,
  degraded?: DegradedResults,
): Promise<Answer | 'quit'> {
  const answer = await answerLine(client, () => words, json ? 'json' : 'line', degraded);
  if (answer !== 'quit') await answer.changes?.return?.();
  return answer;
}

const isBlank = (line: string): boolean => line.trim() === '';

/** Errors of every step, from the quotes on, become the line's answer; anything else is a defect. */
async function answerLine(
  client: Client,
  readWords: () => readonly (string | Word)[],
  form: Form,
  degraded: DegradedResults | undefined,
): Promise<Answer | 'quit'> {
  try {
    const command = parseCommand(readWords(), client.operations);
    if (command.kind === 'quit') return 'quit';
    if (command.kind === 'watch') return await beginWatch(client, command, form, degraded);
    if (command.kind === 'operation' && command.operation.kind === 'update')
      return await runUpdate(client, command, form, degraded);
    return { text: await carryOut(client, command, form, degraded), error: null };
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    return { text: errorLine(error, form === 'json'), error };
  }
}

async function beginWatch(
  client: Client,
  { operation, pairs }: Extract<Command, { kind: 'watch' }>,
  form: Form,
  degraded: DegradedResults | undefined,
): Promise<Answer> {
  const changes = client.watchQuery(operation.name, readArguments(operation, pairs, quoteWord));
  const first = await changes.next();
  if (first.done !== true) degraded?.noteAnswer(first.value);
  const text = first.done === true ? '' : answerText(first.value, form);
  return { text, error: null, changes };
}

const answerText = ({ value, guarantee, timestamp }: QueryResult, form: Form): string =>
  printableJson(form === 'json' ? { value: value ?? null, guarantee, timestamp } : value);

async function carryOut(
  client: Client,
  command: Exclude<Command, { kind: 'quit' | 'watch' }>,
  form: Form,
  degraded: DegradedResults | undefined,
): Promise<string> {
  const json = form === 'json';
  switch (command.kind) {
    case 'status': {
      const status = await client.status();
      return form === 'words' ? statusTable(client.service, status) : printableJson(status);
    }
    case 'help': {
      const operations = command.operation === null ? client.operations : [command.operation];
      if (json) return printableJson({ operations });
      const lines =
        command.operation === null ? helpLines(operations, form) : helpOn(command.operation);
      return lines.map((line) => printable(line)).join(form === 'words' ? '\n' : '; ');
    }
    case 'operation': {
      const { operation, pairs } = command;
      const args = readArguments(operation, pairs, quoteWord);
      const answer = await client.query(operation.name, args);
      degraded?.noteAnswer(answer);
      return answerText(answer, form);
    }
  }
}

async function runUpdate(
  client: Client,
  { operation, pairs }: Extract<Command, { kind: 'operation' }>,
  form: Form,
  degraded: DegradedResults | undefined,
): Promise<Answer> {
  const args = readArguments(operation, pairs, quoteWord);
  const done = await client.update(operation.name, args).catch(async (error: unknown) => {
    throw await withSavedAddress(error, client, operation.name, args);
  });
  await degraded?.noteUpdate(done);
  const { result = null, id: _, ...rest } = done;
  const text = printableJson(form === 'json' ? { result, ...rest } : result);
  return { text: form === 'words' && result === null ? 'OK' : text, error: null, done };
}

function errorLine({ code, message, definite }: HearsayError, json: boolean): string {
  return json
    ? printableJson({ error: { code, message, definite } })
    : `error ${code}: ${printable(message)}`;
}

/** All operations with their arguments, and the other words. */
function helpLines(operations: readonly OperationDescription[], form: Form): string[] {
  const usages = (kind: OperationDescription['kind']): string[] =>
    operations.filter((operation) => operation.kind === kind).map(usageOf);
  if (form === 'words') {
    const listed = (kind: OperationDescription['kind']) =>
      usages(kind).map((usage) => `  ${usage}`);
    const others =
      'watch QUERY prints each new answer, help NAME describes an operation, status shows the cluster, exit leaves';
    return ['queries', ...listed('query'), 'updates', ...listed('update'), others];
  }
  return [
    `queries: ${usages('query').join(', ')}`,
    `updates: ${usages('update').join(', ')}`,
    'watch QUERY: each new answer, until the next line',
    'also: help NAME, status, quit',
  ];
}

function helpOn(operation: OperationDescription): string[] {
  const details = operation.arguments.map(
    ({ name, type, about }) => `${name}: ${type}${about === '' ? '' : ` (${about})`}`,
  );
  const help = operation.about === '' ? '' : `: ${operation.about}`;
  return [`${usageOf(operation)} (${operation.kind})${help}`, ...details];
}
