/** Line mode on a terminal: a prompt with history and completion. */

import { createInterface, type Interface } from 'node:readline';
import { HearsayError } from '../../base/errors.js';
import type { Client } from '../../client/api.js';
import { completeLine } from '../lines/complete.js';
import { DegradedResults } from '../lines/degraded-results.js';
import { runLines } from '../lines/line-mode.js';
import { printable } from '../../base/text/printable.js';
import { userCodeProblem } from '../shop/customer.js';
import type { Notices } from './notices.js';
import type { Surroundings } from './surroundings.js';

interface PromptInit {
  readonly json: boolean;
  readonly interrupted: Promise<unknown>;
}

/** Runs the prompt until the user quits or a signal arrives. Returns the exit status. */
export async function servePrompt(
  client: Client,
  { json, interrupted }: PromptInit,
  notices: Notices,
  { stdin, stdout, stderr, environment }: Surroundings,
): Promise<number> {
  // A dumb terminal edits lines by itself.
  const canEdit = environment.TERM !== 'dumb';
  const reader = createInterface({
    input: stdin,
    output: stdout,
    terminal: canEdit,
    prompt: `${printable(client.service)}> `,
    completer: (line: string) => completeLine(line, client.operations),
    removeHistoryDuplicates: true,
  });
  const write = (text: string): void => void stdout.write(text);
  const left = new Promise<number>((resolve) => {
    reader.once('SIGINT', () => {
      write('\n');
      resolve(0);
    });
  });
  notices.showIn({
    notice: (text) => {
      write(`${canEdit ? '\r\u001b[K' : '\n'}${printable(text)}\n`);
      reader.prompt(true);
    },
    close: () => {},
  });
  const { service, user, frontend, operations } = client;
  const where = `${service} via ${frontend?.replace(/^wss?:\/\//, '') ?? 'no front end'}, user ${user === '' ? 'nobody' : user}`;
  const keys = canEdit ? 'Tab completes, ' : '';
  write(
    `${printable(where)}: ${operations.length} operations; help lists them, ${keys}exit leaves\n`,
  );
  const lines = typedLines(reader, write);
  const tell = (text: string): void => {
    write(canEdit ? `\r\u001b[K${text}` : text);
    reader.prompt(true);
  };
  const degraded = new DegradedResults(client, (line) => void stderr.write(`${line}\n`));
  const answered = runLines(client, { lines, degraded, json, write, tell, isTyped: true });
  try {
    return await Promise.race([answered, left, interrupted.then(() => 0)]);
  } finally {
    notices.showIn(null);
    reader.close();
  }
}

/** Asks for the shop's user code. An empty line takes the offered code. Returns null if the user leaves. */
export async function promptForUser(
  offered: string,
  interrupted: Promise<unknown>,
  { stdin, stdout, environment }: Surroundings,
): Promise<string | null> {
  const prompt = offered === '' ? 'user code: ' : `user code [${printable(offered)}]: `;
  const terminal = environment.TERM !== 'dumb';
  const reader = createInterface({ input: stdin, output: stdout, terminal, prompt });
  void interrupted.then(() => reader.close());
  try {
    reader.prompt();
    for await (const line of reader) {
      const user = line.trim() || offered;
      const problem = userCodeProblem(user);
      if (problem === null) return user;
      stdout.write(`${problem}\n`);
      reader.prompt();
    }
    return null;
  } finally {
    reader.close();
  }
}

/** Prompts for each line once the previous line is answered. */
async function* typedLines(
  reader: Interface,
  write: (text: string) => void,
): AsyncGenerator<string | HearsayError> {
  const lines = reader[Symbol.asyncIterator]();
  for (;;) {
    reader.prompt();
    const next = await lines.next();
    if (next.done === true) return write('\n');
    const line: string = next.value;
    yield line.includes('\uFFFD')
      ? new HearsayError('INVALID', 'this terminal does not send UTF-8; set its encoding to UTF-8')
      : line;
  }
}
