/** Runs the client in one of three modes: full screen, prompt, or piped lines. */

import type { Client, ExperimentClient } from '../../client/api.js';
import { DegradedResults } from '../lines/degraded-results.js';
import { runLines } from '../lines/line-mode.js';
import { argument, flag, toggle, usageError, type Values } from '../../platform/flags/options.js';
import { show } from '../../base/text/phrases.js';
import { command } from '../cli/command.js';
import { lastUser, rememberUser } from '../cli/last-user.js';
import { Notices } from '../cli/notices.js';
import { promptForUser, servePrompt } from '../cli/prompt.js';
import { CLUSTER, type ClusterChoice, reach } from '../cli/reach.js';
import { readLines } from '../cli/read-lines.js';
import { isStdin } from '../cli/streams.js';
import type { Surroundings, TerminalInit } from '../cli/surroundings.js';
import { shopOperations } from '../shop/model.js';

/** The exit status if a line is left unanswered. */
const UNANSWERED = 3;

/** The MovieLens data has the users 1 to 610. */
const DRAWN_USERS = 610;

/** The options that `client` and `up` share. */
export const CLIENT_OPTIONS = {
  userArgument: argument(
    'USER',
    `the client's user (default: a random user from 1 to ${DRAWN_USERS}; in a terminal, the shop asks)`,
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
  const { cluster } = options;
  const { stdin, stdout, environment, random } = surroundings;
  const hasToken = Boolean(cluster.token ?? environment['HEARSAY_TOKEN']);
  const isTyped = stdin.isTTY === true && stdout.isTTY === true;
  const given = options.user ?? options.userArgument ?? (hasToken ? '' : undefined);
  let user = given ?? String(1 + random.below(DRAWN_USERS));
  let isDrawn = given === undefined;
  // In a terminal, the service decides whether the drawn user stays.
  if (isDrawn && !isTyped) notices.say(`user ${user}`);
  for (; ; isDrawn = false) {
    const client = await Promise.race([reach(cluster, { user }, surroundings), interrupted]);
    if (client === 'interrupted') return UNANSWERED;
    try {
      const isCustomer = isTyped && !hasToken && shopOperations(client.operations) !== null;
      if (isDrawn && isTyped && !isCustomer) notices.say(`user ${user}`);
      if (isCustomer && !isDrawn && user !== '') rememberUser(client.service, user);
      const offeredUser = isCustomer && isDrawn ? lastUser(client.service) : undefined;
      const visit = { ...options, isTyped, offeredUser, maySwitchUser: !hasToken, interrupted };
      const end = await serveUser(client, visit, notices, surroundings);
      if (typeof end === 'number') return end;
      user = end.nextUser;
    } finally {
      await client.close();
    }
  }
}

/** How a client is served for one user. */
interface Visit extends ClientFlags, Omit<TerminalInit, 'onQuit'> {
  /** Whether input and output are a terminal. */
  readonly isTyped: boolean;
  readonly interrupted: Promise<'interrupted'>;
}

/** An exit status, or the user code to continue with. */
type End = number | { readonly nextUser: string };

async function serveUser(
  client: ExperimentClient,
  visit: Visit,
  notices: Notices,
  surroundings: Surroundings,
): Promise<End> {
  const { json, screen, isTyped, offeredUser, interrupted } = visit;
  const end = screen ? await serveScreen(client, visit, notices, surroundings) : null;
  if (end !== null) return end;
  if (offeredUser !== undefined) {
    const nextUser = await promptForUser(offeredUser, interrupted, surroundings);
    return nextUser === null ? 0 : { nextUser };
  }
  if (isTyped) return servePrompt(client, { json, interrupted }, notices, surroundings);
  const status = await Promise.race([serveLines(client, json, surroundings), interrupted]);
  return status === 'interrupted' ? UNANSWERED : status;
}

/** Runs the full-screen client. Returns null if there is no terminal. A signal counts as a normal exit. */
async function serveScreen(
  client: ExperimentClient,
  { offeredUser, maySwitchUser = true, interrupted }: Visit,
  notices: Notices,
  { openTerminal }: Surroundings,
): Promise<End | null> {
  let onQuit: TerminalInit['onQuit'] = () => {};
  const left = new Promise<End>((resolve) => {
    onQuit = (nextUser) => resolve(nextUser === undefined ? 0 : { nextUser });
  });
  const terminal = await openTerminal(client, { onQuit, offeredUser, maySwitchUser });
  if (terminal === null) return null;
  notices.showIn(terminal);
  const end = await Promise.race([left, interrupted.then(() => 0)]);
  notices.showIn(null);
  terminal.close();
  return end;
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
