import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { Client } from '../../client/api.js';
import { DegradedResults } from '../lines/degraded-results.js';
import { answerWords } from '../lines/line-mode.js';
import { argument, flag, rest, toggle } from '../../platform/flags/options.js';
import { oneOf, text, wholeNumber } from '../../platform/flags/values.js';
import { named } from '../lines/arguments.js';
import { alternatives, show } from '../../base/text/phrases.js';
import { printableJson } from '../../base/text/printable.js';
import { command, type Command } from '../cli/command.js';
import { CLUSTER, printAnswer } from '../cli/reach.js';

type Kind = 'query' | 'update';

const DEFAULT_TIMEOUT_MS = 10_000;

export const queryCommand = operationCommand('query');
export const updateCommand = operationCommand('update');

function operationCommand(kind: Kind): Command {
  return command({
    about: `runs one ${kind} and prints its result`,
    notes: ['Exit status: 0 done, 1 refused, 2 wrong arguments, 3 no answer.'],
    options: {
      operation: argument('NAME', `the name of the ${kind}`, text).required(),
      words: rest('key=value…', 'its arguments: text as it is, all other values as JSON'),
      user: flag('--user USER', 'the user who sends the request').default(''),
      consistency: flag(
        '--consistency',
        'read level of a query',
        oneOf(['causal', 'fresh', 'auto']),
      ).default('auto'),
      minCopies: flag(
        '--min-copies',
        'report an error if fewer replicas stored the update',
        oneOf([1, 2]),
      ).default(1),
      minZones: flag(
        '--min-zones',
        'report an error if fewer zones stored the update',
        oneOf([1, 2]),
      ).default(1),
      copies: flag('--copies', 'durable copies that the answer waits for', oneOf([1, 2])).default(
        2,
      ),
      timeoutMs: flag(
        '--timeout MS',
        `time to wait for the answer, ${DEFAULT_TIMEOUT_MS} by default`,
        wholeNumber(1, kind === 'query' ? LIMITS.queryTimeoutMs : LIMITS.timeoutMs),
      ),
      json: toggle('--json', 'print the result with its timestamp, or the error, as a JSON object'),
      printId: toggle(
        '--print-id',
        "print an update's id instead of its result, or add it to --json",
      ),
      cluster: CLUSTER,
    },

    run({ operation, words, cluster, json, printId, timeoutMs, ...clientOptions }, surroundings) {
      const options = { ...clientOptions, timeoutMs: timeoutMs ?? DEFAULT_TIMEOUT_MS };
      // An explicit --timeout also applies to the wait for a front end to listen.
      return printAnswer(
        { cluster, options, json, patienceMs: timeoutMs },
        surroundings,
        (client) => {
          expectKind(client, kind, operation);
          const warn = (line: string): void => void surroundings.stderr.write(`${line}\n`);
          const degraded = new DegradedResults(client, warn, options.consistency, options.copies);
          return answer(client, operation, words, { json, printId }, degraded);
        },
      );
    },
  });
}

async function answer(
  client: Client,
  operation: string,
  words: readonly string[],
  { json, printId }: { json: boolean; printId: boolean },
  degraded: DegradedResults,
): Promise<string> {
  const line = await answerWords(client, [operation, ...words], json, degraded);
  if (line === 'quit') throw new HearsayError('INVALID', 'quit is not an operation');
  if (line.error !== null) throw withShellHint(line.error, words);
  const { done } = line;
  if (!printId || done === undefined) return line.text;
  return json ? printableJson(done) : done.id;
}

/** Adds a hint if the shell seems to have removed JSON's quotes or expanded its braces. */
function withShellHint(error: HearsayError, words: readonly string[]): HearsayError {
  const names = words.map((word) => word.split('=', 1)[0] ?? '');
  const changed = names.find(
    (name, index) => names.indexOf(name) < index || /^\w+=[[{][^"]*$/.test(words[index] ?? ''),
  );
  if (error.code !== 'INVALID' || changed === undefined) return error;
  const hint = `a shell changes JSON: put single quotes around the whole word, '${changed}=…'`;
  return new HearsayError('INVALID', `${error.message} (${hint})`);
}

/**
 * Rejects an operation of the other kind, so that `query` never writes. Also rejects line-mode words
 * such as `help`.
 */
function expectKind(client: Client, kind: Kind, name: string): void {
  const found = named(name, client.operations);
  if (found?.kind === kind) return;
  if (found !== undefined) {
    const message = `${found.name} is one of the ${found.kind === 'query' ? 'queries' : 'updates'}: hearsay ${found.kind} ${found.name} …`;
    throw new HearsayError('INVALID', message);
  }
  const names = client.operations.map((operation) => operation.name);
  throw new HearsayError(
    'INVALID',
    `${client.service} has no ${kind} ${show(name)}; ${alternatives(name, names)}`,
  );
}
