/** The shape of a command. Each file in commands/ declares one, and commands/index.ts lists them. */

import { assert } from '../../base/assert.js';
import { type Given, type Table, toggle, type Values } from '../../platform/flags/options.js';
import type { Service } from '../../engine/service/define.js';
import { yieldingTo } from './setting-conflicts.js';
import type { Surroundings } from './surroundings.js';

export interface Command<T extends Table = Table> {
  /** Completes the sentence "hearsay NAME …". */
  readonly about: string;
  /** Further paragraphs of help. */
  readonly notes?: readonly string[];
  /** A function if the flags depend on the service that `--service` chooses. */
  readonly options: T | ((service: Service) => T);
  /** Rejects a wrong combination of options with a `usageError`. */
  check?(options: Values<T>, given: Given): void;
  /** Returns the exit status. */
  run(options: Values<T>, surroundings: Surroundings, commands: Commands): number | Promise<number>;
}

/** Commands by name. Each is loaded on demand, so that `hearsay query` loads no database. */
export type Commands = Readonly<Record<string, () => Promise<Command>>>;

/** Declares a command. The type of the options that `check` and `run` receive follows from the table. */
export const command = <T extends Table>(declared: Command<T>): Command => declared;

export const JSON_OUTPUT = toggle('--json', 'print the result as one JSON object');

/** Only a command whose flags depend on the service needs `service`. */
export function tableOf({ options }: Command, service: Service | undefined): Table {
  if (typeof options !== 'function') return options;
  assert(service !== undefined, 'these flags depend on a service');
  return yieldingTo(service.settings, options(service));
}

export const loadAll = (commands: Commands): Promise<(readonly [string, Command])[]> =>
  Promise.all(Object.entries(commands).map(async ([name, load]) => [name, await load()] as const));
