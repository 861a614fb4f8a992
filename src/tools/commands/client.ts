/** Runs the client in one of three modes: full screen, prompt, or piped lines. */

import type { Client, PageClient } from '../../client/api.js';
import { DegradedResults } from '../lines/degraded-results.js';
import { runLines } from '../lines/line-mode.js';
import { argument, flag, toggle, usageError, type Values } from '../../platform/flags/options.js';
import { show } from '../../base/text/phrases.js';
import { command } from '../cli/command.js';
import { Notices } from '../cli/notices.js';
import { servePrompt } from '../cli/prompt.js';
import { CLUSTER, type ClusterChoice, reach } from '../cli/reach.js';
import { readLines } from '../cli/read-lines.js';
import { isStdin } from '../cli/streams.js';
import type { Surroundings } from '../cli/surroundings.js';

/** The exit status if a line is left unanswered. */
const UNANSWERED = 3;

/** The MovieLens data has the users 1 to 610. */
const DRAWN_USERS = 610;

/** The options that `client` and `up` share. */
export const CLIENT_OPTIONS = {
  userArgument: argument(
    'USER',
    `the client's user (default: a random user from 1 to ${DRAWN_USERS})`,
  ),
  user: flag('--user USER', 'same as the argument USER'),
  screen: toggle('--no-screen', 'use a prompt instead of the full screen'),
  json: toggle('--json', 'in line mode, print JSON objects instead of bare values'),
};

type ClientFlags = Values<typeof CLIENT_OPTIONS>;

export const clientCommand = command({
  about: 'opens a client: full screen in a terminal, line by line otherwise',
  options: { ...CLIENT_OPTIONS, cluster: CLUSTER },
  check(options) {
    checkUser(options);
    const { token = '', ca = '' } = options.cluster;
    if ([token, ca].some(isStdin)) {
      throw usageError(
        'the client reads its requests from standard input: give --token and --tls-ca as files',
      );
    }
  },
  run: (options, surroundings) =>
    serveClient(
      options,
      interruption(surroundings),
      new Notices(surroundings.stderr),
      surroundings,
    ),
});

export function checkUser({ userArgument, user }: ClientFlags): void {
  if (userArgument === undefined || user === undefined) return;
  throw usageError(`the user is named twice, ${show(userArgument)} and --user ${show(user)}`);
}

/** Picks and prints a random user, unless a token names the user. */
function drawUser(
  { token }: ClusterChoice,
  { random, environment }: Pick<Surroundings, 'random' | 'environment'>,
  notices: Notices,
): string {
  if (token ?? environment['HEARSAY_TOKEN']) return '';
  const user = String(1 + random.below(DRAWN_USERS));
  notices.say(`user ${user}`);
  return user;
}

/** Resolves at the first end signal, or when standard output is closed. */
export function interruption({
  onEndSignal,
  onOutputClosed,
}: Pick<Surroundings, 'onEndSignal' | 'onOutputClosed'>): Promise<'interrupted'> {
  return new Promise((resolve) => {
    onEndSignal(() => resolve('interrupted'));
    onOutputClosed(() => resolve('interrupted'));
  });
}

/** Runs the client until the input ends, the user quits or a signal arrives. Returns the exit status. */
export async function serveClient(
  options: ClientFlags & { readonly cluster: ClusterChoice },
  interrupted: Promise<'interrupted'>,
  notices: Notices,
  surroundings: Surroundings,
): Promise<number> {
  const { cluster, json, screen } = options;
  const user = options.user ?? options.userArgument ?? drawUser(cluster, surroundings, notices);
  const client = await Promise.race([reach(cluster, { user }, surroundings), interrupted]);
  if (client === 'interrupted') return UNANSWERED;
  try {
    const shown = screen ? await serveScreen(client, interrupted, notices, surroundings) : 'none';
    if (shown === 'left') return 0;
    if (surroundings.stdin.isTTY === true && surroundings.stdout.isTTY === true) {
      return await servePrompt(client, { json, interrupted }, notices, surroundings);
    }
    const status = await Promise.race([serveLines(client, json, surroundings), interrupted]);
    return status === 'interrupted' ? UNANSWERED : status;
  } finally {
    await client.close();
  }
}

/** Runs the full-screen client. Returns 'none' if there is no terminal. A signal counts as a normal exit. */
async function serveScreen(
  client: PageClient,
  interrupted: Promise<'interrupted'>,
  notices: Notices,
  { openTerminal }: Surroundings,
): Promise<'left' | 'none'> {
  let leave: () => void = () => {};
  const left = new Promise<void>((resolve) => {
    leave = resolve;
  });
  const terminal = await openTerminal(client, leave);
  if (terminal === null) return 'none';
  notices.showIn(terminal);
  await Promise.race([left, interrupted]);
  notices.showIn(null);
  terminal.close();
  return 'left';
}

function serveLines(
  client: Client,
  json: boolean,
  { stdin, stdout, stderr }: Surroundings,
): Promise<number> {
  return runLines(client, {
    lines: readLines(stdin),
    json,
    degraded: new DegradedResults(client, (line) => void stderr.write(`${line}\n`)),
    write: (text) => void stdout.write(text),
  });
}
