/** Turns the words after `hearsay` into a command with its options, and runs it. */

import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { HearsayError } from '../../base/errors.js';
import {
  type Environment,
  type Given,
  readValues,
  rest,
  syntaxOf,
  type Table,
  type Values,
} from '../../platform/flags/options.js';
import { splitWords } from '../../platform/flags/split.js';
import { DEFAULT_SERVICE, SERVICE, settingFlag } from '../../server/service-flags.js';
import type { Service } from '../../engine/service/define.js';
import { alternatives, show } from '../../base/text/phrases.js';
import { type Command, type Commands, tableOf } from './command.js';
import { manifest } from './package.js';
import { withoutSettings } from './setting-conflicts.js';
import type { Surroundings } from './surroundings.js';

/** A text to print, or a command to run. */
export type Invocation = string | { readonly command: Command; readonly options: Values<Table> };

/** Returns the exit status. */
export async function runCommandLine(
  commands: Commands,
  words: readonly string[],
  surroundings: Surroundings,
): Promise<number> {
  const invocation = await readCommandLine(commands, words, surroundings.environment);
  if (typeof invocation !== 'string') {
    return invocation.command.run(invocation.options, surroundings, commands);
  }
  surroundings.stdout.write(`${invocation}\n`);
  return 0;
}

/** Rejects with HearsayError INVALID if the words are wrong. */
export async function readCommandLine(
  commands: Commands,
  [name, ...words]: readonly string[],
  environment: Environment,
): Promise<Invocation> {
  if (name === undefined) {
    throw new HearsayError('INVALID', 'a command is missing; "hearsay help" lists the commands');
  }
  if (name === '--version') return manifest().version;
  if (['help', '--help', '-h'].includes(name)) return help(commands, words);
  const command = await loadCommand(commands, name);
  const chosen = serviceWordIn(words);
  const service =
    typeof command.options === 'function'
      ? await loadService(chosen || DEFAULT_SERVICE)
      : undefined;
  if (service !== undefined && chosen !== '') {
    // `up` passes the settings on to its front ends, so their flags count too.
    for (const each of [command, await loadCommand(commands, 'frontend')]) {
      rejectShadowedSetting(service, chosen, tableOf(each, service));
    }
  }
  const given = splitWords(name, tableOf(command, service), words);
  if (given.has('--help')) return helpOn(commands, name, chosen);
  return { command, options: readOptions(command, service, given, environment) };
}

/** Parses and checks a command's options. The check never mistakes a setting for hearsay's flag of the same name. */
export function readOptions(
  command: Command,
  service: Service | undefined,
  given: Given,
  environment: Environment,
): Values<Table> {
  const options = readValues(tableOf(command, service), given, environment);
  command.check?.(options, withoutSettings(service?.settings ?? {}, given));
  return options;
}

const HELP_OPTIONS = { names: rest('COMMAND', 'the command to describe'), service: SERVICE };

function help(commands: Commands, words: readonly string[]): Promise<string> {
  const [name] = readValues(HELP_OPTIONS, splitWords('help', HELP_OPTIONS, words)).names;
  return helpOn(commands, name, serviceWordIn(words));
}

async function helpOn(
  commands: Commands,
  name: string | undefined,
  chosen: string,
): Promise<string> {
  const { commandHelp, overview, serviceHelp } = await import('./help.js');
  const service = chosen === '' ? undefined : await loadService(chosen);
  if (name !== undefined) return commandHelp(name, await loadCommand(commands, name), service);
  return service === undefined ? overview(commands) : serviceHelp(service);
}

function loadCommand(commands: Commands, name: string): Promise<Command> {
  const load = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (load !== undefined) return load();
  const hint = alternatives(name, Object.keys(commands));
  throw new HearsayError('INVALID', `there is no command ${show(name)}; ${hint}`);
}

/** Finds the value of `--service`, or ''. It is needed first, because the service's settings add flags. */
function serviceWordIn(words: readonly string[]): string {
  const options = { service: { type: 'string' } } as const;
  const { service } = parseArgs({ args: [...words], options, strict: false }).values;
  return typeof service === 'string' && !service.startsWith('-') ? service : '';
}

/** Loads the engine on demand, because a client's command needs none. */
async function loadService(nameOrFile: string): Promise<Service> {
  return (await import('../service-file/own-service.js')).loadService(nameOrFile);
}

function rejectShadowedSetting(service: Service, file: string, table: Table): void {
  const flags = ['--help', ...syntaxOf(table).map(({ name }) => name)];
  for (const setting of Object.keys(service.settings)) {
    const flag = settingFlag(setting);
    if (flags.indexOf(flag) === flags.lastIndexOf(flag)) continue;
    throw new HearsayError(
      'INVALID',
      `the setting ${setting} of the service in ${file} conflicts with hearsay's flag ${flag}: rename the setting`,
    );
  }
}

/** Node substitutes this character for invalid UTF-8. A user may also type it. */
const REPLACEMENT = '\uFFFD';

/**
 * Rejects a word that was not valid UTF-8. Otherwise `café` from a Latin-1 terminal would be stored as
 * another text.
 */
export function expectUtf8(argv: readonly string[], readBytes = ownWords): void {
  const doubtful = argv.filter((word) => word.includes(REPLACEMENT));
  if (doubtful.length === 0) return;
  const typed = readBytes()?.slice(-argv.length);
  const wrong = doubtful.find((word) => !isUtf8(typed?.[argv.indexOf(word)] ?? NO_UTF8));
  if (wrong === undefined) return;
  const message =
    `${JSON.stringify(wrong)} is not valid UTF-8: set the terminal and LANG to UTF-8, or save ` +
    'the script that it comes from as UTF-8';
  throw new HearsayError('INVALID', message);
}

/** Stands in for unknown raw bytes: a substitution is more likely than a typed U+FFFD. */
const NO_UTF8 = Uint8Array.of(0xff);

/** Returns the raw bytes of this process's command line, or null if the system does not expose them. */
function ownWords(): Buffer[] | null {
  // Windows passes UTF-16, so Node substitutes nothing.
  if (process.platform === 'win32') return process.argv.map((word) => Buffer.from(word));
  try {
    const bytes = readFileSync('/proc/self/cmdline', 'latin1');
    return bytes
      .split('\0')
      .slice(0, -1)
      .map((word) => Buffer.from(word, 'latin1'));
  } catch {
    return null;
  }
}
